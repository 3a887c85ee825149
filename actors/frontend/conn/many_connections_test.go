package conn_test

import (
	"bytes"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/storage/vfs"
)

// manyConns is a server with many connections, each of which has had one request.
type manyConns struct {
	*server
	clients []*client
	before  uint64 // bytes of memory without the connections
}

// newManyConns opens so many connections, or as many as the process has file descriptors for, two for each.
func newManyConns(t testing.TB, count uint64) *manyConns {
	var files syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files); err != nil {
		t.Fatal(err)
	}
	c := &manyConns{server: serveTCP(t, vfs.NewMem(), conn.Settings{MaxIdle: -1})}
	c.CreateTopic("orders", 1, nil)
	c.before = memory()
	for range min(count, (files.Cur-200)/2) {
		one := c.dial()
		one.roundTrip(kmsg.NewPtrApiVersionsRequest())
		c.clients = append(c.clients, one)
	}
	return c
}

// bytesEach returns the memory of one connection, the client's side included.
func (c *manyConns) bytesEach() uint64 { return (memory() - c.before) / uint64(len(c.clients)) }

// poll has every client wait for the first record.
func (c *manyConns) poll() *kmsg.FetchRequest {
	poll := fetchOf(12, "orders", 0, 0)
	poll.MaxWaitMillis = long
	for _, one := range c.clients {
		one.send(poll)
	}
	c.waited("orders-0", int64(len(c.clients)))
	return poll
}

// wake appends the first record and checks that every client gets it.
func (c *manyConns) wake(poll *kmsg.FetchRequest) {
	want := c.Append("orders", 0, "v")
	for i, one := range c.clients {
		got := one.receive(one.last, poll).(*kmsg.FetchResponse).Topics[0].Partitions[0].RecordBatches
		if !bytes.Equal(got, want) {
			c.t.Fatalf("client %d got %x, want %x", i, got, want)
		}
	}
}

// memory returns the bytes of live heap and of goroutine stacks.
func memory() uint64 {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc + m.StackInuse
}

// TestTenThousandConnections bounds the memory of an idle connection, and has one append reach a long poll on each.
// With -short there are a thousand.
func TestTenThousandConnections(t *testing.T) {
	count := uint64(10_000)
	if testing.Short() {
		count = 1000
	}
	c := newManyConns(t, count)
	idle := c.bytesEach()
	t.Logf("%d idle connections, %d bytes each", len(c.clients), idle)
	if idle > 25<<10 {
		t.Errorf("an idle connection costs %d bytes, want at most 25 KiB", idle)
	}
	c.wake(c.poll())
}

// BenchmarkTenThousandConnections measures a round trip while so many connections are open, the memory of one with a
// long poll, and how long one append takes to reach all of them.
func BenchmarkTenThousandConnections(b *testing.B) {
	c, versions := newManyConns(b, 10_000), kmsg.NewPtrApiVersionsRequest()
	for i := 0; b.Loop(); i++ {
		c.clients[i%len(c.clients)].roundTrip(versions)
	}
	poll := c.poll()
	b.ReportMetric(float64(c.bytesEach()), "B/long-poll")
	begun := time.Now()
	c.wake(poll)
	b.ReportMetric(float64(time.Since(begun).Milliseconds()), "ms-wake-all")
}
