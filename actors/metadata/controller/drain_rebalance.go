package controller

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// IsPlan reports whether a request becomes reassignments of many topics, so that Moves has to be called.
func IsPlan(request any) bool {
	switch request.(type) {
	case Drain, Rebalance, RaiseReplication:
		return true
	}
	return false
}

// Moves turns a plan into reassignments, one for each topic that changes. It panics on any other request.
func (p *Planner) Moves(tail *image.Image, request any) ([]ReassignPartitions, error) {
	switch r := request.(type) {
	case Drain:
		return p.drain(tail, r)
	case Rebalance:
		return p.rebalance(tail), nil
	case RaiseReplication:
		return p.raiseReplication(tail), nil
	}
	panic("BUG: got a request that is not a plan, want Drain, Rebalance or RaiseReplication")
}

// load counts the replicas and leaderships of the brokers.
type load struct {
	brokers  map[int32]*image.Broker // eligible for new replicas: registered and running
	replicas map[int32]int
	leaders  map[int32]int // number of preferred leaderships
}

// measure returns the load of the brokers under the target assignments, including brokers without replicas.
func (p *Planner) measure(tail *image.Image) *load {
	l := &load{
		brokers:  make(map[int32]*image.Broker),
		replicas: make(map[int32]int),
		leaders:  make(map[int32]int),
	}
	for _, broker := range tail.Brokers() {
		if p.available(broker.ID, broker) {
			l.brokers[broker.ID] = broker
		}
	}
	for topic := range tail.Topics() {
		for _, partition := range topic.Partitions {
			l.add(image.BrokersOf(partition.Target()), 1)
		}
	}
	return l
}

func (l *load) add(brokers []int32, n int) {
	for _, broker := range brokers {
		l.replicas[broker] += n
	}
	l.leaders[brokers[0]] += n
}

// change updates the counts for a partition that moves from one list of brokers to another.
func (l *load) change(from, to []int32) {
	l.add(from, -1)
	l.add(to, 1)
}

// ids returns the brokers that may take replicas, ascending.
func (l *load) ids() []int32 { return slices.Sorted(maps.Keys(l.brokers)) }

// pickBroker chooses the broker for a new replica of a partition that has replicas on others. It prefers,
// in this order: a rack with fewer of those replicas, a broker without the partition's witness (which would
// have to be removed first), and a broker with fewer replicas. It returns false if no broker is eligible.
func (l *load) pickBroker(others []int32, racks map[string]int, witness image.ReplicaID) (int32, bool) {
	best, found := int32(0), false
	for _, id := range l.ids() {
		if slices.Contains(others, id) {
			continue
		}
		if !found || l.better(id, best, racks, witness) {
			best, found = id, true
		}
	}
	return best, found
}

func (l *load) better(a, b int32, racks map[string]int, witness image.ReplicaID) bool {
	taken := func(id int32) int {
		if witness != 0 && witness.Broker() == id {
			return 1
		}
		return 0
	}
	return cmp.Or(
		cmp.Compare(racks[l.brokers[a].Rack], racks[l.brokers[b].Rack]),
		cmp.Compare(taken(a), taken(b)),
		cmp.Compare(l.replicas[a], l.replicas[b]),
	) < 0
}

// racksOf counts brokers by rack. Brokers without a rack are not counted, so they never share one.
func racksOf(tail *image.Image, brokers []int32) map[string]int {
	racks := make(map[string]int)
	for _, id := range brokers {
		if broker := tail.Broker(id); broker != nil && broker.Rack != "" {
			racks[broker.Rack]++
		}
	}
	return racks
}

// drain plans to move every replica of a broker to the broker that pickBroker chooses.
func (p *Planner) drain(tail *image.Image, r Drain) ([]ReassignPartitions, error) {
	if !tail.Known(r.Broker) {
		return nil, refuse(protocol.BrokerIDNotRegistered, "Broker ID %d is not currently registered.", r.Broker)
	}
	l := p.measure(tail)
	delete(l.brokers, r.Broker)
	var moves []ReassignPartitions
	var fewer shortfall
	for topic := range tail.Topics() {
		move := ReassignPartitions{ID: topic.ID}
		for _, partition := range topic.Partitions {
			from, leaver := image.BrokersOf(partition.Target()), r.Broker
			if !slices.Contains(from, r.Broker) {
				if leaver = p.blockingBroker(partition, r); leaver == NoBroker {
					continue
				}
			}
			to, found := l.replace(tail, partition, leaver, r.Force)
			if !found {
				fewer.add(topic.Name, len(from))
				continue
			}
			l.change(from, to)
			move.Partitions = append(move.Partitions, Assignment{Partition: partition.Index, Brokers: to})
		}
		if len(move.Partitions) > 0 {
			moves = append(moves, move)
		}
	}
	if fewer.partitions > 0 {
		return nil, fewer.refuse(r)
	}
	return moves, nil
}

// blockingBroker returns an unavailable broker that blocks the removal of the drained broker's replica, or
// NoBroker. That replica stays until all target replicas have caught up, including one that is catching up
// after a disk replacement.
func (p *Planner) blockingBroker(partition image.Partition, r Drain) int32 {
	if !slices.Contains(image.BrokersOf(partition.Removing), r.Broker) {
		return NoBroker
	}
	learning := image.BrokersOf(partition.Adding)
	if p.cluster.Learning != nil {
		learning = append(learning, p.cluster.Learning(partition.Group)...)
	}
	for _, broker := range image.BrokersOf(partition.Target()) {
		if slices.Contains(r.Away, broker) && slices.Contains(learning, broker) {
			return broker
		}
	}
	return NoBroker
}

// shortfall counts the partitions whose replication factor a drain would lower, because no other broker can
// take their replica.
type shortfall struct {
	partitions int
	topics     []string
	single     string // a topic whose only replicas are on the broker; "" for none
}

// maxNamed bounds the topics that a refusal names.
const maxNamed = 5

func (f *shortfall) add(topic string, replicas int) {
	f.partitions++
	if replicas == 1 {
		f.single = topic
	}
	if !slices.Contains(f.topics, topic) {
		f.topics = append(f.topics, topic)
	}
}

func (f *shortfall) refuse(r Drain) error {
	if f.single != "" && r.Force {
		return refuse(protocol.InvalidReplicationFactor, "No running broker can take the only replica of "+
			"partitions of %s that broker %d has.", f.single, r.Broker)
	}
	named := strings.Join(f.topics[:min(len(f.topics), maxNamed)], ", ")
	if more := len(f.topics) - maxNamed; more > 0 {
		named += fmt.Sprintf(" and %d more", more)
	}
	return refuse(protocol.InvalidReplicationFactor, "Without broker %d there are not enough running brokers "+
		"for all replicas: %d partitions would have one replica less each, those of the topics %s. Nothing is "+
		"lost by that, but it has to be allowed.", r.Broker, f.partitions, named)
}

// replace returns the brokers of a partition with leaver replaced by another broker. If none is eligible
// and fewer is set, it just drops leaver.
func (l *load) replace(
	tail *image.Image, p image.Partition, leaver int32, fewer bool,
) (to []int32, found bool) {
	from := image.BrokersOf(p.Target())
	at := slices.Index(from, leaver)
	others := slices.Delete(slices.Clone(from), at, at+1)
	target, found := l.pickBroker(from, racksOf(tail, others), p.Witness)
	switch {
	case found:
		to = slices.Clone(from)
		to[at] = target
	case fewer && len(others) > 0:
		to = others
	default:
		return nil, false
	}
	if at == 0 {
		l.preferLeastLoaded(to)
	}
	return to, true
}

// preferLeastLoaded moves the broker with the fewest preferred leaderships to the front of brokers, so that
// a broker that takes over replicas does not also take over all their leaderships.
func (l *load) preferLeastLoaded(brokers []int32) {
	fewest := slices.MinFunc(brokers, func(a, b int32) int { return cmp.Compare(l.leaders[a], l.leaders[b]) })
	at := slices.Index(brokers, fewest)
	brokers[0], brokers[at] = brokers[at], brokers[0]
}

// rebalance moves replicas from the brokers that have the most to those that have the fewest, and then
// evens out the preferred leaders. It skips partitions that are being reassigned or have a replica on a
// broker that is down.
func (p *Planner) rebalance(tail *image.Image) []ReassignPartitions {
	l := p.measure(tail)
	if len(l.brokers) == 0 {
		return nil
	}
	plan := newPlan(tail, l)
	for plan.moveOne() {
	}
	for plan.leadOne() {
	}
	return plan.moves()
}

// plan holds the target assignments while a rebalance is computed.
//
// Every step narrows the difference in load between two brokers, so the computation terminates.
type plan struct {
	tail       *image.Image
	load       *load
	placements []*placement
	next       int // index at which roundRobin resumes
}

// placement is the old and the planned assignment of a partition that may move.
type placement struct {
	topic     *image.Topic
	partition int32
	was, now  []int32
}

func newPlan(tail *image.Image, l *load) *plan {
	p := &plan{tail: tail, load: l}
	for topic := range tail.Topics() {
		for _, partition := range topic.Partitions {
			brokers := partition.Brokers()
			movable := !partition.Reassigning() && !slices.ContainsFunc(brokers, func(id int32) bool {
				return l.brokers[id] == nil
			})
			if movable {
				p.placements = append(p.placements, &placement{topic, partition.Index, brokers, brokers})
			}
		}
	}
	return p
}

// moveOne moves one replica to a broker that has at least two fewer, without putting more replicas of a
// partition on one rack. It reports whether it found such a move.
//
// It prefers moves that do not unbalance the preferred leaders. The leadership of a single-replica
// partition moves with the replica, and no later choice of leaders can undo that.
func (p *plan) moveOne() bool {
	return p.moveAny(false) || p.moveAny(true)
}

func (p *plan) moveAny(unevenLeads bool) bool {
	ids := p.load.ids()
	slices.SortStableFunc(ids, func(a, b int32) int {
		return cmp.Compare(p.load.replicas[b], p.load.replicas[a])
	})
	for _, source := range ids {
		for _, target := range slices.Backward(ids) {
			if p.load.replicas[source]-p.load.replicas[target] < 2 {
				break
			}
			if p.move(source, target, unevenLeads) {
				return true
			}
		}
	}
	return false
}

func (p *plan) move(source, target int32, unevenLeads bool) bool {
	leads := unevenLeads || p.load.leaders[source] > p.load.leaders[target]
	for s := range p.roundRobin() {
		at := slices.Index(s.now, source)
		if at < 0 || at == 0 && !leads || slices.Contains(s.now, target) {
			continue
		}
		racks := racksOf(p.tail, slices.Delete(slices.Clone(s.now), at, at+1))
		if racks[p.load.brokers[target].Rack] > racks[p.load.brokers[source].Rack] {
			continue
		}
		next := slices.Clone(s.now)
		next[at] = target
		p.put(s, next)
		return true
	}
	return false
}

// roundRobin iterates over all placements, starting after the one at which it last stopped, so that a plan
// of n moves does not scan the first placements n times.
func (p *plan) roundRobin() iter.Seq[*placement] {
	return func(yield func(*placement) bool) {
		for range p.placements {
			s := p.placements[p.next]
			p.next = (p.next + 1) % len(p.placements)
			if !yield(s) {
				return
			}
		}
	}
}

// leadOne gives one partition a new preferred leader, a replica whose broker has at least two fewer
// leaderships. If there is no such partition it tries shiftLeaders. It reports whether it changed anything.
func (p *plan) leadOne() bool {
	for s := range p.roundRobin() {
		next := slices.Clone(s.now)
		p.load.preferLeastLoaded(next)
		if p.load.leaders[s.now[0]]-p.load.leaders[next[0]] >= 2 {
			p.put(s, next)
			return true
		}
	}
	for _, source := range p.load.ids() {
		if p.shiftLeaders(source) {
			return true
		}
	}
	return false
}

// shiftLeaders searches breadth-first for a path from broker source to a broker with at least two fewer
// preferred leaderships. Each edge is a partition, and goes from its leader to a follower. It moves the
// leadership of every partition on the path, which leaves the counts of the brokers in between unchanged.
func (p *plan) shiftLeaders(source int32) bool {
	leads := make(map[int32][]*placement)
	for _, s := range p.placements {
		leads[s.now[0]] = append(leads[s.now[0]], s)
	}
	reached := map[int32]*placement{source: nil} // broker → the partition it would lead
	for ring := []int32{source}; len(ring) > 0; ring = ring[1:] {
		for _, s := range leads[ring[0]] {
			for _, target := range s.now[1:] {
				if _, seen := reached[target]; seen {
					continue
				}
				reached[target] = s
				if p.load.leaders[source]-p.load.leaders[target] < 2 {
					ring = append(ring, target)
					continue
				}
				for s := reached[target]; s != nil; s = reached[target] {
					from, next := s.now[0], slices.Clone(s.now)
					at := slices.Index(next, target)
					next[0], next[at] = next[at], next[0]
					p.put(s, next)
					target = from
				}
				return true
			}
		}
	}
	return false
}

func (p *plan) put(s *placement, brokers []int32) {
	p.load.change(s.now, brokers)
	s.now = brokers
}

// moves lists the changes by topic.
func (p *plan) moves() []ReassignPartitions {
	var moves []ReassignPartitions
	for _, s := range p.placements {
		if slices.Equal(s.was, s.now) {
			continue
		}
		if len(moves) == 0 || moves[len(moves)-1].ID != s.topic.ID {
			moves = append(moves, ReassignPartitions{ID: s.topic.ID})
		}
		last := &moves[len(moves)-1]
		last.Partitions = append(last.Partitions, Assignment{Partition: s.partition, Brokers: s.now})
	}
	return moves
}
