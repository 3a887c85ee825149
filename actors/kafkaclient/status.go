package kafkaclient

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// StallTime is how long a partition may fail, or wait for a response, before it counts as stalled. A shorter
// failure causes events, but no error from Await.
const StallTime = time.Minute

// ErrStalled is wrapped by the error of Await and of MemberStatus while a partition makes no progress.
var ErrStalled = errors.New("stalled")

// MemberStatus describes a member of a consumer group or a share group.
type MemberStatus struct {
	Group string
	// Partitions has the partitions that the member owns, sorted by topic and index.
	Partitions []PartitionStatus
	// Err is nil if the member has joined its group and no partition is stalled.
	Err error
}

// IsReply implements kit.Reply.
func (MemberStatus) IsReply() {}

// PartitionStatus describes the progress of a member in one partition.
type PartitionStatus struct {
	Partition Partition
	// Committed is the offset before which all records are finished, and End is the offset after the last
	// record that the member may read. Lag counts the unfinished offsets between them, which include
	// transaction markers. Each of the three is -1 while it is unknown.
	Committed, End, Lag int64
	// Attempt is the number of the current delivery of the oldest unfinished record. It is 1 for the first,
	// and 0 if no record is in progress.
	Attempt int
	// Since is when the partition last advanced or began to have work. It is zero while there is no work.
	Since time.Time
	// Err is the last failure of the partition. It is nil again when the partition has recovered.
	Err error
	// Retrying is the number of jobs that wait for their next attempt. It is 0 for a consumer group.
	Retrying int
	// GivenUp is the number of records that this member has given up since it got the partition, with or
	// without a dead-letter topic.
	GivenUp int64
}

// EventKind says what a MemberEvent reports.
type EventKind string

const (
	// Unanswered means that a batch has had no response for a minute. It is repeated while that lasts.
	Unanswered EventKind = "unanswered"
	// TimedOut means that a batch or a job has exceeded its timeout. Its actor is replaced.
	TimedOut EventKind = "timed out"
	// Crashed means that an actor of the application has panicked or stopped. It is replaced.
	Crashed EventKind = "crashed"
	// Retried means that an actor of the application has asked for another attempt.
	Retried EventKind = "retried"
	// RequestFailed means that the member cannot fetch, decode, commit or write. It keeps trying.
	RequestFailed EventKind = "request failed"
	// DeadLettered means that a record was given up and goes to the dead-letter topic.
	DeadLettered EventKind = "dead-lettered"
	// GivenUp means that a job was given up, and that no dead-letter topic gets its record.
	GivenUp EventKind = "given up"
	// RecordsLost means that retention, a truncation of the log or the deletion of the topic has removed
	// records at the group's position. The member continues with the records that exist.
	RecordsLost EventKind = "records lost"
	// Recovered means that a partition advances again after failures.
	Recovered EventKind = "recovered"
)

// MemberEvent reports a failure in a consumer group or a share group, or its end. It is published on the
// EventStream of the host's actor system, and logged. A member sends it to its parent, which sets Group.
type MemberEvent struct {
	Kind  EventKind
	Group string
	// Partition is the zero value if the event concerns the whole member. Its Index is -1 if the event
	// concerns a whole topic.
	Partition Partition
	// Offset is that of the first record concerned, or -1.
	Offset int64
	// Attempt is the number of the delivery concerned, or 0.
	Attempt int
	// Count is the number of events that this one stands for. It is above 1 only if events were merged to
	// bound their rate. The other fields are those of the first of them.
	Count int
	// Err is the cause. It is nil for Recovered.
	Err error
}

// Stalled tells the parent of a member why a partition has made no progress for StallTime. The zero Partition
// stands for the whole member. A nil Err ends the stall; the member also sends that when it gives up the
// partition.
type Stalled struct {
	Partition Partition
	Err       error
	// Waiting says that the partition may be healthy: it waits for a long batch, or for the retries of single
	// jobs. MemberStatus reports such a stall, and Await does not.
	Waiting bool
}

// DescribeMember asks a member for its status. The member's parent has filled in all but the partitions.
type DescribeMember struct {
	Status  MemberStatus
	ReplyTo kit.Address
}

// Respond sends the status with the partitions, which it sorts.
func (m DescribeMember) Respond(partitions []PartitionStatus) {
	slices.SortFunc(partitions, func(a, b PartitionStatus) int {
		return ComparePartitions(a.Partition, b.Partition)
	})
	m.Status.Partitions = partitions
	m.ReplyTo.Tell(m.Status)
}

// Refuse implements kit.Request.
func (m DescribeMember) Refuse(err error) {
	m.ReplyTo.Tell(MemberStatus{Group: m.Status.Group, Err: err})
}

// ComparePartitions orders partitions by topic and index.
func ComparePartitions(a, b Partition) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Index, b.Index))
}
