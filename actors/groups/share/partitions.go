package share

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/groups/records"
	"github.com/chronik-go/chronik/protocol"
)

// errands are what the leaders of partitions are asked to do. They are not in the log, which has the
// partitions that they are about.
type errands struct {
	last  uint64
	asked []Errand // by calls that are not settled
	ready []Errand // to be carried out
	open  map[uint64]Errand
	again time.Time // after a failure the next one begins no sooner
	other int32     // the last epoch of another coordinator, whose errands may still be under way
	// fresh has topics of which no partition had begun when the first errand about them was sent. What is
	// initializing of others came later.
	fresh map[records.TopicID]bool
}

// pause is the wait after leaders could not begin.
const pause = 500 * time.Millisecond

// add asks for an errand and returns its number.
func (e *errands) add(one Errand) uint64 {
	if e.open == nil {
		e.open, e.fresh = map[uint64]Errand{}, map[records.TopicID]bool{}
	}
	e.last++
	one.Number = e.last
	e.open[one.Number] = one
	e.asked = append(e.asked, one)
	return one.Number
}

// settle releases the errands whose records are committed, and forgets the others.
func (e *errands) settle(committed bool) {
	for _, one := range e.asked {
		if committed {
			e.ready = append(e.ready, one)
		} else {
			delete(e.open, one.Number)
		}
	}
	e.asked = nil
}

// Errands returns what is to be done now, once.
func (g *Group) Errands() []Errand {
	ready := g.errands.ready
	g.errands.ready = nil
	return ready
}

// begins notes the partitions of topics that do not keep state for the group yet.
func (g *Group) begins(read []records.Topic) {
	more := map[records.TopicID][]int32{}
	next := g.copyOfKept()
	for _, topic := range read {
		for index := range topic.Partitions {
			if !g.kept.Initialized.Has(topic.ID, index) && !g.kept.Initializing.Has(topic.ID, index) {
				more[topic.ID] = append(more[topic.ID], index)
			}
		}
		if len(more[topic.ID]) > 0 {
			next.Names[topic.ID] = topic.Name
			delete(next.Deleting, topic.ID)
		}
	}
	if len(more) > 0 {
		next.Initializing = next.Initializing.Plus(records.PartitionsOf(more))
		g.keep(next)
	}
}

func (g *Group) copyOfKept() records.ShareState {
	next := g.kept
	next.Names, next.Deleting = maps.Clone(next.Names), maps.Clone(next.Deleting)
	if next.Names == nil {
		next.Names = map[records.TopicID]string{}
	}
	if next.Deleting == nil {
		next.Deleting = map[records.TopicID]bool{}
	}
	return next
}

// keep notes which partitions keep state.
func (g *Group) keep(next records.ShareState) {
	maps.DeleteFunc(next.Names, func(topic records.TopicID, _ string) bool {
		return next.Initialized[topic] == nil && next.Initializing[topic] == nil && !next.Deleting[topic]
	})
	g.touch()
	g.kept = next
	g.write(records.ShareStateKind, "", records.ShareStateValue(&next))
}

// send asks the leaders of partitions that are initializing to begin, unless they are just doing something,
// or have just failed.
func (g *Group) send(now time.Time, topics Topics) {
	if len(g.kept.Initializing) == 0 || len(g.errands.open) > 0 || now.Before(g.errands.again) {
		return
	}
	var errand Errand
	for _, topic := range g.kept.Initializing.Topics() {
		if _, exists := topics.TopicByID(topic); !exists {
			continue
		}
		start := int64(0)
		if g.errands.fresh[topic] || len(g.kept.Initialized[topic]) == 0 {
			start = -1
		}
		for _, index := range g.kept.Initializing[topic] {
			errand.Places = append(errand.Places, Place{topic, index, start})
		}
	}
	if len(errand.Places) == 0 {
		return
	}
	if g.epoch == g.errands.other { // what that one has sent comes too late from now on
		g.begin()
	}
	errand.Epoch = g.epoch
	g.errands.add(errand)
	for _, at := range errand.Places {
		if at.Start < 0 {
			g.errands.fresh[at.Topic] = true
		}
	}
}

// Finish notes what became of an errand.
func (g *Group) Finish(now time.Time, number uint64, outcomes Outcomes) {
	errand, open := g.errands.open[number]
	if !open {
		return
	}
	delete(g.errands.open, number)
	if outcomes.Failure() != protocol.None {
		g.errands.again = now.Add(pause)
	}
	if errand.Drop {
		g.dropped(errand, outcomes)
	} else {
		g.begun(errand, outcomes)
	}
}

// begun notes the partitions that keep state now. What is left over from an earlier group is dropped.
func (g *Group) begun(errand Errand, outcomes Outcomes) {
	done, stale := map[records.TopicID][]int32{}, Errand{Drop: true}
	for _, at := range errand.Places {
		if !g.kept.Initializing.Has(at.Topic, at.Partition) {
			continue
		}
		switch outcomes[At(at.Topic, at.Partition)] {
		case protocol.None:
			done[at.Topic] = append(done[at.Topic], at.Partition)
		case protocol.FencedStateEpoch:
			stale.Places = append(stale.Places, at)
		}
	}
	if len(stale.Places) > 0 {
		g.errands.add(stale)
	}
	if len(done) == 0 {
		return
	}
	next, some := g.copyOfKept(), records.PartitionsOf(done)
	next.Initializing, next.Initialized = next.Initializing.Minus(some), next.Initialized.Plus(some)
	for topic := range some {
		if next.Initializing[topic] == nil {
			delete(g.errands.fresh, topic)
		}
	}
	g.keep(next)
	g.seen = 0
}

// dropped notes the topics of which no partition keeps state any more.
func (g *Group) dropped(errand Errand, outcomes Outcomes) {
	left := map[records.TopicID]bool{}
	for _, at := range errand.Places {
		left[at.Topic] = left[at.Topic] || outcomes[At(at.Topic, at.Partition)] != protocol.None
	}
	next := g.copyOfKept()
	for topic, some := range left {
		if !some {
			delete(next.Deleting, topic)
		}
	}
	if len(next.Deleting) < len(g.kept.Deleting) {
		g.keep(next)
	}
}

// Alter has partitions begin anew, in a new epoch. It returns the number of the errand. The group has no
// members. Partitions that keep state already are not noted as initializing: if this goes wrong, they go on
// from where they were.
func (g *Group) Alter(r AlterOffsets, topics Topics) uint64 {
	g.begin()
	next, more := g.copyOfKept(), map[records.TopicID][]int32{}
	for _, at := range r.Places {
		if topic, exists := topics.TopicByID(at.Topic); exists && !next.Initialized.Has(at.Topic, at.Partition) {
			more[at.Topic] = append(more[at.Topic], at.Partition)
			next.Names[at.Topic] = topic.Name
			delete(next.Deleting, at.Topic)
		}
	}
	if len(more) > 0 {
		next.Initializing = next.Initializing.Plus(records.PartitionsOf(more))
		g.keep(next)
	}
	return g.errands.add(Errand{Epoch: g.epoch, Places: r.Places})
}

// DropTopics has the partitions of topics forget the group. It returns the number of the errand, 0 if there
// is nothing to do. The group has no members.
func (g *Group) DropTopics(ids []records.TopicID, topics Topics) uint64 {
	next, errand := g.copyOfKept(), Errand{Drop: true}
	changed := false
	for _, id := range ids {
		some := next.Initialized.Plus(next.Initializing)[id]
		if some == nil && !next.Deleting[id] {
			continue
		}
		changed = changed || some != nil
		next.Initialized, next.Initializing = without(next.Initialized, id), without(next.Initializing, id)
		topic, exists := topics.TopicByID(id)
		if next.Deleting[id] = exists; !exists { // its state is gone with it
			delete(next.Deleting, id)
			changed = true
			continue
		}
		for index := range topic.Partitions {
			errand.Places = append(errand.Places, Place{id, index, -1})
		}
	}
	if changed {
		g.keep(next)
	}
	if len(errand.Places) == 0 {
		return 0
	}
	return g.errands.add(errand)
}

// DropAll does it for all topics that the group has noted.
func (g *Group) DropAll(topics Topics) uint64 {
	noted := slices.SortedFunc(maps.Keys(g.kept.Names), func(a, b records.TopicID) int {
		return bytes.Compare(a[:], b[:])
	})
	return g.DropTopics(noted, topics)
}

// Forget takes note that topics are deleted, and their partitions' state with them.
func (g *Group) Forget(ids []records.TopicID) {
	next := g.copyOfKept()
	for _, id := range ids {
		next.Initialized, next.Initializing = without(next.Initialized, id), without(next.Initializing, id)
		delete(next.Deleting, id)
	}
	if len(next.Initialized) < len(g.kept.Initialized) || len(next.Initializing) < len(g.kept.Initializing) ||
		len(next.Deleting) < len(g.kept.Deleting) {
		g.keep(next)
		g.seen = 0
	}
}

func without(p records.Partitions, id records.TopicID) records.Partitions {
	return p.Keep(func(topic records.TopicID, _ int32) bool { return topic != id })
}

// Initialized returns the partitions that keep state for the group.
func (g *Group) Initialized() records.Partitions { return g.kept.Initialized }
