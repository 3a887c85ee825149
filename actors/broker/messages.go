package broker

import (
	"errors"
	"net"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/local"
	"github.com/chronik-go/chronik/actors/local/pull"
)

// Await asks the node to send one Ready to ReplyTo, as soon as the node serves clients or has failed to
// start. A node that has just failed replies with kit.ErrStopped. After its supervisor has restarted it, it
// handles the next Await as usual. A node of Props that repeats its start replies with the result of the next
// attempt, which it makes within 100 ms.
type Await struct {
	ReplyTo kit.Address
}

// Refuse replies with a Ready that carries err. Await has no effect, so it can always be sent again.
func (m Await) Refuse(err error) {
	if errors.Is(err, kit.ErrOutcomeUnknown) {
		err = errNotServing
	}
	m.ReplyTo.Tell(Ready{Err: err})
}

// AnswerTo returns a copy of m whose Who is a, unless Who is set already. It implements kit.Asking.
func (m Await) AnswerTo(a kit.Address) any {
	if m.ReplyTo.IsZero() {
		m.ReplyTo = a
	}
	return m
}

// Ready is the reply to Await. Subscribers also receive it when the node begins to serve clients.
type Ready struct {
	// Kafka is the bound address of the first Kafka listener, or nil if there is none.
	Kafka net.Addr
	// Admin is the bound address of the HTTP listener, or nil if that listener is off.
	Admin net.Addr
	// RegistryURL is the URL at which the schema registry is bound, or "" if the registry is off.
	RegistryURL string
	// Err is nil if the node serves clients. Otherwise it is the reason, and the addresses are nil.
	Err error
}

// Stop requests a controlled shutdown: the node transfers its leaderships, finishes the requests in
// progress, writes checkpoints and stops. It then sends Stopped to ReplyTo.
type Stop struct {
	// Within is the time budget from which the steps of the shutdown get their deadlines. Steps that remain
	// after 1.5 times Within are skipped. Zero means limits.drain_time. A negative value stops the node at
	// once.
	Within  time.Duration
	ReplyTo kit.Address
}

// Refuse replies with a Stopped that carries err. It is called if the request cannot be delivered.
func (m Stop) Refuse(err error) { m.ReplyTo.Tell(Stopped{Err: err}) }

// AnswerTo returns a copy of m whose Who is a, unless Who is set already. It implements kit.Asking.
func (m Stop) AnswerTo(a kit.Address) any {
	if m.ReplyTo.IsZero() {
		m.ReplyTo = a
	}
	return m
}

// Stopped is the reply to Stop, sent after all of the node's children have stopped. Subscribers receive it
// too, whatever has ended the node.
type Stopped struct {
	// Err is the fatal error that the node had hit earlier, if any. A shutdown that runs out of time is not
	// an error: no acknowledged record is lost, and the next start replays the WAL. Err also says if
	// records of Send were not acknowledged, or if a Group or Workers could not finish.
	Err error
}

// Subscribe has the node send its events to Who, until Unsubscribe or until that actor stops. The events are
// Ready when the node serves, Failed after a fatal error, and Stopped at the end. A late subscriber gets
// Ready or Failed at once. If Leaders is set, Who also receives LeaderChanged: first for each partition that
// has a leader, and then at every change.
type Subscribe struct {
	Who     kit.Address
	Leaders bool
}

// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It implements kit.Asking.
func (m Subscribe) AnswerTo(a kit.Address) any {
	if m.Who.IsZero() {
		m.Who = a
	}
	return m
}

// Unsubscribe cancels the subscription of Who to the node's events. It has no reply.
type Unsubscribe struct{ Who kit.Address }

// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It implements kit.Asking.
func (m Unsubscribe) AnswerTo(a kit.Address) any {
	if m.Who.IsZero() {
		m.Who = a
	}
	return m
}

// Failed tells subscribers that the node has hit the fatal error Err and no longer serves clients. Stopped
// follows when the node has stopped. A node of Props also sends it for each failed attempt to start, and then
// Ready follows when an attempt succeeds.
type Failed struct{ Err error }

// LeaderChanged tells subscribers the current leader and leader epoch of a partition.
type LeaderChanged struct {
	Topic     string
	Partition int32
	// Leader is the node id of the leader, or -1 if the partition has none.
	Leader int32
	// Epoch is the leader epoch. It never decreases.
	Epoch int32
	// Here reports whether this node is the leader and is ready for Produce, Fetch and Watch.
	Here bool
}

// These messages produce and consume records in-process.

// Produce appends records to a partition that this node leads.
//
// This type is defined as local.Produce:
//
//	// Produce appends records to a partition as one batch, with acks=all. The node that receives
//	// it must be the partition's leader. It sends one Produced to ReplyTo.
//	type Produce struct {
//		Topic string
//		Partition int32
//		// Records must not be empty. Their Offset is ignored, and a zero Timestamp means the current
//		// time.
//		Records []Record
//		// Timeout bounds the wait for the acknowledgement. Its default and its maximum are
//		// limits.produce_time.
//		Timeout time.Duration
//		// Producer makes the request idempotent or transactional. If it is nil, a retry can write
//		// duplicates.
//		Producer *Producer
//		ReplyTo kit.Address
//		// Token is chosen by the caller and is returned in the reply.
//		Token uint64
//	}
//
//	// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It
//	// implements kit.Asking.
//	func (Produce) AnswerTo(a kit.Address) any
//
//	// Refuse replies with a Produced that carries err. It is called if the request is rejected or
//	// cannot be delivered.
//	func (Produce) Refuse(err error)
type Produce = local.Produce

// Produced is the reply to Produce.
//
// This type is defined as local.Produced:
//
//	// Produced is the reply to Produce, with the same Token. If Err is nil, the records are
//	// durable on a quorum and have consecutive offsets from BaseOffset. Otherwise Err is a
//	// *protocol.Error with a Kafka error code, or passes kit.IsGone. After RequestTimedOut,
//	// NotLeaderOrFollower and kit.ErrOutcomeUnknown, the records may still have been written.
//	type Produced struct {
//		Token uint64
//		BaseOffset int64
//		Err error
//	}
type Produced = local.Produced

// Producer makes a Produce idempotent or transactional.
//
// This type is defined as local.Producer:
//
//	// Producer identifies an idempotent or transactional producer (KIP-98). Get ID and Epoch by
//	// sending a Request with InitProducerId. Sequence is the sequence number of the batch's first
//	// record, counted from 0 in each partition. A batch that is retried with the same Sequence is
//	// written only once.
//	type Producer struct {
//		ID int64
//		Epoch int16
//		Sequence int32
//		// TransactionalID is the producer's transactional.id, or empty if the producer is only
//		// idempotent.
//		TransactionalID string
//	}
type Producer = local.Producer

// Request carries any Kafka request other than Produce and Fetch.
//
// This type is defined as local.Request:
//
//	// Request sends the node any Kafka request except Produce and Fetch, which have their own
//	// messages. Choose the API version with Body.SetVersion; the default is 0. The node sends one
//	// Responded with the same Token to ReplyTo.
//	type Request struct {
//		Body kmsg.Request
//		ReplyTo kit.Address
//		Token uint64
//	}
//
//	// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It
//	// implements kit.Asking.
//	func (Request) AnswerTo(a kit.Address) any
//
//	// Refuse replies with a Responded that carries err. It is called if the request is rejected or
//	// cannot be delivered.
//	func (Request) Refuse(err error)
type Request = local.Request

// Responded is the reply to Request.
//
// This type is defined as local.Responded:
//
//	// Responded is the reply to Request, with the same Token.
//	type Responded struct {
//		Token uint64
//		// Body is the Kafka response, or nil if Err is set. The caller must check the error codes in
//		// it.
//		Body kmsg.Response
//		// Err is set if the request got no response. It is a *protocol.Error or a
//		// *protocol.UnsupportedVersionError, or passes kit.IsGone.
//		Err error
//	}
type Responded = local.Responded

// Unwatch cancels a Watch.
//
// This type is defined as local.Unwatch:
//
//	// Unwatch cancels a Watch. It has no reply. An Arrived that was already sent is still
//	// delivered.
//	type Unwatch struct {
//		// ReplyTo must equal Watch.ReplyTo.
//		ReplyTo kit.Address
//		// Token must equal Watch.Token.
//		Token uint64
//	}
//
//	// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It
//	// implements kit.Asking.
//	func (Unwatch) AnswerTo(a kit.Address) any
type Unwatch = local.Unwatch

// Fetch reads records from a partition that this node leads.
//
// This type is defined as pull.Fetch:
//
//	// Fetch reads the records of a partition from Offset on. The node that receives it must be the
//	// partition's leader. It sends one Fetched to ReplyTo.
//	type Fetch struct {
//		Topic string
//		Partition int32
//		Offset int64
//		// MaxBytes limits the size of the batches that are read. The first batch is returned even if
//		// it is larger. The default is 1 MiB.
//		MaxBytes int32
//		// MinBytes is how much data the fetch waits for, like fetch.min.bytes. With 0 it returns at
//		// once.
//		MinBytes int32
//		// Wait bounds the wait for MinBytes, like fetch.max.wait.ms.
//		Wait time.Duration
//		// Committed selects the isolation level read_committed, which hides open and aborted
//		// transactions.
//		Committed bool
//		ReplyTo kit.Address
//		// Token is chosen by the caller and is returned in the reply.
//		Token uint64
//	}
//
//	// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It
//	// implements kit.Asking.
//	func (Fetch) AnswerTo(a kit.Address) any
//
//	// Refuse replies with a Fetched that carries err. It is called if the request cannot be
//	// delivered.
//	func (Fetch) Refuse(err error)
type Fetch = pull.Fetch

// Fetched is the reply to Fetch.
//
// This type is defined as pull.Fetched:
//
//	// Fetched is the reply to Fetch, with the same Token. It has the records, and the partition's
//	// high watermark and log start offset. After a failure, Err is a *protocol.Error with a Kafka
//	// error code, or wraps kit.ErrStopped.
//	type Fetched struct {
//		Token uint64
//		Records []Record
//		// Next is the offset at which the next Fetch should start.
//		Next int64
//		HighWatermark int64
//		LogStart int64
//		Err error
//	}
type Fetched = pull.Fetched

// Watch streams the records of a partition that this node leads.
//
// This type is defined as pull.Watch:
//
//	// Watch streams the records of a partition to ReplyTo, from Offset on. The node that receives
//	// it must be the partition's leader. The records come in Arrived messages. After each Arrived
//	// the caller must send Next within five minutes, or the watch ends with an error. A second
//	// Watch with the same ReplyTo and Token replaces the first. Committed selects the isolation
//	// level read_committed.
//	type Watch struct {
//		Topic string
//		Partition int32
//		Offset int64
//		// MaxBytes limits each Arrived, as Fetch.MaxBytes does. The default is 1 MiB.
//		MaxBytes int32
//		Committed bool
//		ReplyTo kit.Address
//		Token uint64
//	}
//
//	// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It
//	// implements kit.Asking.
//	func (Watch) AnswerTo(a kit.Address) any
//
//	// Refuse replies with an Arrived that carries err. It is called if the request cannot be
//	// delivered.
//	func (Watch) Refuse(err error)
type Watch = pull.Watch

// Arrived delivers the next records of a Watch.
//
// This type is defined as pull.Arrived:
//
//	// Arrived delivers the next records of a Watch. If its Err is set, the watch has ended.
//	type Arrived struct {
//		Fetched
//	}
type Arrived = pull.Arrived

// Next asks a Watch for the next Arrived.
//
// This type is defined as pull.Next:
//
//	// Next tells a Watch that the caller has processed the last Arrived and is ready for another.
//	type Next struct {
//		// ReplyTo must equal Watch.ReplyTo.
//		ReplyTo kit.Address
//		// Token must equal Watch.Token.
//		Token uint64
//	}
//
//	// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It
//	// implements kit.Asking.
//	func (Next) AnswerTo(a kit.Address) any
type Next = pull.Next

// Record is a Kafka record.
//
// This type is defined as pull.Record:
//
//	// Record is a Kafka record. A fetched Record is a copy, which the receiver may keep and
//	// modify.
//	type Record struct {
//		Offset int64
//		Timestamp time.Time
//		// Key is the record's key. A nil slice is Kafka's null.
//		Key []byte
//		// Value is the record's value. A nil slice is Kafka's null, which is a tombstone in a
//		// compacted topic.
//		Value []byte
//		Headers []Header
//	}
type Record = pull.Record

// Header is a Kafka record header.
//
// This type is defined as pull.Header:
//
//	type Header struct {
//		Key string
//		Value []byte
//	}
type Header = pull.Header

// electionOver ends the wait for partition leaders at startup.
type electionOver struct{}

// checkReadiness makes startup check again whether the node can serve clients.
type checkReadiness struct{}

// lingered ends the time for which a failed node delays the report to its owner.
type lingered struct{}

// shutdownExpired is the overall deadline of a controlled shutdown.
type shutdownExpired struct{}

// rebuild ends the backoff before a failed child is spawned again.
type rebuild struct{ name string }
