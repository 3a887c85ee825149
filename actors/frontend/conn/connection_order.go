package conn

import (
	"errors"
	"hash/maphash"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// Below transaction version 2, only the order of its connections shows that a producer's request belongs to
// an earlier transaction. The transaction coordinator checks its own requests. TxnOffsetCommit goes to
// another node, and is checked here: a delayed one would put its offsets into the next transaction.

const (
	firstTxnV2Commit = 5       // the first version of TxnOffsetCommit with transaction version 2
	maxCommitters    = 100_000 // Of the producers that committed last, at least so many are remembered.
)

var errStaleConnection = errors.New("the producer has gone on with a newer connection")

// connectionOrder is the place of a connection among those of its node.
type connectionOrder struct {
	coordinatorkit.Connection
	oldHandshake bool // The client has sent version 0 of ApiVersions.
}

// of returns this connection as transactions compare it, or nil if its age says nothing.
//
// That is so for kafka-go, which takes any connection of a pool for each request, and does not retry. It is
// recognized by flexible requests after version 0 of ApiVersions.
func (o *connectionOrder) of(body kmsg.Request) *coordinatorkit.Connection {
	if o.oldHandshake && body.IsFlexible() {
		return nil
	}
	return &o.Connection
}

// isDelayedCommit reports whether a request is a TxnOffsetCommit whose producer has since committed offsets
// of the same group over a newer connection.
func (a *Actor) isDelayedCommit(body kmsg.Request) bool {
	r, is := body.(*kmsg.TxnOffsetCommitRequest)
	if !is || r.Version >= firstTxnV2Commit {
		return false
	}
	order := a.order.of(body)
	if order == nil || !a.shared.Env.May(a.client, acl.Write, acl.TransactionalID(r.TransactionalID)) {
		return false
	}
	who := committer{r.TransactionalID, r.Group, r.ProducerID, r.ProducerEpoch}
	return a.shared.committers.note(who, order.Number) > order.Number
}

// committer is a producer that commits offsets of a group.
type committer struct {
	transactionalID, group string
	producerID             int64
	producerEpoch          int16
}

// committers has the newest connection of each committer. Its keys are hashes, since names may be long.
type committers struct {
	mutex         sync.Mutex
	seed          maphash.Seed
	recent, older map[uint64]uint64
}

// note records a commit over a connection, and returns the number of the committer's newest connection.
func (t *committers) note(who committer, connection uint64) uint64 {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if t.recent == nil {
		t.seed, t.recent = maphash.MakeSeed(), map[uint64]uint64{}
	}
	if len(t.recent) >= maxCommitters {
		t.older, t.recent = t.recent, map[uint64]uint64{}
	}
	key := maphash.Comparable(t.seed, who)
	t.recent[key] = max(t.recent[key], t.older[key], connection)
	return t.recent[key]
}
