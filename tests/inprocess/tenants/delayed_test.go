package tenants

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/internal/logreader"
)

// indebted makes a tenant with a rate of one record owe 50 seconds, and returns the consumer that did it.
func (s *scene) indebted(partitions int32) *kgo.Client {
	s.must(s.create("a-1", partitions), s.create("b", 1), s.produce(s.producer(), "a-1", 50, time.Minute))
	consumer := s.Client(s.t, kgo.ConsumeTopics("a-1", "b")) // With b, a response has no smaller limit.
	s.consume(consumer, 50)
	return consumer
}

// fetchDelayed asks for the first record of a topic, and waits for at most a second.
func (s *scene) fetchDelayed(topic string) logreader.Fetched {
	s.t.Helper()
	reader, err := logreader.NewLeaders(s.client).Find(s.within(time.Minute), topic, 0)
	s.must(err)
	options := logreader.Options{MaxBytes: logreader.OneBatch, MaxWait: time.Second}
	fetched, err := reader.Fetch(s.within(time.Minute), 0, options)
	if !errors.Is(err, logreader.ErrEmpty) {
		s.t.Fatalf("got %v, want no records", err)
	}
	return fetched
}

func TestAFetchWaitsForDelayedRecordsOfAnOlderSegment(t *testing.T) {
	inScene(t, 1, tenants.Tenant{ConsumeRate: recordBytes}, func(s *scene) {
		s.must(s.create("a-2", 1, "segment.bytes", "1048576"))
		s.must(s.produce(s.producer(), "a-2", 250, time.Minute))
		s.indebted(1)
		if waited := took(func() { s.fetchDelayed("a-2") }); waited < time.Second {
			s.t.Fatalf("the empty response came after %v, so a consumer would fetch without a pause", waited)
		}
	})
}

func TestRecordsOfIdlePartitionsAreDelayed(t *testing.T) {
	inScene(t, 1, tenants.Tenant{ConsumeRate: recordBytes}, func(s *scene) {
		consumer := s.indebted(12)
		time.Sleep(7 * time.Second)
		s.must(s.produce(s.producer(), "a-1", 1, time.Minute))
		if waited := took(func() { s.consume(consumer, 1) }); waited < 30*time.Second {
			s.t.Fatalf("got the record after %v, want it to wait for the tenant", waited)
		}
	})
}

func TestAResponseSaysThatRecordsAreDelayed(t *testing.T) {
	inScene(t, 1, tenants.Tenant{ConsumeRate: recordBytes}, func(s *scene) {
		s.indebted(1)
		if got := s.fetchDelayed("a-1").Throttle; got != time.Millisecond {
			s.t.Fatalf("got the throttle time %v, want the shortest", got)
		}
	})
}
