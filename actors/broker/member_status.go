package broker

import (
	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
)

// Describe asks the actor of Group or Workers to send one MemberStatus to ReplyTo.
type Describe struct {
	// ReplyTo defaults to the actor that sent the request.
	ReplyTo kit.Address
}

// Refuse replies with a MemberStatus that carries err. It is called if the request cannot be delivered.
func (m Describe) Refuse(err error) { m.ReplyTo.Tell(MemberStatus{Err: err}) }

// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It implements kit.Asking.
func (m Describe) AnswerTo(a kit.Address) any {
	if m.ReplyTo.IsZero() {
		m.ReplyTo = a
	}
	return m
}

// MemberStatus is the reply to Describe.
//
// This type is defined as kafkaclient.MemberStatus:
//
//	// MemberStatus describes a member of a consumer group or a share group.
//	type MemberStatus struct {
//		Group string
//		// Partitions has the partitions that the member owns, sorted by topic and index.
//		Partitions []PartitionStatus
//		// Err is nil if the member has joined its group and no partition is stalled.
//		Err error
//	}
//
//	// IsReply implements kit.Reply.
//	func (MemberStatus) IsReply()
type MemberStatus = kafkaclient.MemberStatus

// PartitionStatus has the position, the lag and the current failure of one partition.
//
// This type is defined as kafkaclient.PartitionStatus:
//
//	// PartitionStatus describes the progress of a member in one partition.
//	type PartitionStatus struct {
//		Partition Partition
//		// Committed is the offset before which all records are finished, and End is the offset after
//		// the last record that the member may read. Lag counts the unfinished offsets between them,
//		// which include transaction markers. Each of the three is -1 while it is unknown.
//		Committed, End, Lag int64
//		// Attempt is the number of the current delivery of the oldest unfinished record. It is 1 for
//		// the first, and 0 if no record is in progress.
//		Attempt int
//		// Since is when the partition last advanced or began to have work. It is zero while there is
//		// no work.
//		Since time.Time
//		// Err is the last failure of the partition. It is nil again when the partition has recovered.
//		Err error
//		// Retrying is the number of jobs that wait for their next attempt. It is 0 for a consumer
//		// group.
//		Retrying int
//		// GivenUp is the number of records that this member has given up since it got the partition,
//		// with or without a dead-letter topic.
//		GivenUp int64
//	}
type PartitionStatus = kafkaclient.PartitionStatus

// MemberEvent reports a failure in Group or Workers, or its end. It is published as a value on the
// EventStream of the actor system, and logged.
//
// This type is defined as kafkaclient.MemberEvent:
//
//	// MemberEvent reports a failure in a consumer group or a share group, or its end. It is
//	// published on the EventStream of the host's actor system, and logged. A member sends it to
//	// its parent, which sets Group.
//	type MemberEvent struct {
//		Kind EventKind
//		Group string
//		// Partition is the zero value if the event concerns the whole member. Its Index is -1 if the
//		// event concerns a whole topic.
//		Partition Partition
//		// Offset is that of the first record concerned, or -1.
//		Offset int64
//		// Attempt is the number of the delivery concerned, or 0.
//		Attempt int
//		// Count is the number of events that this one stands for. It is above 1 only if events were
//		// merged to bound their rate. The other fields are those of the first of them.
//		Count int
//		// Err is the cause. It is nil for Recovered.
//		Err error
//	}
type MemberEvent = kafkaclient.MemberEvent

// EventKind says what a MemberEvent reports.
//
// This type is defined as kafkaclient.EventKind:
//
//	type EventKind string
type EventKind = kafkaclient.EventKind

const (
	// Unanswered means that a batch has had no response for a minute. It is repeated while that lasts.
	Unanswered = kafkaclient.Unanswered
	// TimedOut means that a batch or a job has exceeded its timeout. Its actor is replaced.
	TimedOut = kafkaclient.TimedOut
	// Crashed means that an actor of the application has panicked or stopped. It is replaced.
	Crashed = kafkaclient.Crashed
	// Retried means that an actor of the application has asked for another attempt.
	Retried = kafkaclient.Retried
	// RequestFailed means that the member cannot fetch, decode, commit or write. It keeps trying.
	RequestFailed = kafkaclient.RequestFailed
	// DeadLettered means that a record was given up and goes to the dead-letter topic.
	DeadLettered = kafkaclient.DeadLettered
	// GivenUp means that a job was given up, and that no dead-letter topic gets its record.
	GivenUp = kafkaclient.GivenUp
	// RecordsLost means that retention, a truncation of the log or the deletion of the topic has removed
	// records at the group's position. The member continues with the records that exist.
	RecordsLost = kafkaclient.RecordsLost
	// Recovered means that a partition advances again after failures.
	Recovered = kafkaclient.Recovered
)

// ErrStalled is wrapped by MemberStatus.Err while a partition of Group or Workers has failed, or has waited
// for a response, for a minute or longer. Ready.Err wraps it too, except for the retries of single jobs, and
// for a batch that has taken less than ten minutes or less than GroupOptions.HandoverTimeout.
var ErrStalled = kafkaclient.ErrStalled
