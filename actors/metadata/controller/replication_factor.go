package controller

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// RaiseReplication adds replicas to partitions that are below the configured replication factor, such as
// those created when the cluster had fewer brokers. It never removes replicas.
type RaiseReplication struct{}

// replicationFactor returns the replication factor with which a topic would be created now.
func replicationFactor(layers kafkaconfig.Layers, topic string) int {
	name := kafkaconfig.DefaultReplicationFactor
	switch topic {
	case image.OffsetsTopic:
		name = kafkaconfig.OffsetsReplication
	case image.TransactionsTopic:
		name = kafkaconfig.TransactionsReplication
	}
	return int(layers.BrokerInt(name))
}

// BelowReplicationFactor counts the partitions that have fewer assigned replicas than a broker's
// configuration prescribes. static is as for NewPlanner.
func BelowReplicationFactor(i *image.Image, broker int32, static map[string]string) (partitions int) {
	layers := kafkaconfig.LayersOf(i, broker, static, nil)
	for topic := range i.Topics() {
		want := replicationFactor(layers, topic.Name)
		for _, p := range topic.Partitions {
			if len(p.Target()) < want {
				partitions++
			}
		}
	}
	return partitions
}

// raiseReplication adds replicas on the brokers that pickBroker chooses, while there are any. It skips
// partitions that are being reassigned; the request can be repeated.
func (p *Planner) raiseReplication(tail *image.Image) []ReassignPartitions {
	l, layers := p.measure(tail), p.layers(tail, nil)
	var moves []ReassignPartitions
	for topic := range tail.Topics() {
		move, want := ReassignPartitions{ID: topic.ID}, replicationFactor(layers, topic.Name)
		for _, partition := range topic.Partitions {
			if partition.Reassigning() {
				continue
			}
			from := partition.Brokers()
			to := l.extend(tail, from, want)
			if len(to) == len(from) {
				continue
			}
			l.change(from, to)
			move.Partitions = append(move.Partitions, Assignment{Partition: partition.Index, Brokers: to})
		}
		if len(move.Partitions) > 0 {
			moves = append(moves, move)
		}
	}
	return moves
}

// extend returns the brokers in from followed by further ones, until there are want brokers or no eligible
// broker is left.
func (l *load) extend(tail *image.Image, from []int32, want int) []int32 {
	to := from[:len(from):len(from)]
	for len(to) < want {
		target, found := l.pickBroker(to, racksOf(tail, to), 0)
		if !found {
			break
		}
		to = append(to, target)
	}
	return to
}
