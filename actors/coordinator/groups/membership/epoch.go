package membership

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol"
)

// State is a member's reconciliation state. The values are stored in its current-assignment record.
type State int8

// The states of a member (KIP-848). In a Streams group, tasks take the place of partitions.
const (
	// Stable means that the member has nothing to revoke and waits for nothing. It leaves this state when a
	// new target assignment takes a partition from it, or gives it one that another member still owns.
	Stable State = 0
	// Unrevoked means that the member must give up partitions, and gets no new ones until then. It leaves
	// this state when it reports that it owns none of them, or is removed at its rebalance timeout.
	Unrevoked State = 1
	// Unreleased means that the member is in the target epoch, but other members still own some of its
	// partitions. It gets each at its first heartbeat after the release, and is Stable once it has them all.
	Unreleased State = 2
)

// ReadState returns the state that a record has.
func ReadState(number int8) (State, error) {
	if number < int8(Stable) || number > int8(Unreleased) {
		return 0, fmt.Errorf("a member is in state %d, which is not known", number)
	}
	return State(number), nil
}

// EmptyEpoch is the epoch of a group before its first member joins, as in Kafka.
const EmptyEpoch = 1

// Special member epochs in a heartbeat.
const (
	Leaving = -1 // a member leaves
	Absent  = -2 // a static member leaves and will be back
)

// epochsInCommits is the first version of OffsetCommit whose generation may be an epoch of a member.
const epochsInCommits = 9

// CheckCommit reports whether offsets may be committed for a member, or without one (epoch below 0) while the
// group is empty. version is the OffsetCommit version, or math.MaxInt16 for a transactional commit. An epoch
// older than that of the member is accepted here, and the group type checks it for each partition (KIP-1251).
func (g *Group[M, P, A, R]) CheckCommit(epoch int32, id string, version int16) protocol.Code {
	if epoch < 0 && g.Size() == 0 {
		return protocol.None
	}
	switch m := g.Members.Get(id); {
	case m == nil || m.common().Classic != nil:
		return g.checkEpoch(epoch, id)
	case version < epochsInCommits:
		return protocol.UnsupportedVersion
	case epoch > m.common().Epoch || epoch < 0:
		return protocol.StaleMemberEpoch
	}
	return protocol.None
}

// CheckFetch validates the member id and epoch of an OffsetFetch. A request without a member (no id and a
// negative epoch) is always allowed.
func (g *Group[M, P, A, R]) CheckFetch(epoch int32, id *string) protocol.Code {
	if id == nil && epoch < 0 {
		return protocol.None
	}
	return g.checkEpoch(epoch, records.OrEmpty(id))
}

// checkEpoch accepts only the current epoch of a member.
func (g *Group[M, P, A, R]) checkEpoch(epoch int32, id string) protocol.Code {
	switch m := g.Members.Get(id); {
	case m == nil:
		return protocol.UnknownMemberID
	case m.common().Epoch == epoch:
		return protocol.None
	case m.common().Classic != nil:
		return protocol.IllegalGeneration
	}
	return protocol.StaleMemberEpoch
}
