package pull

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// Record is a Kafka record. A fetched Record is a copy, which the receiver may keep and modify.
type Record struct {
	Offset    int64
	Timestamp time.Time
	// Key is the record's key. A nil slice is Kafka's null.
	Key []byte
	// Value is the record's value. A nil slice is Kafka's null, which is a tombstone in a compacted topic.
	Value   []byte
	Headers []Header
}

// Header is a Kafka record header.
type Header struct {
	Key   string
	Value []byte
}

// Fetch reads the records of a partition from Offset on. The node that receives it must be the partition's
// leader. It sends one Fetched to ReplyTo.
type Fetch struct {
	Topic     string
	Partition int32
	Offset    int64
	// MaxBytes limits the size of the batches that are read. The first batch is returned even if it is
	// larger. The default is 1 MiB.
	MaxBytes int32
	// MinBytes is how much data the fetch waits for, like fetch.min.bytes. With 0 it returns at once.
	MinBytes int32
	// Wait bounds the wait for MinBytes, like fetch.max.wait.ms.
	Wait time.Duration
	// Committed selects the isolation level read_committed, which hides open and aborted transactions.
	Committed bool
	ReplyTo   kit.Address
	// Token is chosen by the caller and is returned in the reply.
	Token uint64
}

// Fetched is the reply to Fetch, with the same Token. It has the records, and the partition's high watermark
// and log start offset. After a failure, Err is a *protocol.Error with a Kafka error code, or wraps
// kit.ErrStopped.
type Fetched struct {
	Token   uint64
	Records []Record
	// Next is the offset at which the next Fetch should start.
	Next          int64
	HighWatermark int64
	LogStart      int64
	Err           error
}

// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It implements kit.Asking.
func (m Fetch) AnswerTo(a kit.Address) any {
	if m.ReplyTo.IsZero() {
		m.ReplyTo = a
	}
	return m
}

// Refuse replies with a Fetched that carries err. It is called if the request cannot be delivered.
func (m Fetch) Refuse(err error) { m.ReplyTo.Tell(Fetched{Token: m.Token, Next: m.Offset, Err: err}) }

// Watch streams the records of a partition to ReplyTo, from Offset on. The node that receives it must be the
// partition's leader. The records come in Arrived messages. After each Arrived the caller must send Next
// within five minutes, or the watch ends with an error. A second Watch with the same ReplyTo and Token
// replaces the first. Committed selects the isolation level read_committed.
type Watch struct {
	Topic     string
	Partition int32
	Offset    int64
	// MaxBytes limits each Arrived, as Fetch.MaxBytes does. The default is 1 MiB.
	MaxBytes  int32
	Committed bool
	ReplyTo   kit.Address
	Token     uint64
}

// Arrived delivers the next records of a Watch. If its Err is set, the watch has ended.
type Arrived struct{ Fetched }

// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It implements kit.Asking.
func (m Watch) AnswerTo(a kit.Address) any {
	if m.ReplyTo.IsZero() {
		m.ReplyTo = a
	}
	return m
}

// Refuse replies with an Arrived that carries err. It is called if the request cannot be delivered.
func (m Watch) Refuse(err error) {
	m.ReplyTo.Tell(Arrived{Fetched{Token: m.Token, Next: m.Offset, Err: err}})
}

// Next tells a Watch that the caller has processed the last Arrived and is ready for another.
type Next struct {
	// ReplyTo must equal Watch.ReplyTo.
	ReplyTo kit.Address
	// Token must equal Watch.Token.
	Token uint64
}

// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It implements kit.Asking.
func (m Next) AnswerTo(a kit.Address) any {
	if m.ReplyTo.IsZero() {
		m.ReplyTo = a
	}
	return m
}

// End stops the actor of a Watch without a reply. The local actor sends it when the watch is cancelled or
// replaced.
type End struct{}

// expired is the deadline for the caller's Next.
type expired struct{ turn uint64 }
