package conn_test

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/protocol"
)

// serveSessions starts a server whose logins last so long.
func serveSessions(t *testing.T, log io.Writer, lifetime time.Duration) *server {
	return serveLogins(t, conn.Settings{}, log, func(o *login.Options) { o.Reauthenticate = func() time.Duration { return lifetime } })
}

// mayWrite reports whether the client may write into the topic that only ann may write into.
func (c *client) mayWrite() bool {
	c.t.Helper()
	return codeOf(c.t, c.roundTrip(produceOf(9, -1, "orders", 0, batchOf("v")))) == 0
}

// A client that logs in again on its connection (KIP-368) goes on, also with the fetch that it had open.
func TestReauthenticationOnTheOpenConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serveSessions(t, io.Discard, time.Minute)
		c := s.dial()
		got := c.logIn("ann", secret)
		if got.ErrorCode != 0 || got.SessionLifetimeMillis != 60_000 {
			t.Fatalf("got %+v", got)
		}
		if !c.mayWrite() || codeOf(t, c.roundTrip(fetchOf(12, "orders", 0, 0))) != 0 {
			t.Fatal("the client is not ann")
		}
		poll := fetchOf(12, "orders", 0, 1)
		poll.MaxWaitMillis = 300
		open := c.send(poll)
		shake := kmsg.NewPtrSASLHandshakeRequest()
		shake.Version, shake.Mechanism = 1, login.Plain
		again := c.send(shake)
		if code := codeOf(t, c.receive(open, poll)); code != 0 {
			t.Errorf("the open fetch got %v", code)
		}
		c.receive(again, shake)
		if got := c.token("\x00ann\x00" + secret); got.ErrorCode != 0 || !c.mayWrite() {
			t.Errorf("got %+v", got)
		}
		if code := c.shake(1, login.Plain); code != protocol.IllegalSaslState {
			t.Errorf("a third login within a second got %v", code)
		}
	})
}

// What Kafka refuses of a client that logs in again is refused: another user, another mechanism, a wrong
// password, and something else in the middle.
func TestReauthenticationsThatAreRefused(t *testing.T) {
	for name, again := range map[string]func(c *client){
		"another user": func(c *client) {
			if got := c.logIn("bob", secret); protocol.Code(got.ErrorCode) != protocol.SaslAuthenticationFailed {
				c.t.Errorf("got %+v", got)
			}
		},
		"another mechanism": func(c *client) {
			c.shake(1, login.ScramSHA256)
			c.send(tokenOf("n,,n=ann,r=abc"))
		},
		"a wrong password": func(c *client) {
			if got := c.logIn("ann", "wrong"); protocol.Code(got.ErrorCode) != protocol.SaslAuthenticationFailed {
				c.t.Errorf("got %+v", got)
			}
		},
		"a request in between": func(c *client) {
			c.shake(1, login.Plain)
			c.send(produceOf(9, -1, "orders", 0, batchOf("v")))
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log notes
				c := serveSessions(t, &log, time.Minute).dial()
				if got := c.logIn("ann", secret); got.ErrorCode != 0 {
					t.Fatalf("got %+v", got)
				}
				again(c)
				c.expectEnd()
				if lines := log.all(); len(lines) != 1 {
					t.Errorf("got %q, want one line", lines)
				}
			})
		})
	}
}

// Who does not log in again is out with the first request after the end.
func TestSASLSessionsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log notes
		c := serveSessions(t, &log, 300*time.Millisecond).dial()
		if got := c.logIn("ann", secret); got.ErrorCode != 0 {
			t.Fatalf("got %+v", got)
		}
		poll := fetchOf(12, "orders", 0, 0)
		poll.MaxWaitMillis = 400
		if code := codeOf(t, c.roundTrip(poll)); code != 0 {
			t.Errorf("a request from before the end got %v", code)
		}
		c.send(poll)
		c.expectEnd()
		if lines := log.all(); len(lines) != 1 {
			t.Errorf("got %q, want one line", lines)
		}
	})
}

// Who is in already and whose login has no end gets Kafka's answer to another one, and stays.
func TestNobodyLogsInTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := serveLogins(t, conn.Settings{}, io.Discard, nil).dial()
		if got := c.logIn("ann", secret); got.ErrorCode != 0 {
			t.Fatalf("got %+v", got)
		}
		if code := c.shake(1, login.Plain); code != protocol.IllegalSaslState {
			t.Errorf("a handshake got %v", code)
		}
		if code := protocol.Code(c.token("x").ErrorCode); code != protocol.IllegalSaslState {
			t.Errorf("a token got %v", code)
		}
		if !c.mayWrite() {
			t.Error("the client is not ann any more")
		}
	})
}

// A real client logs in again by itself, again and again, and loses nothing.
func TestRealClientsReauthenticate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serveSessions(t, io.Discard, 2200*time.Millisecond)
		cl := s.franz(kgo.SASL(scram.Auth{User: "ann", Pass: secret}.AsSha512Mechanism()))
		defer cl.Close()
		poll := fetchOf(12, "orders", 0, 0)
		poll.MaxWaitMillis = 50
		for end := time.Now().Add(3 * time.Second); time.Now().Before(end); {
			got, err := cl.SeedBrokers()[0].Request(t.Context(), poll)
			if err != nil {
				t.Fatal(err)
			}
			if code := codeOf(t, got); code != 0 {
				t.Fatal(code)
			}
		}
		if open := s.shared.Metrics.Open(); open != 1 {
			t.Errorf("got %d connections, want one that was kept", open)
		}
	})
}
