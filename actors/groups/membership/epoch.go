package membership

import (
	"fmt"

	"github.com/chronik-go/chronik/protocol"
)

// State is how far a member is on its way to the target. The numbers are those of its record.
type State int8

// The states of a member.
const (
	Stable     State = 0
	Unrevoked  State = 1
	Unreleased State = 2
)

// ReadState returns the state that a record has.
func ReadState(number int8) (State, error) {
	if number < int8(Stable) || number > int8(Unreleased) {
		return 0, fmt.Errorf("a member is in state %d, which is not known", number)
	}
	return State(number), nil
}

// Epochs that are none.
const (
	Leaving = -1 // a member leaves
	Absent  = -2 // a static member leaves and will be back
)

// epochsInCommits is the first version of OffsetCommit whose generation may be an epoch of a member.
const epochsInCommits = 9

// CheckCommit says whether a member in an epoch may commit offsets with the epoch and version of its request.
// An older epoch is accepted here: what it may commit for depends on what the member has had since then.
func CheckCommit(member, epoch int32, version int16) protocol.Code {
	switch {
	case version < epochsInCommits:
		return protocol.UnsupportedVersion
	case epoch > member || epoch < 0:
		return protocol.StaleMemberEpoch
	}
	return protocol.None
}
