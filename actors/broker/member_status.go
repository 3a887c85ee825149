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

type (
	// MemberStatus is the reply to Describe.
	MemberStatus = kafkaclient.MemberStatus
	// PartitionStatus has the position, the lag and the current failure of one partition.
	PartitionStatus = kafkaclient.PartitionStatus
	// MemberEvent reports a failure in Group or Workers, or its end. It is published as a value on the
	// EventStream of the actor system, and logged.
	MemberEvent = kafkaclient.MemberEvent
	// EventKind says what a MemberEvent reports.
	EventKind = kafkaclient.EventKind
)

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

// ErrStalled is wrapped by Ready.Err and MemberStatus.Err while a partition of Group or Workers has failed,
// or has waited for a response, for a minute or longer.
var ErrStalled = kafkaclient.ErrStalled
