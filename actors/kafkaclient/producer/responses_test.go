package producer

import (
	"errors"
	"io"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/protocol"
)

// scriptedBroker leads one partition. Its first Produce requests have the given results, and the others
// succeed. A protocol.Code is sent in the response, and an error comes from the transport.
type scriptedBroker struct{ results []any }

func (b *scriptedBroker) Send(call kafkaclient.Call, done func(kmsg.Response, error)) {
	response := call.Request.ResponseKind()
	switch r := response.(type) {
	case *kmsg.MetadataResponse:
		r.Brokers = []kmsg.MetadataResponseBroker{{Host: "broker"}}
		r.Topics = []kmsg.MetadataResponseTopic{
			{Topic: new("orders"), Partitions: make([]kmsg.MetadataResponseTopicPartition, 1)},
		}
	case *kmsg.ProduceResponse:
		var result any = protocol.None
		if len(b.results) > 0 {
			result, b.results = b.results[0], b.results[1:]
		}
		code, responds := result.(protocol.Code)
		if !responds {
			done(nil, result.(error))
			return
		}
		r.Topics = []kmsg.ProduceResponseTopic{
			{Topic: "orders", Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: int16(code)}}},
		}
	}
	done(response, nil)
}

func TestBatchThatMayBeStoredIsNeitherRepeatedNorReportedAsRefused(t *testing.T) {
	for name, test := range map[string]struct {
		records int
		results []any
		want    error
	}{
		"too large at once": {2, []any{protocol.MessageTooLarge}, nil},
		"stored before the limit was lowered": {
			2, []any{io.EOF, protocol.MessageTooLarge, protocol.OutOfOrderSequenceNumber}, ErrTimeout,
		},
		"lost before it was refused": {2, []any{io.EOF, protocol.MessageTooLarge}, nil},
		"probe is lost, then refused": {
			2, []any{io.EOF, protocol.MessageTooLarge, io.EOF, protocol.MessageTooLarge}, ErrTimeout,
		},
		"too old at a retry": {1, []any{io.EOF, protocol.InvalidTimestamp}, ErrTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			s := kittest.NewSeeded(t, 1)
			producer := s.System.Spawn("producer", Spec(&scriptedBroker{test.results}, Options{}, new(zerolog.Nop())))
			var replies []Sent
			replyTo := kit.AddressFor("sender", func(m any) { replies = append(replies, m.(Sent)) })
			for range test.records {
				producer.Tell(Send{Topic: "orders", ReplyTo: replyTo})
			}
			s.Advance(time.Second)
			if len(replies) != test.records {
				t.Fatalf("got %d replies, want %d", len(replies), test.records)
			}
			for _, sent := range replies {
				if !errors.Is(sent.Err, test.want) {
					t.Errorf("got %v, want %v", sent.Err, test.want)
				}
			}
		})
	}
}
