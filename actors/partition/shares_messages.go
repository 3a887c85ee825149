package partition

import (
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
)

// InitShares is the request of a group.Propose that initializes a share-partition (KIP-932), discarding any
// earlier record states. A StateEpoch below the stored one fails with FENCED_STATE_EPOCH. Start is -1 if
// the group has no start offset yet; together with the stored epoch, that is a retry and changes nothing.
type InitShares struct {
	Group      string
	StateEpoch int32
	Start      protocol.Offset
}

// SharesInited is the result of InitShares: the state is committed.
type SharesInited struct {
	Before bool // the request was a retry, and changed nothing
}

// ReadShares is the request of a group.Propose that reads the state of a share-partition. The read is
// linearizable: it is answered after a quorum has confirmed the leader.
type ReadShares struct {
	Group string
	// Summary lets a frozen partition answer, with a state that lacks its batches.
	Summary bool
}

// SharesRead is the result of ReadShares. State is nil if the group was never initialized in the partition.
type SharesRead struct {
	State *shares.State
	// Epoch is the leader epoch in which State was read. A WriteShares that is based on State must carry
	// it.
	Epoch protocol.LeaderEpoch
}

// WriteShares is the request of a group.Propose that changes record states of a share-partition. Batches
// lists only the changes, ascending and without overlaps, and overwrites the stored states of those
// offsets.
//
// It fails with INVALID_REQUEST if the group was never initialized, with FENCED_STATE_EPOCH if it has been
// initialized again since, and with group.ErrNotLeader in any leader epoch other than Epoch.
type WriteShares struct {
	Group      string
	StateEpoch int32
	Epoch      protocol.LeaderEpoch
	// Start is the new share-partition start offset, below which record states are dropped. It never
	// decreases, and -1 leaves it unchanged.
	Start   protocol.Offset
	Batches []shares.Batch
}

// SharesWritten is the result of WriteShares: the change is committed.
type SharesWritten struct{}

// DeleteShares is the request of a group.Propose that deletes the state of a share group in this partition.
type DeleteShares struct {
	Group string
}

// SharesDeleted is the result of DeleteShares, even if the group had no state.
type SharesDeleted struct{}
