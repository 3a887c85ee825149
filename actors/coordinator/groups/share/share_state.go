package share

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol"
)

// stateOps tracks the group's share-state operations. They are not in the log, which records only the
// partitions that are initializing and the topics that are being deleted.
type stateOps struct {
	last        uint64
	uncommitted []StateOp // waiting until their records are committed
	ready       []StateOp // ready to be sent
	open        map[uint64]StateOp
	retryAt     time.Time // end of the backoff after a failure
	loadedEpoch int32     // last epoch of the previous coordinator, whose RPCs may be in flight
	// fresh holds the topics that had no initialized partition when their first operation was sent. The
	// initializing partitions of other topics were added later, and start at offset 0.
	fresh map[records.TopicID]bool
}

// stateOpBackoff is the delay before the next initialization after a failed operation.
const stateOpBackoff = 500 * time.Millisecond

// add registers an operation and returns its number.
func (e *stateOps) add(one StateOp) uint64 {
	if e.open == nil {
		e.open, e.fresh = map[uint64]StateOp{}, map[records.TopicID]bool{}
	}
	e.last++
	one.Number = e.last
	e.open[one.Number] = one
	e.uncommitted = append(e.uncommitted, one)
	return one.Number
}

// settle makes the new operations ready if their records are committed, and discards them otherwise.
func (e *stateOps) settle(committed bool) {
	for _, one := range e.uncommitted {
		if committed {
			e.ready = append(e.ready, one)
		} else {
			delete(e.open, one.Number)
		}
	}
	e.uncommitted = nil
}

// TakeStateOps returns the operations that are ready to be sent. Each is returned once.
func (g *Group) TakeStateOps() []StateOp {
	ready := g.stateOps.ready
	g.stateOps.ready = nil
	return ready
}

// markInitializing records the partitions of the topics that have no share state yet as initializing.
func (g *Group) markInitializing(read []records.Topic) {
	more := map[records.TopicID][]int32{}
	next := g.cloneShareState()
	for _, topic := range read {
		for index := range topic.Partitions {
			if !g.shareState.Initialized.Has(topic.ID, index) && !g.shareState.Initializing.Has(topic.ID, index) {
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
		g.setShareState(next)
	}
}

func (g *Group) cloneShareState() records.ShareState {
	next := g.shareState
	next.Names, next.Deleting = maps.Clone(next.Names), maps.Clone(next.Deleting)
	if next.Names == nil {
		next.Names = map[records.TopicID]string{}
	}
	if next.Deleting == nil {
		next.Deleting = map[records.TopicID]bool{}
	}
	return next
}

// setShareState stores and writes the list of partitions with share state.
func (g *Group) setShareState(next records.ShareState) {
	maps.DeleteFunc(next.Names, func(topic records.TopicID, _ string) bool {
		return next.Initialized[topic] == nil && next.Initializing[topic] == nil && !next.Deleting[topic]
	})
	g.shareState = next
	g.Write(records.ShareStateKind, "", records.ShareStateValue(&next))
}

// maybeInitialize starts an operation for the initializing partitions, unless another operation is in
// progress or the backoff is running.
func (g *Group) maybeInitialize(now time.Time, topics Topics) {
	if len(g.shareState.Initializing) == 0 || len(g.stateOps.open) > 0 || now.Before(g.stateOps.retryAt) {
		return
	}
	var op StateOp
	for _, topic := range g.shareState.Initializing.Topics() {
		if _, exists := topics.TopicByID(topic); !exists {
			continue
		}
		start := int64(0)
		if g.stateOps.fresh[topic] || len(g.shareState.Initialized[topic]) == 0 {
			start = -1
		}
		for _, index := range g.shareState.Initializing[topic] {
			op.Partitions = append(op.Partitions, TopicPartition{topic, index, start})
		}
	}
	if len(op.Partitions) == 0 {
		return
	}
	if g.GroupEpoch == g.stateOps.loadedEpoch { // A new epoch fences the previous coordinator's requests.
		g.bumpEpoch()
	}
	op.Epoch = g.GroupEpoch
	g.stateOps.add(op)
	for _, at := range op.Partitions {
		if at.Start < 0 {
			g.stateOps.fresh[at.Topic] = true
		}
	}
}

// Finish applies the results of the StateOp with the given number.
func (g *Group) Finish(now time.Time, number uint64, outcomes Outcomes) {
	op, open := g.stateOps.open[number]
	if !open {
		return
	}
	delete(g.stateOps.open, number)
	if outcomes.Failure() != protocol.None {
		g.stateOps.retryAt = now.Add(stateOpBackoff)
	}
	if op.Drop {
		g.onDeleted(op, outcomes)
	} else {
		g.onInitialized(op, outcomes)
	}
}

// onInitialized records the partitions that are now initialized, and starts to delete state that is left over
// from an earlier group.
func (g *Group) onInitialized(op StateOp, outcomes Outcomes) {
	done, stale := map[records.TopicID][]int32{}, StateOp{Drop: true}
	for _, at := range op.Partitions {
		if !g.shareState.Initializing.Has(at.Topic, at.Partition) {
			continue
		}
		switch outcomes[At(at.Topic, at.Partition)] {
		case protocol.None:
			done[at.Topic] = append(done[at.Topic], at.Partition)
		case protocol.FencedStateEpoch:
			stale.Partitions = append(stale.Partitions, at)
		}
	}
	if len(stale.Partitions) > 0 {
		g.stateOps.add(stale)
	}
	if len(done) == 0 {
		return
	}
	next, some := g.cloneShareState(), records.PartitionsOf(done)
	next.Initializing, next.Initialized = next.Initializing.Minus(some), next.Initialized.Plus(some)
	for topic := range some {
		if next.Initializing[topic] == nil {
			delete(g.stateOps.fresh, topic)
		}
	}
	g.setShareState(next)
	g.seen = 0
}

// onDeleted forgets the topics whose share state has been deleted in all partitions.
func (g *Group) onDeleted(op StateOp, outcomes Outcomes) {
	left := map[records.TopicID]bool{}
	for _, at := range op.Partitions {
		left[at.Topic] = left[at.Topic] || outcomes[At(at.Topic, at.Partition)] != protocol.None
	}
	next := g.cloneShareState()
	for topic, some := range left {
		if !some {
			delete(next.Deleting, topic)
		}
	}
	if len(next.Deleting) < len(g.shareState.Deleting) {
		g.setShareState(next)
	}
}

// Alter reinitializes partitions in a new epoch and returns the number of the StateOp. The group must be
// empty. Initialized partitions stay recorded as initialized, so they keep their position if the operation
// fails.
func (g *Group) Alter(r AlterOffsets, topics Topics) uint64 {
	g.bumpEpoch()
	next, more := g.cloneShareState(), map[records.TopicID][]int32{}
	for _, at := range r.Partitions {
		if topic, exists := topics.TopicByID(at.Topic); exists && !next.Initialized.Has(at.Topic, at.Partition) {
			more[at.Topic] = append(more[at.Topic], at.Partition)
			next.Names[at.Topic] = topic.Name
			delete(next.Deleting, at.Topic)
		}
	}
	if len(more) > 0 {
		next.Initializing = next.Initializing.Plus(records.PartitionsOf(more))
		g.setShareState(next)
	}
	return g.stateOps.add(StateOp{Epoch: g.GroupEpoch, Partitions: r.Partitions, Finished: r.Finished})
}

// DropTopics deletes the group's share state for topics. It returns the number of the StateOp, or 0 if there
// is nothing to delete. The group must be empty.
func (g *Group) DropTopics(ids []records.TopicID, topics Topics) uint64 {
	next, op := g.cloneShareState(), StateOp{Drop: true}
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
			op.Partitions = append(op.Partitions, TopicPartition{id, index, -1})
		}
	}
	if changed {
		g.setShareState(next)
	}
	if len(op.Partitions) == 0 {
		return 0
	}
	return g.stateOps.add(op)
}

// DropAll calls DropTopics for all topics for which the group may have share state.
func (g *Group) DropAll(topics Topics) uint64 {
	noted := slices.SortedFunc(maps.Keys(g.shareState.Names), func(a, b records.TopicID) int {
		return bytes.Compare(a[:], b[:])
	})
	return g.DropTopics(noted, topics)
}

// Forget removes deleted topics from the group's record. Their share state was deleted with them.
func (g *Group) Forget(ids []records.TopicID) {
	next := g.cloneShareState()
	for _, id := range ids {
		next.Initialized, next.Initializing = without(next.Initialized, id), without(next.Initializing, id)
		delete(next.Deleting, id)
	}
	if len(next.Initialized) < len(g.shareState.Initialized) ||
		len(next.Initializing) < len(g.shareState.Initializing) ||
		len(next.Deleting) < len(g.shareState.Deleting) {
		g.setShareState(next)
		g.seen = 0
	}
}

func without(p records.Partitions, id records.TopicID) records.Partitions {
	return p.Keep(func(topic records.TopicID, _ int32) bool { return topic != id })
}

// Initialized returns the partitions whose share state is initialized.
func (g *Group) Initialized() records.Partitions { return g.shareState.Initialized }

// Initializing returns the partitions whose share state is being initialized.
func (g *Group) Initializing() records.Partitions { return g.shareState.Initializing }
