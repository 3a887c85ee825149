package group

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/wal"
)

// ErrVotes refuses a proposal that would put out a replica which has a vote, see applier.Roster; nothing
// happened. The vote has to be taken first, with Want.
var ErrVotes = errors.New("the replica still has a vote")

// ErrBusy refuses a proposal because too much is uncommitted, and has been for a while; nothing happened, try
// again later.
var ErrBusy = errors.New("too many uncommitted proposals")

// ErrFewCopies says that a committed entry has fewer copies than Copies asked for, and will not have more
// soon.
var ErrFewCopies = errors.New("committed, but too few replicas are in sync")

// ErrNoTransfer refuses to transfer leadership: the wanted replica is not a voter that is reachable and in
// sync, or it did not take over in time. The leader goes on.
var ErrNoTransfer = errors.New("leadership cannot be transferred")

// ErrLostLeadership says that the outcome of a proposal is unknown: the next leader may commit it, or it may
// be lost. The proposer has to find out, or to make its request idempotent.
var ErrLostLeadership = applier.ErrLostLeadership

// ErrNotLeader refuses a proposal because this replica does not lead, or does not accept proposals yet;
// nothing happened. Leader is a replica id, 0 if none is known.
type ErrNotLeader struct {
	Leader, Term uint64
}

func (e ErrNotLeader) Error() string {
	return fmt.Sprintf("replica does not lead at term %d, leader is %d", e.Term, e.Leader)
}

// StateError refuses to start a group whose durable state contradicts itself or the request to start it.
// Starting it again would not help.
type StateError struct {
	Group   wal.GroupID
	Problem string
}

func (e *StateError) Error() string {
	return fmt.Sprintf("state of raft group %d in the write-ahead log is inconsistent: %s", e.Group, e.Problem)
}
