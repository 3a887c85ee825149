package groupactor

import (
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/offsets"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Ask is a request about one group. The package comment lists what Body may be. It is answered exactly once
// with coordinatorkit.Answered. The reply to a JoinGroup or SyncGroup may wait for the rebalance.
type Ask struct {
	Group   string
	Body    any
	Client  classic.Client
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request: the group has moved, or is being rebuilt.
func (m Ask) Refuse(error) { m.Answer(protocol.NotCoordinator, nil) }

// Answer answers the request.
func (m Ask) Answer(code protocol.Code, result any) {
	m.ReplyTo.Tell(coordinatorkit.Answered{Token: m.Token, Code: code, Result: result})
}

// Commit stores offsets for a member, or without one: generation -1 and no id.
type Commit struct {
	Version    int16 // version of the OffsetCommit request
	Generation int32 // generation id, or member epoch in an epoch-based group
	MemberID   string
	InstanceID *string
	Items      []CommitItem
	// Transaction is the transaction that the offsets belong to, nil for none. Then they become valid with
	// its marker.
	Transaction *Transaction
}

// Transaction is a transaction of a producer in which offsets are committed.
type Transaction struct {
	ProducerID    int64
	ProducerEpoch int16
	Verification  *partition.Verification // passed on in partition.Append
}

// CommitItem is the offset of one partition. Its time of commit is set by the group.
type CommitItem struct {
	offsets.TopicPartition
	records.Offset
	Retention time.Duration // requested retention time; negative: the broker's default
}

// Fetch reads the committed offsets of the given partitions, or of all partitions if All is set.
type Fetch struct {
	All        bool
	Stable     bool // refuse offsets that a transaction is about to change (KIP-447)
	Partitions []offsets.TopicPartition
	// MemberID and MemberEpoch identify the requesting member. They are nil and -1 if the client is not a
	// member.
	MemberID    *string
	MemberEpoch int32
}

// Fetched is the answer for one partition. Without an offset Offset is -1. Code is UNSTABLE_OFFSET_COMMIT or
// None.
type Fetched struct {
	offsets.TopicPartition
	records.Offset
	Code protocol.Code
}

// DeleteOffsets removes offsets that no member needs.
type DeleteOffsets struct{ Partitions []offsets.TopicPartition }

// Delete removes a group without members.
type Delete struct{}

// Describe asks for the members and the state of a classic group.
type Describe struct{}

// DescribeConsumers asks for the members and the state of a KIP-848 consumer group.
type DescribeConsumers struct{}

// DescribeHistory asks a group of any type for its recent rebalances and commits.
type DescribeHistory struct{}

// OtherType is the result beside GROUP_ID_NOT_FOUND where there is a group of that name, but not of the type
// that the request is for.
type OtherType struct{}

// ReadOffsets asks the group itself for all offsets that are committed. It is meant for metrics and skips the
// leadership check, so the result may be stale. Answered with OffsetsRead.
type ReadOffsets struct {
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m ReadOffsets) Refuse(err error) { m.ReplyTo.Tell(OffsetsRead{Token: m.Token, Err: err}) }

// OffsetsRead answers ReadOffsets, in no order. Err says that the group is not here any more.
type OffsetsRead struct {
	Token   uint64
	Offsets []Committed
	// Topics are the topics that the group reads even if it has no offsets in them. Names may be repeated.
	Topics []string
	Err    error
}

// IsReply implements kit.Reply.
func (OffsetsRead) IsReply() {}

// Committed is the committed offset of a partition.
type Committed struct {
	offsets.TopicPartition
	Offset protocol.Offset
}

// Tick is the wake-up that WakeAt asked for.
type Tick struct{}

// Expire makes the group remove the offsets whose retention time has passed.
type Expire struct{}

// EndSessions says that a standby cluster has sealed some topics.
type EndSessions struct{ Topics []string }

// Forget makes the group remove the offsets of topics that are gone.
type Forget struct {
	Topics []string
	IDs    []records.TopicID // of the same topics
}

// Write asks the coordinator to append records to the log, together or not at all. Answered with Written.
type Write struct {
	Group   kit.Address
	Token   uint64
	Records []batch.Record
	// Transaction is the transaction that the records belong to, nil for none.
	Transaction *Transaction
}

// Written answers Write: the records are committed, in a batch that begins at Offset, if Code is None.
type Written struct {
	Token  uint64
	Code   protocol.Code
	Offset int64
}

// EndTransaction tells a group how a transaction of a producer ended, by a marker at an offset of the log.
// The group has received Written for everything that the producer wrote before.
type EndTransaction struct {
	ProducerID int64
	Commit     bool
	Offset     int64
}

// WakeAt asks for a Tick.
type WakeAt struct {
	Group kit.Address
	At    time.Time
}

// Vacant tells the coordinator that the group may go, if it was sent no more than Handled messages.
type Vacant struct {
	Group   kit.Address
	Handled uint64
}

// Retire asks a group to send Retired once it is idle. A later Ask cancels it.
type Retire struct{ Token uint64 }

// IsReply implements kit.Reply: a repetition may find the group stopped.
func (Retire) IsReply() {}

// Retired offers the coordinator the state of a group in the place of its actor. The actor goes on as before
// unless the coordinator stops it.
type Retired struct {
	Group kit.Address
	Token uint64
	Idle  *Idle
}

// IsReply implements kit.Reply.
func (Retired) IsReply() {}

// follow ends the pause before the expressions actor is asked again.
type follow struct{}

// askAgain ends the backoff before the requests of a share-state operation are resent.
type askAgain struct{ op uint64 }

// Summary is the entry of a group in a list of groups. It is immutable.
type Summary struct {
	Group        string
	ProtocolType string
	State        string
	Type         string // "classic", "consumer", "share" or "streams"
	Members      int
	Epoch        int32 // group epoch, or generation id of a classic group
}
