package handover

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/protocol"
)

// closed stands for a connection that ends in place of a response.
const closed protocol.Code = -100

// cluster has three nodes. Node 1 coordinates all transactions, and node 2 all groups.
type cluster struct {
	*chroniktest.Broker
	t *testing.T
}

func start(t *testing.T) cluster {
	b := cluster{chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Topics(1, "orders"),
		chroniktest.Configure(func(c *config.Config) {
			c.Groups.OffsetsPartitions, c.Transactions.StatePartitions = 1, 1
		})), t}
	for kind := range int8(2) {
		b.dial(1).ask(&kmsg.FindCoordinatorRequest{Version: 1, CoordinatorKey: "any", CoordinatorType: kind})
	}
	time.Sleep(time.Second)
	b.move(image.TransactionsTopic, 1)
	b.move(image.OffsetsTopic, 2)
	return b
}

func (b cluster) move(topic string, node int32) {
	b.MoveLeader(topic, 0, node)
	time.Sleep(time.Second)
}

// client is one connection.
type client struct {
	net.Conn
	t *testing.T
}

func (b cluster) dial(node int32) client { return b.dialAs(node, "apache-kafka-java") }

// dialAs connects with a software name. Without one, it sends version 0 of ApiVersions.
func (b cluster) dialAs(node int32, software string) client {
	conn, err := b.Dial(b.t.Context(), "tcp", fmt.Sprintf("node-%d:9092", node))
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(func() { _ = conn.Close() })
	c, hello := client{conn, b.t}, &kmsg.ApiVersionsRequest{ClientSoftwareName: software, ClientSoftwareVersion: "1"}
	if software != "" {
		hello.Version = 3
	}
	c.ask(hello)
	return c
}

// ask returns nil if the connection ends.
func (c client) ask(r kmsg.Request) kmsg.Response {
	var header struct{ Size, CorrelationID int32 }
	_, err := c.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("app")).AppendRequest(nil, r, 1))
	if err != nil || binary.Read(c, binary.BigEndian, &header) != nil {
		return nil
	}
	body := make([]byte, header.Size-4)
	if _, err := io.ReadFull(c, body); err != nil {
		c.t.Fatal(err)
	}
	if r.IsFlexible() && r.Key() != kmsg.ApiVersions.Int16() {
		body = body[1:]
	}
	response := r.ResponseKind()
	if err := response.ReadFrom(body); err != nil {
		c.t.Fatal(err)
	}
	return response
}

// expect sends requests, each of which must have the outcome want.
func (c client) expect(want protocol.Code, requests ...kmsg.Request) {
	c.t.Helper()
	for _, request := range requests {
		got := int16(closed)
		switch r := c.ask(request).(type) {
		case *kmsg.EndTxnResponse:
			got = r.ErrorCode
		case *kmsg.AddOffsetsToTxnResponse:
			got = r.ErrorCode
		case *kmsg.AddPartitionsToTxnResponse:
			got = r.Topics[0].Partitions[0].ErrorCode
		case *kmsg.TxnOffsetCommitResponse:
			got = r.Topics[0].Partitions[0].ErrorCode
		case *kmsg.OffsetFetchResponse:
			got = r.ErrorCode
		case *kmsg.ApiVersionsResponse:
			got = r.ErrorCode
		}
		if protocol.Code(got) != want {
			c.t.Fatalf("%T %+v: got code %d, want %d", request, request, got, want)
		}
	}
}

// producer has the requests of a producer without transaction version 2.
type producer struct{ addPartitions, addOffsets, offsets, commit, abort kmsg.Request }

func (b cluster) producer(name string) producer {
	init := kmsg.NewPtrInitProducerIDRequest()
	init.TransactionalID, init.TransactionTimeoutMillis = &name, 600_000
	r := b.dial(1).ask(init).(*kmsg.InitProducerIDResponse)
	if r.ErrorCode != 0 {
		b.t.Fatalf("got %+v", r)
	}
	id, epoch := r.ProducerID, r.ProducerEpoch
	return producer{
		&kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: name, ProducerID: id, ProducerEpoch: epoch,
			Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "orders", Partitions: []int32{0}}}},
		&kmsg.AddOffsetsToTxnRequest{Version: 3, TransactionalID: name, ProducerID: id, ProducerEpoch: epoch, Group: "g"},
		&kmsg.TxnOffsetCommitRequest{Version: 3, TransactionalID: name, ProducerID: id, ProducerEpoch: epoch, Group: "g",
			Generation: -1, Topics: []kmsg.TxnOffsetCommitRequestTopic{{
				Topic: "orders", Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: 7}},
			}}},
		&kmsg.EndTxnRequest{Version: 3, TransactionalID: name, ProducerID: id, ProducerEpoch: epoch, Commit: true},
		&kmsg.EndTxnRequest{Version: 3, TransactionalID: name, ProducerID: id, ProducerEpoch: epoch},
	}
}
