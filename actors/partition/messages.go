package partition

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Append is the request of a group.Propose that appends one record batch. The batch must have been built on
// this node or have had its CRC checked, which is not repeated. The leader writes the offset and leader
// epoch into the batch in place, so the caller gives up the bytes. A batch that names its offset
// (batch.SetPlace) is refused at any other.
type Append struct {
	Batch batch.Batch
	// Epoch, if it is not 0, is the only leader epoch in which the batch may be appended: a coordinator does
	// not know what was written after its own epoch. In any other epoch it is refused with
	// group.ErrNotLeader.
	Epoch protocol.LeaderEpoch
	// Verification comes from Replica.Verify with a transactional batch. nil is enough once the transaction has
	// begun in this partition.
	Verification *Verification
}

// Appended is the result of an Append: the batch is committed and readable.
type Appended struct {
	BaseOffset protocol.Offset
	AppendTime int64 // milliseconds; -1 under CreateTime
	LogStart   protocol.Offset
	Duplicate  bool // a retry; BaseOffset is that of the original batch
}

// EndTransaction is the request of a group.Propose that appends the marker which commits or aborts a
// transaction of a producer. Time is in milliseconds since the epoch.
type EndTransaction struct {
	partitionlog.TransactionMarker
	Commit bool
	Time   int64
	// Expected makes the request fail with INVALID_TXN_STATE unless the producer has this state and the
	// epoch of the marker. An operator's marker needs it: a producer that has written since the operator looked
	// is alive, and the marker would end a part of its transaction. It is nil for a coordinator's marker.
	Expected *ProducerState
}

// ProducerState is what an operator has seen of a producer (KIP-664).
type ProducerState struct {
	LastSequence     int32
	LastTimestamp    int64
	TransactionStart protocol.Offset
}

// EndedTransaction is the result of EndTransaction: the marker is committed at an offset, and its effects are
// visible.
type EndedTransaction struct {
	Offset protocol.Offset
}

// DeleteRecords is the request of a group.Propose that raises the log start offset (KIP-107). Offset -1
// stands for the high watermark.
type DeleteRecords struct {
	Offset   protocol.Offset
	OfClient bool   // A read-only partition obeys only retention and its source.
	Session  uint64 // from Followed if the start is that of the source, and otherwise 0
}

// DeletedRecords is the result of DeleteRecords: the log start offset afterwards.
type DeletedRecords struct {
	LowWatermark protocol.Offset
}

// DescribeProducers is the request of a group.Propose that asks the leader for the producers it remembers.
// It proposes nothing.
type DescribeProducers struct{}

// DescribedProducers is the result of DescribeProducers: a copy that belongs to the caller.
type DescribedProducers struct {
	Producers *partitionlog.Producers
}

// ExpireProducers is the request of a group.Propose that forgets producers: those without an open transaction
// whose last record is from before a time (milliseconds since the epoch), and that have written nothing since
// the previous such request. The leader sets the time, and all replicas apply it at the same place in the
// log.
type ExpireProducers struct {
	Before int64
}

// ExpiredProducers is the result of ExpireProducers: how many were forgotten.
type ExpiredProducers struct {
	Count int
}

// Wait asks for one Woken as soon as the high watermark, or with Stable the last stable offset, is above
// Offset or the leadership changes. A second Wait of the same address and token replaces the first.
type Wait struct {
	Offset  protocol.Offset
	Stable  bool
	Known   *Leadership // the caller's view; a different leader wakes it at once; may be nil
	ReplyTo kit.Address
	Token   uint64
}

// Woken answers a Wait. Offset distinguishes it from a late answer to an older Wait with the same token.
type Woken struct {
	Token  uint64
	Offset protocol.Offset
}

func (w Wait) woken() Woken { return Woken{Token: w.Token, Offset: w.Offset} }

// Refuse wakes the caller if the replica's actor is gone. The caller then looks up the replica again.
func (w Wait) Refuse(error) { w.ReplyTo.Tell(w.woken()) }

// Await sends the replica's actor a Wait as a kit.Call, so that Woken also comes if that actor is replaced.
func (r *Replica) Await(m Wait) {
	r.Waiters.Call(m.ReplyTo, 0, func(replyTo kit.Address) kit.Request {
		m.ReplyTo = replyTo
		return m
	})
}

// Unwait cancels a Wait.
type Unwait struct {
	ReplyTo kit.Address
	Token   uint64
}

// SetMembers sets the target membership of the Raft group.
type SetMembers struct {
	Want group.Want
}

// Delete removes the replica: its Raft group gets a tombstone in the WAL and its files are deleted. With
// Yield both are kept: for the replica that adopts the log in an unclean recovery, or for a move to another
// shard. The actor stops afterwards.
type Delete struct{ Yield bool }

// Led tells the manager that the leader, the ISR or the membership of the replica's group has changed.
type Led struct {
	Replica *Replica
}

// Deleted tells the manager that the replica is gone. So are its files, unless Delete.Yield was set.
type Deleted struct {
	Replica *Replica
	Err     error
}

// advanced tells the actor that the high watermark has moved while fetches were waiting.
type advanced struct{}
