package eventstore

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest"
)

// Without compression, each byte of an event or a snapshot is a byte in the topic.
func TestRecoveringAllActorsReadsTheirBytesAtMostThreeTimes(t *testing.T) {
	for _, c := range []struct {
		name                 string
		actors, events, size int
		alone, snapshots     bool
		noCheckpoints        bool
		long                 bool
	}{
		{name: "shared batches", actors: 200, events: 10, size: 200},
		{name: "no checkpoints", actors: 200, events: 10, size: 200, noCheckpoints: true},
		{name: "snapshots", actors: 200, events: 10, size: 200, snapshots: true},
		{name: "one event each", actors: 500, events: 1, size: 200},
		{name: "no shared batches", actors: 30, events: 20, size: 200, alone: true},
		{name: "long histories", actors: 4, events: 60, size: 16_000},
		{name: "4 MB", actors: 1000, events: 20, size: 200, long: true},
		{name: "100 MB", actors: 500, events: 50, size: 4000, long: true},
	} {
		if c.long && testing.Short() {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
				history := func(actor int) (events []string) {
					random, data := rand.NewChaCha8([32]byte{byte(actor), byte(actor >> 8)}), make([]byte, c.size/2)
					for range c.events {
						_, _ = random.Read(data) // It never fails.
						events = append(events, hex.EncodeToString(data))
					}
					return events
				}
				s := open(t, b, Options{Partitions: 1}, kgo.WithHooks(latency{}), kgo.ProducerBatchCompression(kgo.NoCompression()))
				forAll(t, c.actors, !c.alone, func(i int) {
					events := history(i)
					j := recoverJournal(s, fmt.Sprint("account-", i)).add(events[:c.events/2]...)
					if c.snapshots {
						j.snapshot()
					}
					j.add(events[c.events/2:]...)
				})
				size := int64(c.actors * c.events * c.size)
				for _, together := range []bool{true, false} {
					if c.noCheckpoints {
						_, err := kadm.NewClient(b.Client(t)).DeleteTopic(t.Context(), "actor-events-index")
						check(t, err)
					}
					var counted traffic
					options := Options{CacheMemoryBytes: min(size/4, 32<<20), CacheDir: t.TempDir()}
					s := open(t, b, options, kgo.WithHooks(&counted))
					forAll(t, c.actors, together, func(i int) {
						if !slices.Equal(recoverJournal(s, fmt.Sprint("account-", i)).events, history(i)) {
							t.Errorf("actor %d has recovered another history", i)
						}
					})
					read := counted.read.Load()
					t.Logf("all at once: %v, read %d bytes for %d: %.2f times", together, read, size, float64(read)/float64(size))
					if read > 3*size || s.cache.memoryBytes > options.CacheMemoryBytes {
						t.Errorf("read too much, or holds too much in memory: %d bytes", s.cache.memoryBytes)
					}
				}
			})
		})
	}
}

func forAll(t *testing.T, count int, together bool, work func(int)) {
	if together {
		concurrently(t, count, work)
		return
	}
	for _, i := range rand.New(rand.NewPCG(1, 2)).Perm(count) {
		work(i)
	}
}

func cachedRecords(log int, from, to int64) (records []*kgo.Record) {
	for offset := from; offset < to; offset++ {
		value := bytes.Repeat(fmt.Appendf(nil, "secret %d %d ", log, offset), 10+int(offset%90))
		records = append(records, &kgo.Record{Offset: offset, Key: fmt.Append(nil, offset), Value: value})
	}
	return records
}

func TestTheCacheKeepsItsBoundsAndReturnsWhatItGot(t *testing.T) {
	var log bytes.Buffer
	dir := t.TempDir()
	c := newCache(Options{
		CacheMemoryBytes: 50_000, CacheFileBytes: 300_000, CacheDir: dir, Logger: slog.New(slog.NewTextHandler(&log, nil)),
	})
	seed := rand.Uint64()
	t.Log("seed", seed)
	random, hits := rand.New(rand.NewPCG(seed, 0)), 0
	for range 2000 {
		number, from := random.IntN(2), random.Int64N(500)
		c.add(number, cachedRecords(number, from, from+random.Int64N(40)))
		number, offset := random.IntN(2), random.Int64N(500)
		if got, want := c.get(number, offset), cachedRecords(number, offset, offset+1)[0]; got != nil {
			if hits++; !bytes.Equal(got.Key, want.Key) || !bytes.Equal(got.Value, want.Value) {
				t.Fatalf("got %q at offset %d of log %d", got.Value, offset, number)
			}
		}
		if c.memoryBytes > 50_000 || c.blocks.Len() != len(c.inMemory)+len(c.inFile) {
			t.Fatalf("%d bytes are in memory, and %d blocks are indexed", c.memoryBytes, c.blocks.Len())
		}
	}
	content := make([]byte, 400_000)
	size, _ := c.file.file.ReadAt(content, 0) // The error is the end of the file.
	if hits < 400 || size > 300_000 || bytes.Contains(content, []byte("secret")) || log.Len() > 0 {
		t.Errorf("got %d hits, a file of %d bytes that must be encrypted, and the log %q", hits, size, &log)
	}

	damaged := c.inFile[0]
	_, err := c.file.file.WriteAt(make([]byte, 8), damaged.place.position%c.file.limit)
	check(t, err)
	if got := c.get(damaged.log, damaged.first); got != nil || !strings.Contains(log.String(), "cache file") {
		t.Errorf("got %v from a damaged file, and the log %q", got, &log)
	}
	c.close()
	c.add(0, cachedRecords(0, 0, 100))
	if files, err := os.ReadDir(dir); err != nil || len(files) > 0 || c.blocks.Len() > 0 {
		t.Errorf("%v and %d blocks are left (%v)", files, c.blocks.Len(), err)
	}
}

func TestRecoveryNeedsNoCacheFile(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		events := recoverJournal(open(t, b, Options{Partitions: 1}), "x").add("a").snapshot().add("b", "c").events
		for fileBytes, warnings := range map[int64]int{0: 1, -1: 0} {
			var log bytes.Buffer
			wantHistory(t, open(t, b, Options{
				CacheMemoryBytes: 1, CacheFileBytes: fileBytes, CacheDir: filepath.Join(t.TempDir(), "missing"),
				Logger: slog.New(slog.NewTextHandler(&log, nil)),
			}), "x", events...)
			if strings.Count(log.String(), "cannot use the cache file") != warnings {
				t.Errorf("got the log %q, want %d warnings", &log, warnings)
			}
		}
	})
}
