package placement

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

// rackNumbers gives brokers the same number if they are in the same rack. Each broker without a rack gets a
// number of its own.
func rackNumbers(brokers []*image.Broker) []int {
	numbers, known := make([]int, len(brokers)), make(map[string]int)
	for at, broker := range brokers {
		if _, seen := known[broker.Rack]; !seen || broker.Rack == "" {
			known[broker.Rack] = at
		}
		numbers[at] = known[broker.Rack]
	}
	return numbers
}

// holdsQuorum reports whether a Raft group has no quorum without some of its voters.
func holdsQuorum(some, voters int) bool { return 2*some >= voters }

// spreadOverRacks moves replicas out of the racks that their partitions cannot do without. It waits until all
// nodes have a rack, since they get theirs one by one.
func (m *model) spreadOverRacks() {
	racks := make(map[int]bool)
	for _, n := range m.nodes {
		if n.usable() {
			racks[n.rack] = true
			if m.Image.Broker(n.id).Rack == "" {
				return
			}
		}
	}
	for p := range m.each {
		for m.spreadOnce(p, len(racks)) {
		}
	}
}

// spreadOnce moves one replica out of the fullest rack of a partition, and reports whether it did.
func (m *model) spreadOnce(p *partition, racks int) bool {
	inRack := func(n *node) int { return p.crowding(n.rack, p.witness) / 2 }
	most := 0
	for _, n := range p.replicas {
		most = max(most, inRack(n))
	}
	even := (most-1)*racks < len(p.replicas)
	if even || !holdsQuorum(most, len(p.replicas)) || !p.movable() {
		return false
	}
	from := slices.MaxFunc(p.replicas, func(a, b *node) int {
		return cmp.Or(cmp.Compare(inRack(a), inRack(b)), cmp.Compare(m.load(a), m.load(b)))
	})
	to := m.destination(p, from, func(n *node) bool { return n.usable() && inRack(n)+1 < most })
	if to != nil {
		m.replace(p, from, to, image.ForRacks)
	}
	return to != nil
}

// towardsWitness says how close to the witness of its partition a replica may move.
type towardsWitness int

const (
	otherRack towardsWitness = iota
	// sameRack leaves the quorum in one rack from the end of the move until the witness has moved, which copies
	// no data.
	sameRack
	// sameNode dismisses the witness first, so the partition needs both of its replicas during the whole move.
	sameNode
)

// keepsSpread reports whether a replica can move between two nodes without weakening its partition.
func (p *partition) keepsSpread(from, to *node, near towardsWitness) bool {
	before, after := p.crowding(from.rack, from), p.crowding(to.rack, from)
	if near != otherRack {
		before, after = before/2, after/2 // only the replicas
	}
	if planted.BalanceAcrossRacks {
		after = before
	}
	return after <= before && !slices.Contains(p.replicas, to) && (near == sameNode || !p.hostsWitness(to))
}

// RackRisk describes a rack that is a single point of failure.
type RackRisk struct {
	Rack       string `json:"rack"`
	Metadata   bool   `json:"metadata"`   // the metadata log has no quorum without the rack
	Partitions int    `json:"partitions"` // how many replicated partitions have no quorum without it
	Pinned     int    `json:"pinned"`     // those of Partitions that were placed by hand
}

// RackRisks returns the racks that a quorum depends on, by name. Running moves count as not yet made.
// Partitions with one replica are left out, because no placement protects them.
func RackRisks(i *image.Image) []RackRisk {
	if !slices.ContainsFunc(i.Brokers(), func(broker *image.Broker) bool { return broker.Rack != "" }) {
		return nil
	}
	risks := make(map[string]RackRisk)
	var voters []image.ReplicaID
	ids, _ := Voters(i, nil)
	for _, id := range ids {
		voters = append(voters, image.ReplicaID(id))
	}
	for _, rack := range criticalRacks(i, voters) {
		risks[rack] = RackRisk{Rack: rack, Metadata: true}
	}
	for topic := range i.Topics() {
		for _, p := range topic.Partitions {
			voters = append(voters[:0], p.Original()...)
			if len(p.Dismissed) > 0 || p.Witness != 0 {
				voters = append(voters, p.Witnesses()[0])
			}
			for _, rack := range criticalRacks(i, voters) {
				risk := risks[rack]
				risks[rack] = RackRisk{rack, risk.Metadata, risk.Partitions + 1, risk.Pinned + oneIf(p.Pinned)}
			}
		}
	}
	return slices.SortedFunc(maps.Values(risks), func(a, b RackRisk) int { return cmp.Compare(a.Rack, b.Rack) })
}

// criticalRacks returns the racks without which a group of several voters has no quorum.
func criticalRacks(i *image.Image, voters []image.ReplicaID) (critical []string) {
	racks := make([]string, 0, 8)
	for _, voter := range voters {
		if broker := i.Broker(voter.Broker()); broker != nil && broker.Rack != "" {
			racks = append(racks, broker.Rack)
		}
	}
	for _, rack := range racks {
		count := 0
		for _, other := range racks {
			count += oneIf(other == rack)
		}
		if len(voters) > 1 && holdsQuorum(count, len(voters)) && !slices.Contains(critical, rack) {
			critical = append(critical, rack)
		}
	}
	return critical
}
