package membership

import (
	"fmt"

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

// CheckCommit validates the epoch and version of an OffsetCommit against the member's current epoch. An older
// epoch is accepted here, and the caller checks it for each partition (KIP-1251).
func CheckCommit(member, epoch int32, version int16) protocol.Code {
	switch {
	case version < epochsInCommits:
		return protocol.UnsupportedVersion
	case epoch > member || epoch < 0:
		return protocol.StaleMemberEpoch
	}
	return protocol.None
}
