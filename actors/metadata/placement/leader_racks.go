package placement

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// This file keeps the preferred leaders in the racks that kafkaconfig.LeaderRacks names.
//
// An outage changes no preferred leader. Another replica leads meanwhile, and preferred leader election
// returns the leadership afterwards. With one replica in each rack, the node of that replica is the only
// choice there, so evening out the leaders of a rack takes moves of replicas.

// rackBand is by which part of the mean of its rack a node may have more or fewer of such leaders. It may
// always differ by one.
const rackBand = 0.1

// rackLeaders counts the preferred leaders that are in a rack because their topics prefer it.
type rackLeaders struct {
	count int
	nodes []*node // those that may get more
}

// racksOf returns the racks that a topic prefers, by their numbers. It returns nil if no node is in any.
func (m *model) racksOf(topic *image.Topic) (racks []bool) {
	names := kafkaconfig.LeaderRacksOf(m.Configs, topic)
	for _, n := range m.nodes {
		if len(names) == 0 || !slices.Contains(names, m.Image.Broker(n.id).Rack) {
			continue
		}
		if racks == nil {
			racks = make([]bool, len(m.nodes))
		}
		racks[n.rack] = true
	}
	return racks
}

// prefers reports whether a node is in a rack that the partition prefers.
func (p *partition) prefers(n *node) bool { return p.racks != nil && p.racks[n.rack] }

func (n *node) mayLead() bool { return n.usable() && n.Fitness == Fit }

// preferRacks gives the partitions a preferred leader in their racks. One that has no replica there gets one.
func (m *model) preferRacks() {
	for p := range m.each {
		if p.racks == nil || p.prefers(p.replicas[0]) || p.Pinned || p.move != 0 || p.Reassigning() {
			continue
		}
		var best *node
		for _, n := range p.replicas {
			if p.prefers(n) && n.mayLead() && !slices.Contains(p.offline, n) && (best == nil || leadsLess(n, best)) {
				best = n
			}
		}
		if best != nil {
			m.prefer(p, best, image.ForLeaderRacks)
		} else if m.improves() && p.movable() && !slices.ContainsFunc(p.replicas, p.prefers) {
			m.moveIntoRack(p)
		}
	}
}

func leadsLess(a, b *node) bool {
	return cmp.Or(a.rackLed-b.rackLed, a.leaders.count-b.leaders.count) < 0
}

// moveIntoRack moves the replica of the preferred leader. It takes the node of the witness only if it must.
func (m *model) moveIntoRack(p *partition) {
	requested := m.Image.Balancing() == image.BalancingOnRequest
	for _, near := range []towardsWitness{sameRack, sameNode} {
		var to *node
		for _, n := range m.nodes {
			if p.prefers(n) && (requested || n.For >= SettleTime) && n.Measured && (to == nil || leadsLess(n, to)) &&
				p.leaderCanMove(n, near) {
				to = n
			}
		}
		if to != nil {
			m.replace(p, p.replicas[0], to, image.ForLeaderRacks)
			return
		}
	}
}

func (p *partition) leaderCanMove(to *node, near towardsWitness) bool {
	return to.mayLead() && !p.pinnedOn(p.replicas[0]) && p.keepsSpread(p.replicas[0], to, near) && to.hasRoom(p)
}

// withinBand reports whether a node would be close to the mean of its rack, with more leaders.
func (n *node) withinBand(more int) bool {
	mean := float64(n.inRack.count) / float64(max(len(n.inRack.nodes), 1))
	deviation := float64(n.rackLed+more) - mean
	return max(deviation, -deviation) <= max(rackBand*mean, 1)
}

// keepsRacks reports whether balancing may move a replica or a leadership between two nodes. It must not undo
// what this file does.
func (p *partition) keepsRacks(from, to *node) bool {
	if from != p.replicas[0] || !p.prefers(from) {
		return true
	}
	return p.prefers(to) && (to.rackLed < from.rackLed || from.withinBand(-1) && to.withinBand(1))
}

// evenOutRacks evens out the leaders that are in a rack because their topics prefer it.
func (m *model) evenOutRacks() {
	var found map[*node][]*partition
	candidates := func() map[*node][]*partition {
		if found == nil {
			found = m.ledInRacks()
		}
		return found
	}
	for _, n := range m.nodes {
		if nodes := n.inRack.nodes; len(nodes) > 1 && nodes[0] == n {
			for !m.full() && m.evenOutOnce(slices.Clone(nodes), candidates) {
			}
		}
	}
}

// evenOutOnce moves one leader between the most uneven nodes of a rack that allow it, if there are any.
func (m *model) evenOutOnce(nodes []*node, candidates func() map[*node][]*partition) bool {
	slices.SortStableFunc(nodes, func(a, b *node) int { return a.rackLed - b.rackLed })
	for _, from := range slices.Backward(nodes) {
		for _, to := range nodes {
			if from.withinBand(0) && to.withinBand(0) || from.rackLed-to.rackLed < 2 {
				break
			}
			list := candidates()[from]
			at := slices.IndexFunc(list, func(p *partition) bool {
				return slices.Contains(p.replicas, to) || p.leaderCanMove(to, sameRack)
			})
			if at < 0 {
				continue
			}
			if slices.Contains(list[at].replicas, to) {
				m.prefer(list[at], to, image.ForLeaderRacks)
			} else {
				m.replace(list[at], from, to, image.ForLeaderRacks)
			}
			candidates()[from] = slices.Delete(list, at, at+1)
			return true
		}
	}
	return false
}

// ledInRacks returns the partitions that may move by their preferred leaders, the smallest first.
func (m *model) ledInRacks() map[*node][]*partition {
	found := make(map[*node][]*partition)
	for p := range m.each {
		if leader := p.replicas[0]; p.prefers(leader) && p.move == 0 && p.movable() {
			found[leader] = append(found[leader], p)
		}
	}
	for n, list := range found {
		slices.SortStableFunc(list, func(a, b *partition) int {
			return cmp.Or(cmp.Compare(a.Bytes, b.Bytes), cmp.Compare(shuffle(a.Group, n.id), shuffle(b.Group, n.id)))
		})
	}
	return found
}

// UnknownLeaderRacks returns the racks that topics or the default prefer, and in which no node is.
func UnknownLeaderRacks(i *image.Image, configs kafkaconfig.Layers) []string {
	unknown := make(map[string]bool)
	add := func(topic *image.Topic) {
		for _, rack := range kafkaconfig.LeaderRacksOf(configs, topic) {
			unknown[rack] = true
		}
	}
	add(nil)
	for topic := range i.Topics() {
		if _, own := topic.Configs[kafkaconfig.LeaderRacks]; own {
			add(topic)
		}
	}
	for _, broker := range i.Brokers() {
		delete(unknown, broker.Rack)
	}
	return slices.Sorted(maps.Keys(unknown))
}
