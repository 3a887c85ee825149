package group

import (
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

// effects returns c.out, taking it from the pool on first use.
func (c *Core) effects() *Effects {
	if c.out == nil {
		c.out = effectsPool.Get().(*Effects)
	}
	return c.out
}

// tell answers a proposer.
func (c *Core) tell(who kit.Address, answer Proposed) {
	out := c.effects()
	out.Answers = append(out.Answers, Answer{who, answer})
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
