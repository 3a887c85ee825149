package conn_test

import (
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/storage/vfs"
)

// withOldRecords returns a server with 200 records of 32 KiB, and the fetch of all of them.
func withOldRecords(t *testing.T) (*server, *kmsg.FetchRequest) {
	s := serve(t, vfs.NewMem(), conn.Settings{})
	s.CreateTopic("orders", 1, nil)
	for range 200 {
		s.Append("orders", 0, strings.Repeat("v", 32<<10))
	}
	r := fetchOf(12, "orders", 0, 0)
	r.MaxBytes, r.Topics[0].Partitions[0].PartitionMaxBytes = 50<<20, 50<<20
	r.MinBytes, r.MaxWaitMillis = 1, 500
	return s, r
}

// queueOthers queues clients that never release their slots, and fill them all for at least a second.
func (s *server) queueOthers() {
	for i := range 2*max(runtime.GOMAXPROCS(0), 4) + 1 {
		ticket := s.shared.Sessions.CatchUpSlots().Enqueue(strings.Repeat("x", i), func() {})
		s.t.Cleanup(ticket.Release)
	}
}

func bytesOf(response *kmsg.FetchResponse) int {
	return len(response.Topics[0].Partitions[0].RecordBatches)
}

func TestOnlyAConsumerThatIsFarBehindWaitsForASlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, old := withOldRecords(t)
		c := s.dial()
		if got := bytesOf(c.fetch(old)); got < 200*32<<10 {
			t.Errorf("got %d bytes while nobody else catches up, want all", got)
		}
		s.queueOthers()
		begun := time.Now()
		if got := bytesOf(s.dial().fetch(fetchOf(12, "orders", 0, 190))); got < 10*32<<10 || time.Since(begun) > 0 {
			t.Errorf("got %d bytes at the tail after %v, want all at once", got, time.Since(begun))
		}
		got := c.fetch(old).Topics[0].Partitions[0]
		if len(got.RecordBatches) > 0 || got.HighWatermark != 200 || time.Since(begun) != 500*time.Millisecond {
			t.Errorf("got %d bytes after %v, want none after MaxWait", len(got.RecordBatches), time.Since(begun))
		}
		time.Sleep(3 * time.Second) // The turn of the connection comes, between two fetches.
		s.queueOthers()
		if got := bytesOf(c.fetch(old)); got < 3<<20 || got > 4<<20 {
			t.Errorf("got %d bytes in its turn, want 4 MiB", got)
		}
		old.MaxWaitMillis = 0
		if got := bytesOf(c.fetch(old)); got == 0 || got > 64<<10 {
			t.Errorf("got %d bytes without a slot and without a wait, want a few", got)
		}
	})
}

func TestConsumersThatCatchUpShareTheSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, old := withOldRecords(t)
		pool := s.shared.Sessions.CatchUpSlots()
		for pool.TryAcquire() != nil {
		}
		var cut atomic.Int32
		for range 3 {
			c, own := s.dial(), *old
			go func() {
				if got := bytesOf(c.fetch(&own)); got == 0 {
					t.Error("got no records")
				} else if got <= 4<<20 {
					cut.Add(1)
				}
			}()
		}
		if time.Sleep(time.Second); cut.Load() == 0 || pool.IsContended() {
			t.Errorf("%d responses were cut short, want some; a fetch still waits: %t", cut.Load(), pool.IsContended())
		}
	})
}

func TestAConsumerThatLeavesGivesUpItsPlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, old := withOldRecords(t)
		pool, c := s.shared.Sessions.CatchUpSlots(), s.dial()
		for pool.TryAcquire() != nil {
		}
		c.send(old)
		if synctest.Wait(); !pool.IsContended() {
			t.Fatal("the fetch does not wait")
		}
		_ = c.Close() // It is in memory.
		if synctest.Wait(); pool.IsContended() {
			t.Error("the fetch of a client that has left still waits")
		}
	})
}

func TestAFetchThatWaitsForMinBytesKeepsItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, r := withOldRecords(t)
		s.CreateTopic("payments", 1, map[string]string{"segment.bytes": "1073741824"})
		for range 200 {
			s.Append("payments", 0, strings.Repeat("v", 32<<10))
		}
		r.Topics[0].Topic, r.MinBytes = "payments", 20<<20
		time.AfterFunc(time.Millisecond, s.queueOthers)
		begun := time.Now()
		if got := bytesOf(s.dial().fetch(r)); got == 0 || time.Since(begun) != 500*time.Millisecond {
			t.Errorf("got %d bytes after %v, want records after MaxWait", got, time.Since(begun))
		}
	})
}
