package memnet

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// meet returns both ends of a connection between two hosts.
func meet(t *testing.T, from *Host, to string) (client, server net.Conn) {
	t.Helper()
	l, err := from.network.Host(to).Listen(t.Context(), "tcp", to+":1")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if client, err = from.DialContext(t.Context(), "tcp", to+":1"); err != nil {
		t.Fatal(err)
	}
	if server, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	return client, server
}

// TestNothingArrivesWhileAHostIsCutOff: not even the end of a connection; all of it arrives afterwards.
func TestNothingArrivesWhileAHostIsCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := New()
		one := network.Host("one")
		client, server := meet(t, one, "two")
		one.Cut()
		for _, side := range []net.Conn{client, server} {
			if _, err := side.Write([]byte("hello")); err != nil {
				t.Errorf("got %v, want the writer to know nothing", err)
			}
		}
		_ = client.Close()
		if _, err := server.Write([]byte("lost")); err != nil {
			t.Errorf("got %v, want the writer not to know that the other side has gone", err)
		}
		got := make(chan string)
		go func() {
			all, _ := io.ReadAll(server)
			got <- string(all)
		}()
		synctest.Wait()
		select {
		case text := <-got:
			t.Errorf("got %q across the cut", text)
		default:
		}
		one.Heal()
		if text := <-got; text != "hello" {
			t.Errorf("got %q, want what was written and the end", text)
		}
		_ = server.Close()
		if left := len(network.topology.conns); left != 0 {
			t.Errorf("got %d connections that are tracked after their end", left)
		}
	})
}

// TestDialWaitsForAHostThatIsCutOff as long as its context lasts.
func TestDialWaitsForAHostThatIsCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := New()
		one, two := network.Host("one"), network.Host("two")
		l, err := two.Listen(t.Context(), "tcp", "two:1")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		two.Cut()
		short, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := one.DialContext(short, "tcp", "two:1"); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want the end of the context", err)
		}
		for _, dial := range []func(context.Context, string, string) (net.Conn, error){
			network.DialContext, two.DialContext,
		} {
			if _, err := dial(t.Context(), "tcp", "two:1"); err != nil {
				t.Errorf("got %v for a connection that does not come from another host", err)
			}
		}
		time.AfterFunc(time.Minute, two.Heal)
		if _, err := one.DialContext(t.Context(), "tcp", "two:1"); err != nil {
			t.Errorf("got %v after the host was healed", err)
		}
	})
}

// TestADialThatFailsLeavesNothing: neither when nobody accepts it in time, nor when the listener closes.
func TestADialThatFailsLeavesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := New()
		l, err := network.Listen(t.Context(), "tcp", "two:1")
		if err != nil {
			t.Fatal(err)
		}
		one := network.Host("one")
		for range backlog {
			conn, err := one.DialContext(t.Context(), "tcp", "two:1")
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
		}
		short, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := one.DialContext(short, "tcp", "two:1"); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want the end of the context", err)
		}
		time.AfterFunc(time.Second, func() { _ = l.Close() })
		if _, err := one.DialContext(t.Context(), "tcp", "two:1"); err == nil {
			t.Error("got a connection to a listener that nobody asks")
		}
		if left := len(network.topology.conns); left != backlog {
			t.Errorf("got %d connections that are tracked, want the %d that are open", left, backlog)
		}
	})
}

func TestALinkStaysCutUntilEachCutIsHealed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := New()
		a, b := network.Host("a"), network.Host("b")
		arrivals := make(chan string, 2)
		for _, to := range []string{"b", "c"} {
			client, server := meet(t, a, to)
			defer client.Close()
			defer server.Close()
			time.AfterFunc(time.Second, func() { _, _ = client.Write([]byte{1}) })
			go func() {
				_, _ = server.Read(make([]byte, 1))
				arrivals <- to + time.Now().Format(" at 5")
			}()
		}
		first, second := a.CutLink(b), b.CutLink(a)
		time.AfterFunc(2*time.Second, func() { first(); first() })
		time.AfterFunc(3*time.Second, second)
		if got := <-arrivals + ", " + <-arrivals; got != "c at 1, b at 3" {
			t.Errorf("got %s", got)
		}
	})
}
