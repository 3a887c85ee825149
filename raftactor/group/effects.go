package group

import (
	"slices"
	"sync"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/wal"
)

// Effects is the output of the core, like raft's Ready. The fields may be processed in any order, but the
// elements of each field must be processed in order.
type Effects struct {
	Appends []Append          // make durable, then call Appended
	Applies []applier.Apply   // apply, then call Applied
	Send    []*raftpb.Message // to peers; may be lost
	Answers []Answer          // to proposers
	Changes []LeaderChanged   // leader changes to publish

	Commit     Commit   // for the replicas in CommitTo; may be lost
	CommitTo   []uint64 // read only
	HoldCommit bool     // until the next tick, unless a later one is held in its place

	Members     []MembersChanged       // membership and ISR changes to publish
	Transferred []TransferAnswer       // answers to requests for a transfer
	CatchUps    []CatchUp              // fetch a snapshot, then call Installed or CatchUpFailed
	Positions   []Installed            // tell the applier the index of an installed snapshot
	Installs    []janitor.Checkpointed // tell the applier that a restart begins with this state
	StopFetch   bool                   // cancel the running snapshot transfer
	CaughtUp    bool                   // everything that was committed before the start is applied
}

// TransferAnswer is the answer to a request to transfer the leadership.
type TransferAnswer struct {
	ReplyTo     kit.Address
	Transferred Transferred
}

// Append is an update for the write-ahead log.
type Append struct {
	Update wal.Update
	Token  uint64
}

// Answer is the answer to a proposal.
type Answer struct {
	ReplyTo  kit.Address
	Proposed Proposed
}

// effectsPool recycles Effects, so that ten thousand idle groups hold none.
var effectsPool = sync.Pool{New: func() any { return new(Effects) }}

// outbox collects the effects of the core. The effects that the caller is carrying out never change, and an
// idle outbox holds no memory: both fields come from effectsPool, and are nil when unused.
type outbox struct {
	next  *Effects // collects new effects
	given *Effects // is being carried out by the caller
}

// effects returns the effects that are being collected.
func (o *outbox) effects() *Effects {
	if o.next == nil {
		o.next = effectsPool.Get().(*Effects)
	}
	return o.next
}

// send sends a message to a peer.
func (o *outbox) send(m *raftpb.Message) { o.effects().Send = append(o.effects().Send, m) }

// tell answers a proposer.
func (o *outbox) tell(w applier.Waiter, result any, err error) {
	answer := Answer{w.ReplyTo, Proposed{Token: w.Token, Result: result, Err: err}}
	o.effects().Answers = append(o.effects().Answers, answer)
}

// refuse answers a proposal that has had no effect.
func (o *outbox) refuse(p *Propose, err error) {
	o.tell(applier.Waiter{ReplyTo: p.ReplyTo, Token: p.Token}, nil, err)
}

// dropRepeatedHeartbeats leaves one heartbeat for each follower in the effects.
func (o *outbox) dropRepeatedHeartbeats() {
	if o.next == nil {
		return
	}
	var served []uint64
	o.next.Send = slices.DeleteFunc(o.next.Send, func(m *raftpb.Message) bool {
		if m.GetType() != raftpb.MsgHeartbeat {
			return false
		}
		repeated := slices.Contains(served, m.GetTo())
		served = append(served, m.GetTo())
		return repeated
	})
}

// abandon takes back the answers that the caller has not sent, and fails the waiters that have not reached
// the applier.
func (o *outbox) abandon(err error) {
	out := o.effects()
	if undone := o.given; undone != nil {
		out.Applies = append(out.Applies, undone.Applies...)
		out.Answers = append(out.Answers, undone.Answers...)
		out.Transferred = append(out.Transferred, undone.Transferred...)
	}
	for _, apply := range out.Applies {
		for _, w := range apply.Waiters {
			o.tell(w, nil, err)
		}
	}
}

// reset empties the effects and keeps a little room.
func (e *Effects) reset() {
	e.Appends, e.Applies, e.Send = emptied(e.Appends), emptied(e.Applies), emptied(e.Send)
	e.Answers, e.Changes, e.CommitTo, e.HoldCommit = emptied(e.Answers), emptied(e.Changes), nil, false
	e.Members, e.Transferred, e.CatchUps = emptied(e.Members), emptied(e.Transferred), nil
	e.Positions, e.Installs, e.StopFetch, e.CaughtUp = nil, nil, false, false
}

// emptied returns a slice to fill again, without its old elements.
func emptied[T any](items []T) []T {
	if cap(items) > smallQueue {
		return nil
	}
	clear(items)
	return items[:0]
}
