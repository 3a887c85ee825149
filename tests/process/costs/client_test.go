package costs

import (
	"encoding/binary"
	"io"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol/batch"
)

// connection sends exactly the requests that a test makes, and allocates little. A client library would add
// requests and allocations of its own to the counts.
type connection struct {
	node   *countedNode
	socket net.Conn
	buffer []byte
}

func (n *countedNode) connect() *connection {
	socket, err := n.Cluster.Dial(n.t.Context(), "tcp", n.Addr())
	must(n.t, err)
	n.t.Cleanup(func() { socket.Close() })
	must(n.t, socket.SetDeadline(time.Now().Add(10*time.Minute)))
	return &connection{node: n, socket: socket}
}

func (c *connection) send(request kmsg.Request) {
	c.buffer = new(kmsg.RequestFormatter).AppendRequest(c.buffer[:0], request, 1)
	_, err := c.socket.Write(c.buffer)
	must(c.node.t, err)
}

// receive reads the response to a request of a flexible version.
func (c *connection) receive(request kmsg.Request) kmsg.Response {
	const headerSize = 5
	response := request.ResponseKind()
	must(c.node.t, response.ReadFrom(c.read(int(binary.BigEndian.Uint32(c.read(4))))[headerSize:]))
	return response
}

func (c *connection) read(size int) []byte {
	c.buffer = slices.Grow(c.buffer[:0], size)[:size]
	_, err := io.ReadFull(c.socket, c.buffer)
	must(c.node.t, err)
	return c.buffer
}

func (c *connection) ask(request kmsg.Request) kmsg.Response {
	c.send(request)
	return c.receive(request)
}

// producer returns a function that writes an idempotent batch to the first partition, with acks=all.
func (n *countedNode) producer(valueSize int) (produce func()) {
	c := n.connect()
	initialise := kmsg.NewPtrInitProducerIDRequest()
	initialise.Version = 4
	initialised := c.ask(initialise).(*kmsg.InitProducerIDResponse)
	must(n.t, kerr.ErrorForCode(initialised.ErrorCode))
	identity := &batch.Producer{ID: initialised.ProducerID, Epoch: initialised.ProducerEpoch}
	record := batch.Record{Timestamp: time.Now().UnixMilli(), Value: make([]byte, valueSize)}
	partitions := make([]kmsg.ProduceRequestTopicPartition, 1)
	request := &kmsg.ProduceRequest{
		Version: 11, Acks: -1, TimeoutMillis: 60_000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: partitions}},
	}
	return func() {
		partitions[0].Records = batch.Build(batch.Options{Producer: identity}, record)
		identity.Sequence++
		must(n.t, kerr.ErrorForCode(c.ask(request).(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode))
	}
}

// reader has a fetch session with some partitions, of which only the first has records.
type reader struct {
	*connection
	request *kmsg.FetchRequest
}

func (n *countedNode) reader(partitions int32) reader {
	request := kmsg.NewPtrFetchRequest()
	request.Version, request.MaxWaitMillis, request.MinBytes, request.SessionEpoch = 16, 500, 1, 0
	request.Topics = []kmsg.FetchRequestTopic{{TopicID: n.topicID}}
	for number := range partitions {
		partition := kmsg.NewFetchRequestTopicPartition()
		partition.Partition, partition.PartitionMaxBytes = number, 1<<20
		request.Topics[0].Partitions = append(request.Topics[0].Partitions, partition)
	}
	return reader{n.connect(), request}
}

func (r reader) beginFetch() { r.send(r.request) }

// endFetch returns the number of batches in the response, and fails if there is none.
func (r reader) endFetch() (batches int) {
	response := r.receive(r.request).(*kmsg.FetchResponse)
	if response.SessionID == 0 || len(response.Topics) == 0 || len(response.Topics[0].Partitions[0].RecordBatches) == 0 {
		r.node.t.Fatalf("got %+v, want a session and records", response)
	}
	const lengthStart, lengthEnd = 8, 12
	for rest := response.Topics[0].Partitions[0].RecordBatches; len(rest) >= lengthEnd; batches++ {
		size := lengthEnd + int(binary.BigEndian.Uint32(rest[lengthStart:]))
		if size > len(rest) {
			break
		}
		rest = rest[size:]
	}
	r.request.SessionID = response.SessionID
	r.request.SessionEpoch++
	r.request.Topics[0].Partitions = r.request.Topics[0].Partitions[:1]
	r.request.Topics[0].Partitions[0].FetchOffset += int64(batches)
	return batches
}
