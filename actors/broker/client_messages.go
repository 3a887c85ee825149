package broker

import (
	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/consumer"
	"github.com/chronik-go/chronik/actors/kafkaclient/producer"
)

// These types belong to the client actors, which work at any node and with a remote cluster. The packages
// below actors/kafkaclient document their fields.
type (
	// Send writes a record to a topic. The actors of Props and Remote accept it, even before they are ready.
	Send = producer.Send
	// Sent is the reply to Send.
	Sent = producer.Sent
	// ProducerOptions configures the producer that serves Send.
	ProducerOptions = producer.Options
	// Batch delivers records to a child of Group, which responds with the result of its method Done.
	Batch = consumer.Batch
	// Done is the response to a Batch.
	Done = consumer.Done
	// Partition names a partition of a topic.
	Partition = kafkaclient.Partition
	// StartOffset is where a new group begins: Earliest or Latest.
	StartOffset = kafkaclient.StartOffset
)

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
