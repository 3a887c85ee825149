package group

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/wal"
)

// ErrStillVoter rejects a proposal that would remove a replica which is still a voter; see
// applier.MembershipPreparer. The proposal had no effect. Demote the replica with Want first.
var ErrStillVoter = errors.New("the replica still has a vote")

// ErrBusy refuses a proposal because too much is uncommitted, and has been for a while; nothing happened, try
// again later.
var ErrBusy = errors.New("too many uncommitted proposals")

// ErrNotEnoughReplicas fails an AwaitMinISR: the entries are committed, but the ISR is too small to store
// them on the requested number of replicas.
var ErrNotEnoughReplicas = errors.New("committed, but too few replicas are in sync")

// ErrNoTransfer fails a leadership transfer: the target is not a reachable voter in the ISR, or did not take
// over in time. The leader is unchanged.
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
