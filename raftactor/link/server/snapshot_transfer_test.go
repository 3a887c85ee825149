package server_test

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/storage/wal"
)

func walGroup(n uint64) wal.GroupID { return wal.GroupID(n) }

// sharing makes servers share a source.
func sharing(source *chunks, err error) func(*server.Config, *link.Options) {
	return func(c *server.Config, _ *link.Options) {
		c.CatchUp = func(_ context.Context, from int32, group wal.GroupID, have []byte) (applier.SnapshotSource, error) {
			if from != 1 || group != 5 || string(have) != "have" {
				return nil, errors.New("got another request")
			}
			if err != nil {
				return nil, err
			}
			return source, nil
		}
		c.CatchUps = 1
	}
}

func TestCatchUpBringsAllChunks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		source := &chunks{left: 20, size: 1 << 20, closed: make(chan struct{})}
		a, _, _ := w.pair(sharing(source, nil))
		got, err := a.peers.CatchUp(t.Context(), 2, 5, []byte("have"))
		if err != nil {
			t.Fatal(err)
		}
		defer got.Close()
		for i := range 20 {
			chunk, err := got.Next()
			if err != nil || len(chunk) != 1<<20 || chunk[0] != byte(19-i) {
				t.Fatalf("got %d bytes and %v for chunk %d", len(chunk), err, i)
			}
		}
		for range 2 {
			if _, err := got.Next(); err != io.EOF {
				t.Fatalf("got %v", err)
			}
		}
		receive(t, source.closed)
	})
}

func TestASnapshotCountsAsTrafficOfItsReceiverOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size, overhead = 4 << 20, 16 << 10
		a, b, _ := inMemory(t).pair(sharing(&chunks{left: 4, size: size / 4, closed: make(chan struct{})}, nil))
		got, err := a.peers.CatchUp(t.Context(), 2, 5, []byte("have"))
		if err != nil {
			t.Fatal(err)
		}
		defer got.Close()
		for err == nil {
			_, err = got.Next()
		}
		receiver, sender := link.Traffic(a.peers)[2], link.Traffic(b.peers)[1]
		if err != io.EOF || receiver < size || receiver+sender > size+overhead {
			t.Errorf("got %d bytes on the receiver and %d on the sender (%v), want %d once", receiver, sender, err, size)
		}
	})
}

func TestCatchUpTellsWhyNot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		var remote link.RemoteError
		a, _, _ := w.pair(sharing(nil, errBroken))
		if _, err := a.peers.CatchUp(t.Context(), 2, 5, []byte("have")); !errors.As(err, &remote) || remote.Text != errBroken.Error() {
			t.Fatalf("got %v", err)
		}
		if _, err := a.peers.CatchUp(t.Context(), 3, 5, nil); !errors.Is(err, link.ErrDown) {
			t.Fatalf("got %v", err)
		}
		source := &chunks{left: 2, size: 1000, fail: errBroken, closed: make(chan struct{})}
		c, _, _ := w.pair(sharing(source, nil))
		got, err := c.peers.CatchUp(t.Context(), 2, 5, []byte("have"))
		if err != nil {
			t.Fatal(err)
		}
		defer got.Close()
		for range 2 {
			if _, err := got.Next(); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := got.Next(); !errors.As(err, &remote) || remote.Text != errBroken.Error() {
			t.Fatalf("got %v", err)
		}
	})
}

func TestOnlySomeCatchUpAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		source := &chunks{left: 1 << 20, size: 1 << 20, closed: make(chan struct{})}
		a, _, _ := w.pair(sharing(source, nil))
		first, err := a.peers.CatchUp(t.Context(), 2, 5, []byte("have"))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := a.peers.CatchUp(t.Context(), 2, 5, []byte("have")); !errors.Is(err, link.ErrBusy) {
			t.Fatalf("got %v", err)
		}
		first.Close() // in the middle: the other side gives the source back
		receive(t, source.closed)
	})
}

func TestCatchUpEndsWithTheLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		source := &chunks{left: 1 << 20, size: 1 << 20, closed: make(chan struct{})}
		a, _, l := w.pair(sharing(source, nil))
		got, err := a.peers.CatchUp(t.Context(), 2, 5, []byte("have"))
		if err != nil {
			t.Fatal(err)
		}
		defer got.Close()
		a.stop(l)
		for err == nil {
			_, err = got.Next()
		}
		if !errors.Is(err, link.ErrDown) {
			t.Fatalf("got %v", err)
		}
		receive(t, source.closed)
	})
}

func TestCatchUpIsThrottled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		source := &chunks{left: 20, size: 1 << 20, closed: make(chan struct{})}
		a, _, _ := w.pair(sharing(source, nil), func(c *server.Config, _ *link.Options) { c.Rate = 40 << 20 })
		begin := time.Now()
		got, err := a.peers.CatchUp(t.Context(), 2, 5, []byte("have"))
		if err != nil {
			t.Fatal(err)
		}
		defer got.Close()
		for err == nil {
			_, err = got.Next()
		}
		if took := time.Since(begin); err != io.EOF || took.Round(10*time.Millisecond) != 400*time.Millisecond {
			t.Fatalf("got %v and 20 MiB after %v, want them to take 0.4 s", err, took)
		}
	})
}

// TestThrottledCatchUpsHoldUpNobody: they may take hours, and a replica that heals must not wait for them.
func TestThrottledCatchUpsHoldUpNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		const throttled, another = 5, 6
		a, _, _ := w.pair(func(c *server.Config, _ *link.Options) {
			c.CatchUps = 1
			c.Throttled = func(group wal.GroupID) bool { return group == throttled }
			c.CatchUp = func(context.Context, int32, wal.GroupID, []byte) (applier.SnapshotSource, error) {
				return &chunks{left: 1 << 20, size: 1 << 20, closed: make(chan struct{})}, nil
			}
		})
		for _, group := range []wal.GroupID{throttled, another} {
			got, err := a.peers.CatchUp(t.Context(), 2, group, nil)
			if err != nil {
				t.Fatalf("group %d: %v", group, err)
			}
			defer got.Close()
			if _, err := a.peers.CatchUp(t.Context(), 2, group, nil); !errors.Is(err, link.ErrBusy) {
				t.Errorf("group %d: a second one gets %v", group, err)
			}
		}
	})
}
