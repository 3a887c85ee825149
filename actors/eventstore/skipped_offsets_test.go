package eventstore

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	brokerpartition "github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// skip leaves a gap at the end of the events, as a restore does.
func skip(t *testing.T, b *chroniktest.Broker, s *Store, offsets protocol.Offset) {
	t.Helper()
	end, err := s.partitions[0].events.end()
	check(t, err)
	filler := batch.Filler(protocol.Offset(end), protocol.Offset(end)+offsets-1, 0)
	filler.SetPlace(protocol.Offset(end))
	request := kmsg.NewPtrProduceRequest()
	request.Acks, request.TimeoutMillis = -1, 10_000
	client := b.Client(t)
	described, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), client)
	check(t, err)
	for _, topic := range described.Topics {
		if *topic.Topic == "actor-events" {
			request.Topics = []kmsg.ProduceRequestTopic{{
				Topic: *topic.Topic, TopicID: topic.TopicID,
				Partitions: []kmsg.ProduceRequestTopicPartition{{Records: filler}},
			}}
		}
	}
	response, err := request.RequestWith(t.Context(), client.Broker(1))
	check(t, err)
	check(t, kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode))
}

func TestHistoriesGoOnAfterSkippedOffsets(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{Partitions: 1})
		running := recoverJournal(s, "x").add("a")
		skip(t, b, s, brokerpartition.SkippedOffsets)
		time.Sleep(2 * maxIndexAge) // The writer then reads up to the end first, which is that of the gap.
		running.add("b")
		skip(t, b, s, brokerpartition.SkippedOffsets)
		skip(t, b, s, brokerpartition.SkippedOffsets)
		recoverJournal(open(t, b, Options{}), "x").add("c")
		wantHistory(t, s, "x", "a", "b", "c")
	})
}

func TestAShorterGapIsALoss(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{Partitions: 1})
		recoverJournal(s, "x").add("a")
		skip(t, b, s, brokerpartition.SkippedOffsets-1)
		wantPanic(t, ErrGap, func() { recoverJournal(s, "x") })
	})
}

func TestAnIndexWithLostEventsDoesNotPassSkippedOffsets(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{Partitions: 1})
		recoverJournal(s, "x").add("a")
		s.partitions[0].next += 5 // It has read events that the restore has not brought back.
		skip(t, b, s, brokerpartition.SkippedOffsets+100)
		wantPanic(t, ErrGap, func() { recoverJournal(s, "x") })
	})
}
