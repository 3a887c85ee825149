package partition

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Append is the request of a group.Propose that appends one validated record batch: it was built here, or its
// CRC was checked, and that is believed from then on. The leader writes offset and epoch into the batch in
// place; the bytes belong to the replica.
type Append struct {
	Batch batch.Batch
	// AppendTime is the time that message.timestamp.type=LogAppendTime has put into the batch, in
	// milliseconds since the epoch; -1 under CreateTime.
	AppendTime int64
	// Epoch, if it is not 0, is the only leader epoch in which the batch may be appended: a coordinator does
	// not know what was written after its own epoch. In any other epoch it is refused with
	// group.ErrNotLeader.
	Epoch protocol.LeaderEpoch
	// Verification comes from Replica.Verify with a transactional batch. nil is enough once the transaction has
	// begun in this partition.
	Verification *Verification
}

// AppendRestored is the request of a group.Propose that appends a batch from a backup, which names its own
// offset (batch.SetPlace). It is the only append that a topic with Config.RestorePending takes, and no other
// topic takes it. Its result is Appended.
type AppendRestored struct {
	Batch batch.Batch
}

// Appended is the result of an Append: the batch is committed and readable.
type Appended struct {
	BaseOffset protocol.Offset
	AppendTime int64 // milliseconds; -1 under CreateTime
	LogStart   protocol.Offset
	Duplicate  bool // the batch was there already; BaseOffset is where it first went
}

// EndTransaction is the request of a group.Propose that appends the marker which commits or aborts a
// transaction of a producer. Time is in milliseconds since the epoch.
type EndTransaction struct {
	partitionlog.TransactionMarker
	Commit bool
	Time   int64
}

// EndedTransaction is the result of EndTransaction: the marker is committed at an offset, and its effects are
// visible.
type EndedTransaction struct {
	Offset protocol.Offset
}

// DeleteRecords is the request of a group.Propose that raises the log start offset (KIP-107). Offset -1
// stands for the high watermark.
type DeleteRecords struct {
	Offset protocol.Offset
}

// DeletedRecords is the result of DeleteRecords: the log start offset afterwards.
type DeletedRecords struct {
	LowWatermark protocol.Offset
}

// DescribeProducers is the request of a group.Propose that asks the leader for the producers it remembers.
// It proposes nothing.
type DescribeProducers struct{}

// DescribedProducers is the result of DescribeProducers: a copy that belongs to the asker.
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
	Known   *Leadership // as the asker knows it: a newer one wakes it at once; nil: not checked
	ReplyTo kit.Address
	Token   uint64
}

// Woken answers a Wait. The offset tells it from the answer to an older one of the same token, which may
// still be on its way.
type Woken struct {
	Token  uint64
	Offset protocol.Offset
}

func (w Wait) woken() Woken { return Woken{Token: w.Token, Offset: w.Offset} }

// Refuse wakes the asker of a replica that is gone: it looks again and finds out.
func (w Wait) Refuse(error) { w.ReplyTo.Tell(w.woken()) }

// Unwait takes a Wait back.
type Unwait struct {
	ReplyTo kit.Address
	Token   uint64
}

// SetMembers says which replicas should be members of the group.
type SetMembers struct {
	Want group.Want
}

// Delete removes the replica: its group gets a tombstone and its files are deleted. With Yield everything
// stays for another replica that takes over the log. The actor stops afterwards.
type Delete struct{ Yield bool }

// Led tells the manager that the leadership of the replica has changed, or the members that its leader knows.
type Led struct {
	Replica *Replica
}

// Deleted tells the manager that the replica is gone, and its files unless they were yielded.
type Deleted struct {
	Replica *Replica
	Err     error
}

// advanced says that the high watermark moved while somebody waited.
type advanced struct{}
