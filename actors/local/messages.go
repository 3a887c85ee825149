package local

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/local/pull"
)

// Produce appends records to a partition as one batch, with acks=all. The node that receives it must be the
// partition's leader. It sends one Produced to ReplyTo.
type Produce struct {
	Topic     string
	Partition int32
	// Records must not be empty. Their Offset is ignored, and a zero Timestamp means the current time.
	Records []pull.Record
	// Timeout bounds the wait for the acknowledgement. Its default and its maximum are limits.produce_time.
	Timeout time.Duration
	// Producer makes the request idempotent or transactional. If it is nil, a retry can write duplicates.
	Producer *Producer
	ReplyTo  kit.Address
	// Token is chosen by the caller and is returned in the reply.
	Token uint64
}

// Producer identifies an idempotent or transactional producer (KIP-98). Get ID and Epoch by sending a
// Request with InitProducerId. Sequence is the sequence number of the batch's first record, counted from 0
// in each partition. A batch that is retried with the same Sequence is written only once.
type Producer struct {
	ID       int64
	Epoch    int16
	Sequence int32
	// TransactionalID is the producer's transactional.id, or empty if the producer is only idempotent.
	TransactionalID string
}

// Produced is the reply to Produce, with the same Token. If Err is nil, the records are durable on a quorum
// and have consecutive offsets from BaseOffset. Otherwise Err is a *protocol.Error with a Kafka error code,
// or passes kit.IsGone. After RequestTimedOut, NotLeaderOrFollower and kit.ErrOutcomeUnknown, the records
// may still have been written.
type Produced struct {
	Token      uint64
	BaseOffset int64
	Err        error
}

// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It implements kit.Asking.
func (m Produce) AnswerTo(a kit.Address) any {
	if m.ReplyTo.IsZero() {
		m.ReplyTo = a
	}
	return m
}

// Refuse replies with a Produced that carries err. It is called if the request is rejected or cannot be
// delivered.
func (m Produce) Refuse(err error) {
	m.ReplyTo.Tell(Produced{Token: m.Token, BaseOffset: -1, Err: err})
}

// Request sends the node any Kafka request except Produce and Fetch, which have their own messages. Choose
// the API version with Body.SetVersion; the default is 0. The node sends one Responded with the same Token
// to ReplyTo.
type Request struct {
	Body    kmsg.Request
	ReplyTo kit.Address
	Token   uint64
}

// Responded is the reply to Request, with the same Token.
type Responded struct {
	Token uint64
	// Body is the Kafka response, or nil if Err is set. The caller must check the error codes in it.
	Body kmsg.Response
	// Err is set if the request got no response. It is a *protocol.Error or a
	// *protocol.UnsupportedVersionError, or passes kit.IsGone.
	Err error
}

// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It implements kit.Asking.
func (m Request) AnswerTo(a kit.Address) any {
	if m.ReplyTo.IsZero() {
		m.ReplyTo = a
	}
	return m
}

// Refuse replies with a Responded that carries err. It is called if the request is rejected or cannot be
// delivered.
func (m Request) Refuse(err error) { m.ReplyTo.Tell(Responded{Token: m.Token, Err: err}) }

// Unwatch cancels a Watch. It has no reply. An Arrived that was already sent is still delivered.
type Unwatch struct {
	// ReplyTo must equal Watch.ReplyTo.
	ReplyTo kit.Address
	// Token must equal Watch.Token.
	Token uint64
}

// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It implements kit.Asking.
func (m Unwatch) AnswerTo(a kit.Address) any {
	if m.ReplyTo.IsZero() {
		m.ReplyTo = a
	}
	return m
}
