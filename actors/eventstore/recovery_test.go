package eventstore

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/chronik-go/chronik/chroniktest"
)

// concurrently runs work for 0 to count-1, each on its own goroutine.
func concurrently(t testing.TB, count int, work func(int)) {
	var group sync.WaitGroup
	for i := range count {
		group.Go(func() {
			if err := try(func() { work(i) }); err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
}

func TestRecoveryReadsLittleOfTheTopic(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		var counted traffic
		process := func() *Store {
			return open(t, b, Options{Partitions: 1}, kgo.WithHooks(&counted), kgo.ProducerBatchCompression(kgo.NoCompression()))
		}
		s, idleProcess := process(), process()
		idle := recoverJournal(idleProcess, "idle").add("a").snapshot().add("b")
		events := slices.Repeat([]string{strings.Repeat("e", 1000)}, 20)
		for round := range 50 {
			concurrently(t, 20, func(i int) { recoverJournal(s, fmt.Sprint(round, "-", i)).add(events...) })
		}
		time.Sleep(2 * maxIndexAge)
		total := counted.written.Load()
		measure := func(what string, limit int64, work func()) {
			counted.read.Store(0)
			work()
			t.Logf("%s: %d of %d bytes", what, counted.read.Load(), total)
			if counted.read.Load() > limit {
				t.Errorf("%s read more than %d bytes", what, limit)
			}
		}
		measure("a new actor", 1000, func() { wantHistory(t, s, "new") })
		measure("an idle actor", 4000, func() { wantHistory(t, s, "idle", "a", "b") })
		measure("a busy actor", total/30, func() { wantHistory(t, s, "25-7", events...) })
		measure("a new actor after a restart", total/20, func() { wantHistory(t, process(), "new") })
		measure("an idle actor after a restart", total/20, func() { wantHistory(t, process(), "idle", "a", "b") })
		measure("a write of an idle process", total/20, func() { idle.add("c") })
	})
}

// latency delays each request, so that the other actors reach the producer before virtual time moves.
type latency struct{}

func (latency) OnBrokerWrite(kgo.BrokerMetadata, int16, int, time.Duration, time.Duration, error) {
	time.Sleep(time.Millisecond)
}

func TestConcurrentActorsShareBatches(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		var counted traffic
		s := open(t, b, Options{Partitions: 1}, kgo.WithHooks(&counted, latency{}))
		concurrently(t, 100, func(i int) { recoverJournal(s, fmt.Sprint(i)).add("a", "b", "c") })
		if records, batches := counted.records.Load(), counted.batches.Load(); records < 300 || records < 5*batches {
			t.Errorf("%d records took %d batches", records, batches)
		}
	})
}

func TestReplayOfMoreThanFitsIntoMemory(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{})
		long, large := recoverJournal(s, "long"), recoverJournal(s, "large")
		for i := range 1101 {
			long.add(fmt.Sprintf("%0600d", i))
		}
		for i := range 10 {
			large.add(strings.Repeat(fmt.Sprint(i), replayBytes/3*i+1))
		}
		wantHistory(t, s, "long", long.events...)
		wantHistory(t, s, "large", large.events...)
		var got []string
		long.GetEvents("long", 1000, 1003, func(e any) { got = append(got, e.(*wrapperspb.StringValue).Value) })
		if !slices.Equal(got, long.events[1000:1003]) {
			t.Errorf("got %q for the range from 1000 to 1003", got)
		}
	})
}

func TestRecoveryFromAnUnfinishedCheckpointAfterCompaction(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{Partitions: 1})
		p := s.partitions[0]
		_, err := kadm.NewClient(b.Client(t)).AlterTopicConfigs(t.Context(), []kadm.AlterConfig{
			{Name: "segment.ms", Value: new("60000")}, {Name: "min.cleanable.dirty.ratio", Value: new("0.01")},
		}, p.snapshots.name, p.checkpoints.name)
		check(t, err)
		name := func(i int) string { return fmt.Sprintf("%4000d", i) }
		for round, shards := range []int{4, 2, 1} {
			concurrently(t, 80, func(i int) { recoverJournal(s, name(i)).add(fmt.Sprint(round)).snapshot() })
			for _, shard := range p.index.shards(s.id, p.next)[:shards] {
				_, err := p.checkpoints.append(shard.key, shard.value())
				check(t, err)
			}
			p.sinceCheckpoint = 0
			time.Sleep(2 * time.Minute)
		}
		for _, log := range []*partitionLog{p.snapshots, p.checkpoints} {
			_, err := log.topic.log(0).read(0) // A new log has nothing in the cache.
			wantText(t, err, "has no record at offset 0")
		}
		s = open(t, b, Options{})
		check(t, s.partitions[0].loadCheckpoint())
		if next := s.partitions[0].next; next == 0 || next >= p.next {
			t.Errorf("the checkpoint reaches offset %d of %d, want that of its oldest shard", next, p.next)
		}
		for i := range 80 {
			wantHistory(t, s, name(i), "0", "1", "2")
		}
	})
}

func BenchmarkPersistEvent(b *testing.B) {
	for _, actors := range []int{1, 256} {
		b.Run(fmt.Sprint("actors=", actors), func(b *testing.B) {
			s := open(b, chroniktest.Start(b), Options{})
			event := wrapperspb.Bytes(make([]byte, 100))
			b.ReportAllocs()
			b.ResetTimer()
			concurrently(b, actors, func(i int) {
				state, name := s.GetState(), fmt.Sprint(i)
				for index := range (b.N + i) / actors {
					state.PersistEvent(name, index, event)
				}
			})
		})
	}
}

func BenchmarkRecover100Events(b *testing.B) {
	s := open(b, chroniktest.Start(b), Options{})
	recoverJournal(s, "x").snapshot().add(slices.Repeat([]string{strings.Repeat("e", 100)}, 100)...)
	b.ReportAllocs()
	for b.Loop() {
		recoverJournal(s, "x")
	}
}
