package producer

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/local/pull"
)

// Send writes one record to a topic, whichever node leads its partition. It is answered by one Sent. The
// records of one sender keep their order within a partition. The sender must not change Key, Value or Headers
// before it has the reply.
type Send struct {
	Topic string
	// Key selects the partition, by the same hash as Kafka's Java client. Records with a nil key are spread
	// over the partitions.
	Key     []byte
	Value   []byte
	Headers []pull.Header
	// Timestamp defaults to the current time.
	Timestamp time.Time
	// Partition, if not nil, overrides the choice by key.
	Partition *int32
	// ReplyTo defaults to the actor that sent the request. Without either, a failure is logged.
	ReplyTo kit.Address
	// Token is chosen by the caller and is returned in the reply.
	Token uint64
}

// Sent is the reply to Send. If Err is nil, the record is stored once, at Offset of Partition. Otherwise both
// are -1. If Err wraps ErrTimeout or kit.ErrOutcomeUnknown, the record may have been stored all the same.
type Sent struct {
	Token     uint64
	Partition int32
	Offset    int64
	Err       error
}

var (
	// ErrBufferFull refuses a Send while too many records are unacknowledged. The sender should wait for its
	// outstanding replies, and then send the record again.
	ErrBufferFull = errors.New("the producer's buffer is full; wait for Sent before sending more")
	// ErrTimeout means that the producer has given up a record whose outcome it does not know.
	ErrTimeout = errors.New("the record was not acknowledged")
)

// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It implements kit.Asking.
func (m Send) AnswerTo(a kit.Address) any {
	if m.ReplyTo.IsZero() {
		m.ReplyTo = a
	}
	return m
}

// Refuse replies with a Sent that carries err. It is called if the request cannot be delivered.
func (m Send) Refuse(err error) { caller{m.ReplyTo, m.Token}.fail(err) }

// IsReply implements kit.Reply.
func (Sent) IsReply() {}
