package tiered

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// While the bucket answers nothing, producers and readers of local records go on at their usual pace. That holds
// also for a reader that asks for old records of another topic in the same requests. The test runs in virtual time.
func TestSilentBucketDelaysNoLocalRecord(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const fresh, fetchWait, rounds = "fresh", 200 * time.Millisecond, 200
		var silent atomic.Bool
		var held atomic.Int32
		silence, endSilence := context.WithCancel(t.Context())
		defer endSilence()
		s := &story{disk: vfs.NewMem(), volume: vfs.NewMem(), onBucket: func() {
			if silent.Load() {
				held.Add(1)
				<-silence.Done()
			}
		}}
		must(t, vfs.MkdirAllSync(s.disk, mountPoint))
		m := s.boot(t)
		for _, name := range []string{orders, fresh} {
			must(t, topics.Create(m.ctx, m.client, name, 1, tiered(fmt.Sprint("internal.segment.bytes=", smallSegment))))
		}
		must(t, s.write(m, written))
		must(t, m.until(func() error { return m.atLeast(earliestLocal, written-2) }))
		silent.Store(true)

		reader := func(topic string, from int64) *kgo.Client {
			return m.connect(kgo.FetchMaxWait(fetchWait), kgo.ConsumeResetOffset(kgo.NoResetOffset()),
				kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(from)}}))
		}
		both, tail := reader(fresh, 0), reader(orders, written)
		defer both.Close()
		defer tail.Close()
		for round := range rounds {
			begun := time.Now()
			must(t, s.write(m, 1))
			must(t, m.client.ProduceSync(m.ctx, &kgo.Record{Topic: fresh, Value: numbered(round, smallRecord)}).FirstErr())
			for topic, client := range map[string]*kgo.Client{fresh: both, orders: tail} {
				fetches := client.PollFetches(m.ctx)
				must(t, fetches.Err())
				if records := fetches.Records(); len(records) != 1 || records[0].Topic != topic {
					t.Fatalf("round %d: got %d records, want the new one of %s", round, len(records), topic)
				}
			}
			if took := time.Since(begun); took > 2*fetchWait {
				t.Fatalf("round %d: writing and reading a record of each topic took %s", round, took)
			}
			if round == 0 { // A fetch of old records alone would wait for the bucket, so they are added only now.
				both.AddConsumePartitions(map[string]map[int32]kgo.Offset{orders: {0: kgo.NewOffset().At(0)}})
			}
			<-time.After(fetchWait)
		}
		if held.Load() == 0 {
			t.Error("the node has not asked the bucket")
		}
		endSilence()
		must(t, s.check(m))
	})
}

// A fetch of old records fails with a retriable error if the bucket stays silent, and is answered as soon as the
// bucket answers. The test runs in virtual time.
func TestFetchWaitsFiveSecondsForTheBucket(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var silent atomic.Bool
		silence, endSilence := context.WithCancel(t.Context())
		defer endSilence()
		s := &story{disk: vfs.NewMem(), volume: vfs.NewMem(), onBucket: func() {
			if silent.Load() {
				<-silence.Done()
			}
		}}
		must(t, vfs.MkdirAllSync(s.disk, mountPoint))
		m := s.boot(t)
		must(t, topics.Create(m.ctx, m.client, orders, 1, tiered(fmt.Sprint("internal.segment.bytes=", smallSegment))))
		must(t, s.write(m, written))
		must(t, m.until(func() error { return m.atLeast(earliestLocal, written-2) }))
		silent.Store(true)
		client := m.connect(kgo.MaxVersions(kversion.V2_8_0())) // This version fetches by topic name.
		defer client.Close()

		begun := time.Now()
		_, err := fetch(m.ctx, client, 0)
		if took := time.Since(begun); !errors.Is(err, kerr.KafkaStorageError) || took.Round(time.Second) != 5*time.Second {
			t.Errorf("got %v after %s, want a storage error after 5s", err, took)
		}
		begun = time.Now()
		time.AfterFunc(2*time.Second, endSilence)
		records, err := fetch(m.ctx, client, 0)
		if took := time.Since(begun); err != nil || len(records) == 0 || took.Round(time.Second) != 2*time.Second {
			t.Errorf("got %d bytes and %v after %s, want records after 2s", len(records), err, took)
		}
	})
}
