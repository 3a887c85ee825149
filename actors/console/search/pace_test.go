package search

import (
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/protocol/batch"
)

// TestPausesFollowWhatOthersWant: a search pauses nineteen times as long as it has worked while others send
// many requests, and four times as long when they have stopped. Its own requests do not count.
func TestPausesFollowWhatOthersWant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		requests := int64(0)
		p := newCPUThrottle(func() int64 { return requests })
		rests := func(others int64) time.Duration {
			var rest time.Duration
			for end := time.Now().Add(3 * loadCheckInterval); time.Now().Before(end); {
				requests += 10*others + 1
				p.own++
				time.Sleep(idleSlice) // stands for work
				worked := time.Now()
				p.maybePause()
				rest = time.Since(worked)
			}
			return rest
		}
		for _, test := range []struct {
			others int64
			want   time.Duration
		}{{1, busyPauseFactor * idleSlice}, {0, idlePauseFactor * idleSlice}, {1, busyPauseFactor * idleSlice}} {
			if got := rests(test.others); got != test.want {
				t.Errorf("with %d0 requests of others each time: got a pause of %v, want %v", test.others, got, test.want)
			}
		}
	})
}

// slow is a connection on which each chunk of a response costs some time.
type slow struct{ net.Conn }

const slowChunk = 2 * busySlice

func (s slow) Write(all []byte) (written int, err error) {
	for written < len(all) && err == nil {
		time.Sleep(slowChunk)
		n := 0
		n, err = s.Conn.Write(all[written:min(len(all), written+readChunkBytes)])
		written += n
	}
	return written, err
}

// TestALargeBatchIsReadLittleByLittle: a batch comes whole, however large it is, and the search pauses between
// its chunks, not only before the next one.
func TestALargeBatchIsReadLittleByLittle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const chunks = 16
		large := batch.Build(batch.Options{}, batch.Record{Value: make([]byte, chunks*readChunkBytes)})
		ours, theirs := memnet.Pipe("person:1", "node-1:1")
		defer ours.Close()
		go logs{{large}}.serve(slow{theirs})
		s := &step{
			socket: ours, begun: time.Now(), cpuThrottle: newCPUThrottle(noRequests),
			query: Query{Topic: "things", Most: 1, Cut: 1, Parts: []Part{{Until: 1}}},
		}
		begun := time.Now()
		if err := s.search(); err != nil || len(s.query.Parts[0].Hits) != 1 {
			t.Fatalf("got %+v, %v, want one record", s.query.Parts, err)
		}
		// The node gets the next chunk ready during a pause, so some cost the search nothing.
		if took, least := time.Since(begun), chunks/2*(idlePauseFactor*slowChunk); took < least {
			t.Errorf("a batch of %d chunks took %v, want pauses between them, and at least %v", chunks, took, least)
		}
	})
}
