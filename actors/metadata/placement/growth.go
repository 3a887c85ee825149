package placement

import (
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/internal/spelling"
)

// Why a partition does not get the replicas that it lacks.
const (
	growthOff        = "automatic moves are off; chronik-server cluster add-replicas TOPIC adds them"
	growthPinned     = "a client has placed the only copy; chronik-server cluster add-replicas TOPIC adds them"
	growthNoLeader   = "there is no leader to copy from"
	growthNoIDs      = "the replica ids are used up"
	growthNoReceiver = "a node is down, in maintenance, short of disk space or unable to keep the policy"
)

// grow adds the replicas that internal topics lack, and then those of topics that took the default factor
// or that an operator has named. It plans only moves that can start, because balancing waits for all planned
// moves.
func (m *model) grow() {
	staying := stayingBrokers(m.Image)
	for _, internal := range []bool{true, false} {
		var topic *image.Topic
		var factor int
		var isInternal bool
		var lacking shortfall
		for p := range m.each {
			if p.topic != topic {
				topic, factor, isInternal = p.topic, 0, kafkaconfig.GrowsWithCluster(p.topic.Name)
				if isInternal || kafkaconfig.TookDefaultFactor(topic.Configs) {
					factor, _ = kafkaconfig.ReplicationFactor(m.Configs, topic.Name)
				}
			}
			automatic := min(factor, staying)
			if p.Pinned && !isInternal { // A client has chosen its replicas since.
				automatic = 0
			}
			if internal == isInternal && p.move == 0 && !p.Reassigning() {
				lacking.add(p, m.growPartition(p, automatic, min(int(p.DesiredReplicas), staying)))
			}
		}
		m.obstacles = append(m.obstacles, lacking.obstacles()...)
	}
}

// growPartition plans the growth to the factor that a partition gets by itself or on request. It returns why
// that is not possible, or "".
func (m *model) growPartition(p *partition, automatic, requested int) (cause string) {
	liveness.Advance()
	factor := requested
	if m.improves() && !p.Pinned {
		factor = max(factor, automatic)
	}
	switch count := len(p.replicas); {
	case count >= max(automatic, requested):
	case count >= factor && !p.Pinned:
		return growthOff
	case count >= factor && count == 1:
		return growthPinned
	case count >= factor: // A client has chosen fewer replicas, and they survive the loss of a node.
	case !m.led(p):
		return growthNoLeader
	case !p.CanMove():
		return growthNoIDs
	default:
		if m.addReplicas(p, min(factor-count, m.MovesPerNode), image.ForGrowth); p.move == 0 {
			return growthNoReceiver
		}
	}
	return ""
}

// addReplicas gives a partition up to count more replicas. While one of its replicas is down, the quorum
// needs the witness, so no new replica takes the place of that.
func (m *model) addReplicas(p *partition, count int, reason image.Reason) {
	degraded := slices.ContainsFunc(p.replicas, func(n *node) bool { return !n.Available })
	accepts := func(n *node) bool { return n.usable() && !(degraded && p.hostsWitness(n)) }
	for range count {
		if to := m.destination(p, nil, accepts); to != nil {
			m.replace(p, nil, to, reason)
			p.grows = true
		}
	}
}

// shortfall collects the partitions that cannot grow, by cause.
type shortfall []stalledGrowth

type stalledGrowth struct {
	cause  string
	topics []string
}

func (s *shortfall) add(p *partition, cause string) {
	if cause == "" {
		return
	}
	at := slices.IndexFunc(*s, func(stalled stalledGrowth) bool { return stalled.cause == cause })
	if at < 0 {
		*s = append(*s, stalledGrowth{cause, []string{p.topic.Name}})
	} else if topics := (*s)[at].topics; topics[len(topics)-1] != p.topic.Name {
		(*s)[at].topics = append(topics, p.topic.Name)
	}
}

func (s shortfall) obstacles() (found []Obstacle) {
	const maxNamed = 6
	for _, stalled := range s {
		named := spelling.List(stalled.topics, ", ", maxNamed)
		text := fmt.Sprintf("partitions of %s lack replicas, because %s", named, stalled.cause)
		found = append(found, Obstacle{Node: -1, Text: text, Growth: true})
	}
	return found
}

// stayingBrokers bounds every desired replication factor, so that growth never works against a drain.
func stayingBrokers(i *image.Image) (count int) {
	for _, broker := range i.Brokers() {
		count += oneIf(broker.State != image.Draining)
	}
	return count
}

// Growing counts the partitions that still lack replicas which an operator has asked for, as far as the
// cluster has nodes for them. It also returns their topics.
func Growing(i *image.Image) (partitions int, topics []string) {
	staying := stayingBrokers(i)
	for topic := range i.Topics() {
		before := partitions
		for _, p := range topic.Partitions {
			partitions += oneIf(len(p.Original()) < min(int(p.DesiredReplicas), staying))
		}
		if partitions > before {
			topics = append(topics, topic.Name)
		}
	}
	return partitions, topics
}
