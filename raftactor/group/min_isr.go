package group

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"

	"github.com/chronik-go/chronik/raftactor/applier"
)

// AwaitMinISR is a Propose.Request that enforces a min.insync.replicas which a quorum does not guarantee. It
// is answered, without a result, when MinISR data voters have fsynced everything that was committed when it
// arrived. It fails with ErrNotEnoughReplicas as soon as the ISR is too small for that; the entries stay
// committed.
type AwaitMinISR struct{ MinISR int }

// minISRWaiter is a caller that waits until enough replicas have the log up to index.
type minISRWaiter struct {
	minISR int
	index  uint64
	waiter applier.Waiter
}

// answerMinISRWaiters answers the AwaitMinISR requests that have succeeded or can no longer succeed.
func (ps *proposals) answerMinISRWaiters(inSync *isr) {
	if len(ps.minISRWaiters) == 0 {
		return
	}
	ps.minISRWaiters = slices.DeleteFunc(ps.minISRWaiters, func(w minISRWaiter) bool {
		have, coming := inSync.countReplicas(w.index)
		var err error
		switch {
		case ps.preparer == nil:
			err = ErrLostLeadership
		case have >= w.minISR:
		case have+coming < w.minISR:
			err = ErrNotEnoughReplicas
		default:
			return false
		}
		ps.out.tell(w.waiter, nil, err)
		return true
	})
	if len(ps.minISRWaiters) == 0 {
		ps.minISRWaiters = nil
	}
}

// countReplicas returns how many data voters have the log up to index on disk, and how many others are in the
// ISR and so will have it soon.
func (s *isr) countReplicas(index uint64) (have, coming int) {
	s.raft.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		switch {
		case !s.members.votes(id) || IsWitness(id):
		case pr.Match >= index:
			have++
		case s.has(id):
			coming++
		}
	})
	return have, coming
}
