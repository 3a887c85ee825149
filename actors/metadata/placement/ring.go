package placement

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// Ring places the new partitions of one request. Followers and witnesses go to the rack that has the fewest
// of their partition, and there to the broker that has the fewest of all partitions.
//
// The brokers stand in a ring that alternates between racks, and take turns as preferred leaders. The
// position is the number of Raft groups ever created: with the number of existing partitions, a client that
// deletes a topic for each one that it creates would get the same brokers every time.
type Ring struct {
	members  []*member // all brokers that are not draining
	leaders  []*member
	position int
	// quota is how many replicas of this request a broker gets before the others are preferred. Without it an
	// empty broker would get every partition of a new topic, and all its traffic.
	quota int
}

// member is a broker of a Ring.
type member struct {
	*image.Broker
	image.Assigned
	at, rack int
	running  bool // see Node.Available
	impaired bool
	stalled  bool
	excluded bool // it leads nothing, and gets a replica only if there are too few other brokers
	taken    int  // replicas or witnesses that it gets in this request
}

// NewRing returns the ring of the brokers of an image.
func NewRing(i *image.Image, observe func(*image.Broker) Node) *Ring {
	r := &Ring{position: int(i.NextGroup() - image.MetadataGroup - 1)}
	brokers := slices.DeleteFunc(i.Brokers(), func(b *image.Broker) bool { return b.State == image.Draining })
	turns := make(map[string]int)
	for at, rack := range rackNumbers(brokers) {
		broker, seen := brokers[at], observe(brokers[at])
		one := &member{Broker: broker, at: turns[broker.Rack], rack: rack, running: seen.Available}
		one.impaired, one.stalled = seen.impaired(), seen.Fitness == Stalled
		one.Assigned, one.excluded = i.AssignedTo(broker.ID), i.Excluded(broker.ID)
		r.members = append(r.members, one)
		turns[broker.Rack]++
	}
	slices.SortFunc(r.members, func(a, b *member) int {
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.Rack, b.Rack))
	})
	for at, candidate := range r.members {
		switch candidate.at = at; {
		case candidate.excluded || !candidate.running && !candidate.stalled:
		case len(r.leaders) == 0 || candidate.leaderRank() < r.leaders[0].leaderRank():
			r.leaders = []*member{candidate}
		case candidate.leaderRank() == r.leaders[0].leaderRank():
			r.leaders = append(r.leaders, candidate)
		}
	}
	return r
}

// PreferRacks leaves the leaderships to the brokers in some racks, if one of them is among the healthiest.
func (r *Ring) PreferRacks(racks []string) {
	elsewhere := func(m *member) bool { return !slices.Contains(racks, m.Rack) }
	if inRacks := slices.DeleteFunc(slices.Clone(r.leaders), elsewhere); len(inRacks) > 0 {
		r.leaders = inRacks
	}
}

// leaderRank is lowest for the brokers that should lead the new partitions.
func (m *member) leaderRank() int { return 2*m.healthRank() + oneIf(m.State != image.Active) }

func (m *member) healthRank() int { return max(2*oneIf(!m.running), oneIf(m.impaired)) }

// Len returns the highest possible replication factor.
func (r *Ring) Len() int { return len(r.members) }

// HasLeader reports whether a broker of the ring is running and may lead.
func (r *Ring) HasLeader() bool { return len(r.leaders) > 0 }

// Place returns the brokers of count new partitions, the preferred leader first. It requires HasLeader, and
// at most Len replicas.
func (r *Ring) Place(count, replicas int) [][]int32 {
	leader := func(index int) *member { return r.leaders[(r.position+index)%len(r.leaders)] }
	r.quota = count*replicas/len(r.members) + 2
	for index := range count {
		leader(index).taken++
	}
	placed := make([][]int32, count)
	for index := range placed {
		chosen := append(make([]*member, 0, replicas), leader(index))
		for len(chosen) < replicas {
			chosen = append(chosen, r.next(index, chosen, replicas, false))
		}
		slices.SortFunc(chosen[1:], func(a, b *member) int {
			return cmp.Or(a.healthRank()-b.healthRank(), r.distance(chosen[0], a)-r.distance(chosen[0], b))
		})
		for _, one := range chosen {
			placed[index] = append(placed[index], one.ID)
		}
	}
	return placed
}

// Witness returns the broker for the witness of the new partition with an index, if there is a third broker.
func (r *Ring) Witness(index int, replicas []int32) (broker int32, found bool) {
	chosen := slices.DeleteFunc(slices.Clone(r.members), func(one *member) bool {
		return !slices.Contains(replicas, one.ID)
	})
	if witness := r.next(index, chosen, len(replicas)+1, true); witness != nil {
		return witness.ID, true
	}
	return 0, false
}

// next chooses another voter of a new partition. A broker that is down is chosen if the spread over the racks
// needs it, because it is usually just restarting, but not if the partition would begin without a quorum.
func (r *Ring) next(index int, chosen []*member, voters int, witness bool) (best *member) {
	down := 0
	for _, one := range chosen {
		down += oneIf(!one.running)
	}
	// The followers of a leader change with each round, so that many brokers share its load when it stops.
	others := max(len(r.members)-1, 1)
	shift := (r.position + index) / len(r.members) % others
	var bestRank [8]int
	for _, one := range r.members {
		if slices.Contains(chosen, one) || witness && one.excluded {
			continue
		}
		inRack := 0
		for _, other := range chosen {
			inRack += oneIf(other.rack == one.rack)
		}
		load := one.Replicas + one.taken
		if witness {
			load = one.Witnesses + one.taken
		}
		rank := [...]int{
			oneIf(one.excluded),
			oneIf(!one.running && one.Failed), oneIf(!one.running && holdsQuorum(down+1, voters)), inRack,
			one.healthRank(), max(one.taken+1-r.quota, 0), load,
			(r.distance(chosen[0], one) - 1 - shift + others) % others,
		}
		if best == nil || slices.Compare(rank[:], bestRank[:]) < 0 {
			best, bestRank = one, rank
		}
	}
	if best != nil {
		best.taken++
	}
	return best
}

func (r *Ring) distance(from, to *member) int {
	return (to.at - from.at + len(r.members)) % len(r.members)
}
