package broker

import (
	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/consumer"
	"github.com/chronik-go/chronik/actors/kafkaclient/producer"
)

// These types belong to the client actors, which work at any node and with a remote cluster.

// Send writes a record to a topic. The actors of Props and Remote accept it, even before they are ready.
//
// This type is defined as producer.Send:
//
//	// Send writes one record to a topic, whichever node leads its partition. It is answered by one
//	// Sent. The records of one sender keep their order within a partition. The sender must not
//	// change Key, Value or Headers before it has the reply.
//	type Send struct {
//		Topic string
//		// Key selects the partition, by the same hash as Kafka's Java client. Records with a nil key
//		// are spread over the partitions.
//		Key []byte
//		Value []byte
//		Headers []Header
//		// Timestamp defaults to the current time.
//		Timestamp time.Time
//		// Partition, if not nil, overrides the choice by key.
//		Partition *int32
//		// ReplyTo defaults to the actor that sent the request. Without either, a failure is logged.
//		ReplyTo kit.Address
//		// Token is chosen by the caller and is returned in the reply.
//		Token uint64
//	}
//
//	// AnswerTo returns a copy of m whose ReplyTo is a, unless ReplyTo is set already. It
//	// implements kit.Asking.
//	func (Send) AnswerTo(a kit.Address) any
//
//	// Refuse replies with a Sent that carries err. It is called if the request cannot be
//	// delivered.
//	func (Send) Refuse(err error)
type Send = producer.Send

// Sent is the reply to Send.
//
// This type is defined as producer.Sent:
//
//	// Sent is the reply to Send. If Err is nil, the record is stored once, at Offset of Partition.
//	// Otherwise both are -1. If Err wraps ErrTimeout or kit.ErrOutcomeUnknown, the record may have
//	// been stored all the same.
//	type Sent struct {
//		Token uint64
//		Partition int32
//		Offset int64
//		Err error
//	}
//
//	// IsReply implements kit.Reply.
//	func (Sent) IsReply()
type Sent = producer.Sent

// ProducerOptions configures the producer that serves Send.
//
// This type is defined as producer.Options:
//
//	// Options configures a producer. The zero value has the defaults.
//	type ProducerOptions struct {
//		// BufferBytes bounds the unacknowledged records. The default is 64 MiB. A partition gets at
//		// most half of what the others leave free, so that an offline partition does not stop the
//		// others.
//		BufferBytes int
//		// Timeout is how long a record is retried, like delivery.timeout.ms. The default is 2 minutes.
//		Timeout time.Duration
//		// Compression is "none" (the default), "gzip", "snappy", "lz4" or "zstd".
//		Compression string
//	}
//
//	// Validate returns an error that names the first invalid option.
//	func (ProducerOptions) Validate() error
type ProducerOptions = producer.Options

// Batch delivers records to a child of Group, which responds with the result of its method Done.
//
// This type is defined as consumer.Batch:
//
//	// Batch delivers the next records of a partition, in order. It has at least one record. The
//	// child gets the next Batch after it has responded with the result of one of the methods, now
//	// or in a later turn.
//	//
//	// The child may keep the records. It must not change those that its response leaves
//	// unfinished.
//	type Batch struct {
//		Partition Partition
//		Records []Record
//		// Attempt is 1 plus the number of failed deliveries of the first record. Each member counts
//		// for itself.
//		Attempt int
//		// Has unexported fields.
//	}
//
//	// Done returns the response that commits the batch and asks for the next. The output records
//	// are written in the same transaction as that commit, which needs the option ExactlyOnce. They
//	// get no Sent.
//	func (Batch) Done(output ...Send) Done
//
//	// DoneBefore is like Done for the records whose offsets are below offset. The next Batch
//	// begins with the others. If no record is below offset, it has the effect of Retry, and must
//	// not have output.
//	func (Batch) DoneBefore(offset int64, output ...Send) Done
//
//	// Retry returns the response that finishes no record, and counts as a failed attempt. The same
//	// child gets the records again after a backoff, which grows from 20 ms to 10 s.
//	func (Batch) Retry() Done
//
//	// RetryAfter is like Retry with a delay in place of the backoff. The delay is at least 1 ms.
//	func (Batch) RetryAfter(delay time.Duration) Done
//
//	// Reject is like DoneBefore, and also sends the record at offset to the dead-letter topic,
//	// with cause in a header. If the group has no such topic, the record is not skipped, and its
//	// attempt has failed.
//	func (Batch) Reject(offset int64, cause error, output ...Send) Done
type Batch = consumer.Batch

// Done is the response to a Batch.
//
// This type is defined as consumer.Done:
//
//	// Done is the response to a Batch. Only the methods of Batch make a valid one.
//	type Done struct {
//		Output []Send
//		// Has unexported fields.
//	}
type Done = consumer.Done

// Partition names a partition of a topic.
//
// This type is defined as kafkaclient.Partition:
//
//	type Partition struct {
//		Topic string
//		Index int32
//	}
//
//	// String returns the usual name of the partition, such as "orders-3".
//	func (Partition) String() string
type Partition = kafkaclient.Partition

// StartOffset is where a new group begins: Earliest or Latest.
//
// This type is defined as kafkaclient.StartOffset:
//
//	// StartOffset is where a group begins in a partition for which it has committed nothing.
//	type StartOffset int8
type StartOffset = kafkaclient.StartOffset

const (
	// Earliest begins with the oldest record. It is the default.
	Earliest = kafkaclient.Earliest
	// Latest skips the records that exist already.
	Latest = kafkaclient.Latest
)

var (
	// ErrBufferFull refuses a Send while too many records are unacknowledged. The sender should wait for its
	// outstanding replies, and then send the record again.
	ErrBufferFull = producer.ErrBufferFull
	// ErrTimeout means that the producer has given up a record, which may have been stored.
	ErrTimeout = producer.ErrTimeout
)
