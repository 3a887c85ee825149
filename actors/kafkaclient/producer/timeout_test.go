package producer

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// heldBroker leads two partitions, and responds to Produce requests only when the test says so.
type heldBroker struct {
	calls []kafkaclient.Call
	done  []func(kmsg.Response, error)
}

func (b *heldBroker) Send(call kafkaclient.Call, done func(kmsg.Response, error)) {
	switch r := call.Request.ResponseKind().(type) {
	case *kmsg.ProduceResponse:
		b.calls, b.done = append(b.calls, call), append(b.done, done)
	case *kmsg.MetadataResponse:
		r.Brokers = []kmsg.MetadataResponseBroker{{Host: "broker"}}
		r.Topics = []kmsg.MetadataResponseTopic{
			{Topic: new("orders"), Partitions: []kmsg.MetadataResponseTopicPartition{{}, {Partition: 1}}},
		}
		done(r, nil)
	default:
		done(r, nil)
	}
}

// respond answers the oldest request, and returns it with its first batch.
func (b *heldBroker) respond(code protocol.Code) (kafkaclient.Call, batch.Batch) {
	call, done := b.calls[0], b.done[0]
	b.calls, b.done = b.calls[1:], b.done[1:]
	p := call.Request.(*kmsg.ProduceRequest).Topics[0].Partitions[0]
	first := batch.Batch(slices.Clone(p.Records))
	done(&kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{{
		Topic: "orders", Partitions: []kmsg.ProduceResponseTopicPartition{{Partition: p.Partition, ErrorCode: int16(code)}},
	}}}, nil)
	return call, first
}

// startHeld returns a function that sends a record and lets time pass, and the errors so far by token.
func startHeld(t *testing.T, b *heldBroker) (send func(token uint64, partition int32), pass func(time.Duration),
	replies map[uint64][]error,
) {
	s, replies := kittest.NewSeeded(t, 1), make(map[uint64][]error)
	producer := s.System.Spawn("producer", Spec(b, Options{Timeout: 10 * time.Second}, new(zerolog.Nop())))
	replyTo := kit.AddressFor("sender", func(m any) {
		replies[m.(Sent).Token] = append(replies[m.(Sent).Token], m.(Sent).Err)
	})
	return func(token uint64, partition int32) {
		producer.Tell(Send{Topic: "orders", Partition: &partition, ReplyTo: replyTo, Token: token})
		s.Advance(100 * time.Millisecond)
	}, func(d time.Duration) { s.Advance(d) }, replies
}

func TestYoungerBatchKeepsItsSequenceWhenAnOlderOneTimesOut(t *testing.T) {
	var b heldBroker
	send, pass, replies := startHeld(t, &b)
	send(0, 0)
	b.respond(protocol.None)
	send(1, 0)
	pass(8 * time.Second)
	send(2, 0)
	pass(3 * time.Second)
	b.respond(protocol.RequestTimedOut)
	_, before := b.respond(protocol.RequestTimedOut)
	pass(time.Second)
	b.respond(protocol.None)
	pass(time.Second)
	_, after := b.respond(protocol.None)
	pass(time.Second)
	if before.BaseSequence() != after.BaseSequence() || before.ProducerEpoch() != after.ProducerEpoch() {
		t.Error("a batch that may have been written was sent again with other numbers")
	}
	if len(replies[1]) != 1 || !errors.Is(replies[1][0], ErrTimeout) || !slices.Equal(replies[2], []error{nil}) {
		t.Errorf("got %v, want a timeout for record 1 and success for record 2", replies)
	}
}

func TestStalledPartitionLeavesTheConnectionOfTheOthers(t *testing.T) {
	var b heldBroker
	send, pass, _ := startHeld(t, &b)
	send(0, 0)
	b.respond(protocol.RequestTimedOut)
	pass(time.Second)
	send(1, 1)
	stalled, _ := b.respond(protocol.None)
	if healthy, _ := b.respond(protocol.None); healthy.Lane == stalled.Lane {
		t.Errorf("both partitions use the lane %q", healthy.Lane)
	}
}

func TestExpiredBatchGetsNoSecondReplyFromANewTopic(t *testing.T) {
	failures := 0
	w := newWriter(nil, "", Options{}, func(string, caller, error) { failures++ })
	orders, _ := w.topic("orders")
	orders.Leaders = make([]kafkaclient.Leader, 1)
	if err := w.enqueue(orders, &Send{Topic: "orders"}, time.Now(), false); err != nil {
		t.Fatal(err)
	}
	// A successful probe leaves the expired batches behind it in this state, until the end of the turn.
	orders.queue(0).batches[0].expired = true
	orders.ID[0]++
	if w.adoptTopicID(orders); failures > 0 || len(orders.waiting) > 0 || w.buffered != 0 {
		t.Errorf("got %d failures, %d waiting records and %d bytes, want none",
			failures, len(orders.waiting), w.buffered)
	}
}
