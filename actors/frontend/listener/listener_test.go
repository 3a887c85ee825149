//test:race

package listener

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/storage/vfs"
)

func TestMain(m *testing.M) { kittest.VerifyMain(m) }

// listen starts a listener and returns its address and who hears of it.
func listen(t *testing.T, o Options) (bound Bound, listener kit.Address, events *kittest.Probe) {
	b := requesttest.New(t, vfs.NewMem())
	sessions, memory := fetch.NewSessions(0, 1), kit.NewBudget(1<<20)
	events = kittest.NewProbe(b.System, "events")
	o.Config.Name, o.Events = "test", events.Address
	o.Shared = &conn.Shared{
		Env: b.Env, Budget: memory, Sessions: sessions, Metrics: conn.NewMetrics(nil, sessions, memory),
	}
	if o.Address == "" {
		o.Address = "127.0.0.1:0"
	}
	listener = b.System.Spawn("listener-test", Spec(o))
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), kittest.Deadline)
		defer cancel()
		if err := b.System.StopAndWait(ctx, listener); err != nil {
			t.Error(err)
		}
	})
	return kittest.Expect[Bound](t, events, kittest.Deadline), listener, events
}

// dial connects and reports whether the server keeps the connection.
func dial(t *testing.T, address net.Addr) (c net.Conn, kept bool) {
	t.Helper()
	c, err := try(t, address)
	return c, err == nil
}

// awaitRoom waits until the listener keeps another connection.
func awaitRoom(t *testing.T, address net.Addr) {
	t.Helper()
	requesttest.Eventually(t, func() bool {
		_, kept := dial(t, address)
		return kept
	})
}

// try connects and returns what comes in place of an answer.
func try(t *testing.T, address net.Addr) (c net.Conn, got error) {
	t.Helper()
	c, err := net.Dial("tcp", address.String())
	if err != nil {
		return nil, err // a reset may be faster than the dial
	}
	t.Cleanup(func() { _ = c.Close() })
	request := []byte{0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0xff, 0xff} // ApiVersions 0
	if _, err := c.Write(request); err != nil {
		return c, err
	}
	_ = c.SetReadDeadline(time.Now().Add(kittest.Deadline))
	_, err = io.ReadFull(c, make([]byte, 8))
	return c, err
}

// lines counts what is logged.
type lines struct{ count atomic.Int64 }

func (l *lines) Write(line []byte) (int, error) {
	l.count.Add(1)
	return len(line), nil
}

// TestWhoIsTurnedAwayComesAgain: some clients take the end of a stream that has brought nothing for another
// protocol, and give up. People find one line for all of them.
func TestWhoIsTurnedAwayComesAgain(t *testing.T) {
	for name, o := range map[string]Options{"in all": {MaxConnections: 1}, "of one host": {PerHost: func(string) int { return 1 }}} {
		t.Run(name, func(t *testing.T) {
			var logged lines
			o.Log = zerolog.New(&logged).Level(zerolog.WarnLevel)
			bound, _, _ := listen(t, o)
			if _, kept := dial(t, bound.Addr); !kept {
				t.Fatal("refused below the limit")
			}
			for range 3 {
				if _, err := try(t, bound.Addr); errors.Is(err, io.EOF) {
					t.Error("got the end of the stream, want a reset")
				}
			}
			requesttest.Eventually(t, func() bool { return logged.count.Load() > 0 }) // it is written after the reset
			if got := logged.count.Load(); got != 1 {
				t.Errorf("got %d lines in the log, want one", got)
			}
		})
	}
}

func TestTooManyConnectionsAreClosedAtOnce(t *testing.T) {
	for name, o := range map[string]Options{"in all": {MaxConnections: 3}, "of one host": {PerHost: func(string) int { return 3 }}} {
		t.Run(name, func(t *testing.T) {
			bound, _, _ := listen(t, o)
			var clients []net.Conn
			for range 3 {
				c, kept := dial(t, bound.Addr)
				if !kept {
					t.Fatal("refused below the limit")
				}
				clients = append(clients, c)
			}
			if _, kept := dial(t, bound.Addr); kept {
				t.Fatal("accepted above the limit")
			}
			_ = clients[0].Close()
			awaitRoom(t, bound.Addr)
		})
	}
}

// TestWhoeverLendsDescriptorsHearsOfEachConnection, when it counts already: nobody is accepted before.
func TestWhoeverLendsDescriptorsHearsOfEachConnection(t *testing.T) {
	sockets, seen := new(Sockets), make(chan int, 3)
	bound, _, _ := listen(t, Options{Sockets: sockets, OnAccept: func() { seen <- sockets.Open() }})
	for want := 1; want <= 3; want++ {
		if _, kept := dial(t, bound.Addr); !kept {
			t.Fatal("refused")
		}
		if got := <-seen; got != want {
			t.Errorf("got %d open connections, want %d", got, want)
		}
	}
}

// Listeners that share their counts share the limits. One that ends gives its part back.
func TestLimitsHoldForAllListenersTogether(t *testing.T) {
	for name, o := range map[string]Options{
		"in all":      {MaxConnections: 2},
		"of one host": {PerHost: func(string) int { return 2 }},
	} {
		t.Run(name, func(t *testing.T) {
			o.Sockets = new(Sockets)
			one, first, _ := listen(t, o)
			other, _, _ := listen(t, o)
			_, kept := dial(t, one.Addr)
			_, also := dial(t, other.Addr)
			if !kept || !also {
				t.Fatal("refused below the limit")
			}
			if _, kept := dial(t, other.Addr); kept {
				t.Error("accepted above the limit")
			}
			first.Tell(Drain{Within: time.Nanosecond, ReplyTo: kit.Address{}})
			awaitRoom(t, other.Addr)
		})
	}
}

func TestTakenAddressIsReported(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	bound, _, _ := listen(t, Options{Address: taken.Addr().String()})
	if !errors.Is(bound.Err, syscall.EADDRINUSE) {
		t.Fatalf("got %+v", bound)
	}
}

func TestHeldListenerServesNobodyUntilItOpens(t *testing.T) {
	bound, listener, _ := listen(t, Options{Paused: true})
	c, err := net.Dial("tcp", bound.Addr.String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Write([]byte{0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0xff, 0xff}); err != nil {
		t.Fatal(err)
	}
	listener.Tell(Open{})
	_ = c.SetReadDeadline(time.Now().Add(kittest.Deadline))
	if _, err := io.ReadFull(c, make([]byte, 8)); err != nil {
		t.Fatal(err)
	}
}

func TestDrainWithoutConnectionsIsAnsweredAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New() // a loopback port that is given up may be taken by anybody
		bound, listener, events := listen(t, Options{Listen: network.Listen})
		listener.Tell(Drain{Within: time.Hour, ReplyTo: events.Address})
		if got := kittest.Expect[Drained](t, events, kittest.Deadline); got.Name != "test" || got.Cut != 0 {
			t.Fatalf("got %+v", got)
		}
		if _, err := network.DialContext(t.Context(), "tcp", bound.Addr.String()); err == nil {
			t.Fatal("a drained listener accepts")
		}
		listener.Tell(Drain{Within: time.Hour, ReplyTo: events.Address})
		kittest.Expect[Drained](t, events, kittest.Deadline)
	})
}

// TestDrainIsAnsweredForAListenerThatIsGone: the broker waits for the answers of all, by their names.
func TestDrainIsAnsweredForAListenerThatIsGone(t *testing.T) {
	_, _, events := listen(t, Options{})
	Drain{Name: "outside", ReplyTo: events.Address}.Refuse(kit.ErrStopped)
	if got := kittest.Expect[Drained](t, events, kittest.Deadline); got.Name != "outside" {
		t.Errorf("got %+v, want the listener's name", got)
	}
}

func TestDrainIsAnsweredByAListenerThatStops(t *testing.T) {
	bound, listener, events := listen(t, Options{})
	if _, kept := dial(t, bound.Addr); !kept {
		t.Fatal("refused")
	}
	listener.Tell(Drain{Within: time.Nanosecond, ReplyTo: events.Address})
	kittest.Expect[Drained](t, events, kittest.Deadline)
}

// noFiles is a listener of a process that has no file descriptor left.
type noFiles struct {
	net.Listener
	failures atomic.Int64
	limit    int64
}

func (l *noFiles) Accept() (net.Conn, error) {
	if l.failures.Add(1) > l.limit {
		return nil, net.ErrClosed
	}
	return nil, &net.OpError{Op: "accept", Err: syscall.EMFILE}
}

// A failing accept is tried again after 5 ms, then after twice as long, up to a second: ten times take 2.275
// s.
func TestFailingAcceptDoesNotSpin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system := kit.NewSystem(kit.SystemConfig{Name: "test"})
		defer system.Shutdown()
		events := kittest.NewProbe(system, "events")
		loop := &acceptor{listener: &noFiles{limit: 10}, to: events.Address, sockets: new(Sockets), stop: make(chan struct{})}
		begun := time.Now()
		loop.run()
		want := (5+10+20+40+80+160+320+640)*time.Millisecond + 2*time.Second
		if took := time.Since(begun); took != want {
			t.Errorf("ten failures took %v, want %v", took, want)
		}
		for range 10 {
			kittest.Expect[acceptFailed](t, events, kittest.Deadline)
		}
		kittest.Expect[acceptEnded](t, events, kittest.Deadline)
	})
}
