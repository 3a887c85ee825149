package conn_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
)

// secret is the password of everybody who has one.
const secret = "open-sesame"

// credentials are derived once, because that takes thousands of hashes.
var credentials = sync.OnceValues(func() (map[users.Mechanism]users.Credential, error) {
	short, shortErr := login.NewCredential(secret, users.SHA256)
	wide, wideErr := login.NewCredential(secret, users.SHA512)
	return map[users.Mechanism]users.Credential{users.SHA256: short, users.SHA512: wide}, errors.Join(shortErr, wideErr)
})

// people are who may log in: ann and bob.
func people(t testing.TB) func(user string, m users.Mechanism) (users.Credential, bool) {
	t.Helper()
	known, err := credentials()
	if err != nil {
		t.Fatal(err)
	}
	return func(user string, m users.Mechanism) (users.Credential, bool) {
		return known[m], user == "ann" || user == "bob"
	}
}

// serveLogins starts a server whose clients have to log in.
func serveLogins(t testing.TB, settings conn.Settings, log io.Writer, change func(*login.Options)) *server {
	options := login.Options{Mechanisms: login.Known(), Find: people(t)}
	if change != nil {
		change(&options)
	}
	listenerConfig := conn.ListenerConfig{Name: "test", Authenticator: login.New(options)}
	s := serveAt(t, inMemory(), listenerConfig, vfs.NewMem(), settings, zerolog.New(log))
	s.CreateTopic("orders", 1, nil)
	s.Env.Settings.Access.Enforced, s.Env.Settings.Access.SuperUsers = true, []string{"User:ann"}
	return s
}

// shake sends a handshake and returns the code of its answer.
func (c *client) shake(version int16, mechanism string) protocol.Code {
	c.t.Helper()
	r := kmsg.NewPtrSASLHandshakeRequest()
	r.Version, r.Mechanism = version, mechanism
	return protocol.Code(c.roundTrip(r).(*kmsg.SASLHandshakeResponse).ErrorCode)
}

// token sends a token and returns the answer.
func (c *client) token(token string) *kmsg.SASLAuthenticateResponse {
	c.t.Helper()
	return c.roundTrip(tokenOf(token)).(*kmsg.SASLAuthenticateResponse)
}

func tokenOf(token string) *kmsg.SASLAuthenticateRequest {
	r := kmsg.NewPtrSASLAuthenticateRequest()
	r.Version, r.SASLAuthBytes = 2, []byte(token)
	return r
}

// logIn logs in with PLAIN.
func (c *client) logIn(user, password string) *kmsg.SASLAuthenticateResponse {
	c.t.Helper()
	if code := c.shake(1, login.Plain); code != 0 {
		c.t.Fatalf("handshake: %v", code)
	}
	return c.token("\x00" + user + "\x00" + password)
}

// Every mechanism of a real client works, also in the old form without request headers, and what the client
// may do then goes by its name.
func TestClientsLogInAndAreWhoTheySay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serveLogins(t, conn.Settings{}, io.Discard, nil)
		old := kversion.V0_11_0() // has no SaslAuthenticate
		for name, one := range map[string]struct {
			mechanism func(user string) sasl.Mechanism
			versions  *kversion.Versions
		}{
			"PLAIN":         {func(u string) sasl.Mechanism { return plain.Auth{User: u, Pass: secret}.AsMechanism() }, nil},
			"SCRAM-SHA-256": {func(u string) sasl.Mechanism { return scram.Auth{User: u, Pass: secret}.AsSha256Mechanism() }, nil},
			"SCRAM-SHA-512": {func(u string) sasl.Mechanism { return scram.Auth{User: u, Pass: secret}.AsSha512Mechanism() }, nil},
			"old PLAIN":     {func(u string) sasl.Mechanism { return plain.Auth{User: u, Pass: secret}.AsMechanism() }, old},
			"old SCRAM":     {func(u string) sasl.Mechanism { return scram.Auth{User: u, Pass: secret}.AsSha512Mechanism() }, old},
		} {
			for user, want := range map[string]protocol.Code{"ann": 0, "bob": protocol.TopicAuthorizationFailed} {
				options := []kgo.Opt{kgo.SASL(one.mechanism(user))}
				if one.versions != nil {
					options = append(options, kgo.MaxVersions(one.versions))
				}
				cl := s.franz(options...)
				ctx, cancel := context.WithTimeout(t.Context(), patience)
				for _, r := range []kmsg.Request{
					produceOf(3, -1, "orders", 0, batchOf("v")), fetchOf(4, "orders", 0, 0),
				} {
					got, err := cl.SeedBrokers()[0].Request(ctx, r)
					if err != nil {
						t.Errorf("%s as %s: %v", name, user, err)
					} else if code := codeOf(t, got); code != want {
						t.Errorf("%s as %s got %v for %T", name, user, code, r)
					}
				}
				cancel()
				cl.Close()
			}
		}
	})
}

func TestWrongPasswordsAreRefusedLateAndWithoutTellingWhy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log notes
		s := serveLogins(t, conn.Settings{}, &log, nil)
		answers := map[string]bool{}
		for _, user := range []string{"ann", "nobody"} {
			c, begun := s.dial(), time.Now()
			got := c.logIn(user, "wrong-word")
			if took := time.Since(begun); took < 100*time.Millisecond {
				t.Errorf("the answer for %s came after %v", user, took)
			}
			if protocol.Code(got.ErrorCode) != protocol.SaslAuthenticationFailed || got.ErrorMessage == nil {
				t.Fatalf("%s: %+v", user, got)
			}
			answers[*got.ErrorMessage] = true
			c.expectEnd()
		}
		if len(answers) != 1 {
			t.Errorf("the answers tell who exists: %v", answers)
		}
		lines := log.all()
		if len(lines) != 1 || !strings.Contains(lines[0], "ann") || strings.Contains(lines[0], "wrong-word") {
			t.Errorf("got %q, want one line with the user and no password", lines)
		}
		cl := s.franz(kgo.SASL(plain.Auth{User: "ann", Pass: "no"}.AsMechanism()))
		defer cl.Close()
		if _, err := cl.SeedBrokers()[0].Request(t.Context(), kmsg.NewPtrMetadataRequest()); !errors.Is(err, kerr.SaslAuthenticationFailed) {
			t.Errorf("a real client got %v", err)
		}
	})
}

// Who came in and who did not is recorded, with the name that was given, and without what is secret.
func TestLoginsAreRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serveLogins(t, conn.Settings{}, io.Discard, nil)
		events := kittest.NewProbe(s.System, "audit")
		s.Env.Audit = audit.NewRecorder(events.Address)
		s.dial().logIn("ann", secret)
		s.dial().logIn("mallory", "wrong-word")
		for _, want := range []string{"User:ann", "User:mallory"} {
			got := fmt.Sprintf("%+v", events.Next(t, patience))
			if !strings.Contains(got, want) || !strings.Contains(got, login.Plain) {
				t.Errorf("got %s, want a login of %s by PLAIN", got, want)
			}
			if strings.Contains(got, "Reason:there is no user") != (want == "User:mallory") {
				t.Errorf("got %s, want a reason for the failed login only", got)
			}
			if strings.Contains(got, secret) || strings.Contains(got, "wrong-word") {
				t.Errorf("a password is in %s", got)
			}
		}
	})
}

// A user may have the name that clients without a login have, and is one who logs in all the same.
func TestALoginAsAnonymousIsRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		known := people(t)
		s := serveLogins(t, conn.Settings{}, io.Discard, func(o *login.Options) {
			o.Find = func(_ string, m users.Mechanism) (users.Credential, bool) { return known("ann", m) }
		})
		events := kittest.NewProbe(s.System, "audit")
		s.Env.Audit = audit.NewRecorder(events.Address)
		s.dial().logIn("ANONYMOUS", secret)
		if got := fmt.Sprintf("%+v", events.Next(t, patience)); !strings.Contains(got, "User:ANONYMOUS") {
			t.Errorf("got %s", got)
		}
	})
}

// Unauthenticated clients may ask for the versions and log in. All else ends the connection, where the client would
// understand it with Kafka's code.
func TestOnlySASLIsAllowedBeforeAuthentication(t *testing.T) {
	for name, one := range map[string]struct {
		talk func(c *client) protocol.Code
		want protocol.Code
	}{
		"a request before the login": {func(c *client) protocol.Code {
			c.roundTrip(kmsg.NewPtrApiVersionsRequest())
			c.send(kmsg.NewPtrMetadataRequest())
			return 0
		}, 0},
		"a request in the middle of the login": {func(c *client) protocol.Code {
			c.shake(1, login.Plain)
			c.send(produceOf(9, 0, "orders", 0, batchOf("v")))
			return 0
		}, 0},
		"a token before the handshake": {func(c *client) protocol.Code {
			return protocol.Code(c.token("\x00ann\x00" + secret).ErrorCode)
		}, protocol.IllegalSaslState},
		"two handshakes": {func(c *client) protocol.Code {
			c.shake(1, login.Plain)
			return c.shake(1, login.Plain)
		}, protocol.IllegalSaslState},
		"an unknown mechanism": {func(c *client) protocol.Code {
			return c.shake(1, "GSSAPI")
		}, protocol.UnsupportedSaslMechanism},
		"a wrong password without a header": {func(c *client) protocol.Code {
			c.shake(0, login.Plain)
			c.bare("\x00ann\x00wrong-word")
			return 0
		}, 0},
		"questions without end": {func(c *client) protocol.Code {
			for range 8 {
				c.roundTrip(kmsg.NewPtrApiVersionsRequest())
			}
			c.send(kmsg.NewPtrApiVersionsRequest())
			return 0
		}, 0},
		"a huge token": {func(c *client) protocol.Code {
			c.shake(1, login.Plain)
			_, _ = c.Write([]byte{0, 1, 0, 1, 0, 36, 0, 2})
			return 0
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log notes
				s := serveLogins(t, conn.Settings{}, &log, nil)
				for range 2 {
					c := s.dial()
					if got := one.talk(c); got != one.want {
						t.Errorf("got %v, want %v", got, one.want)
					}
					c.expectEnd()
				}
				if lines := log.all(); len(lines) != 1 {
					t.Errorf("got %q, want one line", lines)
				}
				if end := s.Replica("orders", 0).View().End(); end != 0 {
					t.Errorf("an unauthenticated client has written %d records", end)
				}
			})
		})
	}
}

// bare sends a token without a request header.
func (c *client) bare(token string) {
	c.t.Helper()
	if _, err := c.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(token))), token...)); err != nil {
		c.t.Fatal(err)
	}
}

// anyTicket takes every client for ann at its second message.
type anyTicket struct {
	login.Kerberos
	steps int
}

func (*anyTicket) Begin() login.KerberosExchange { return new(anyTicket) }
func (*anyTicket) User() string                  { return "ann" }
func (*anyTicket) Validity() (time.Time, error)  { return time.Time{}, nil }

func (x *anyTicket) Step(message []byte) (reply []byte, done bool, err error) {
	x.steps++
	return message, x.steps == 2, nil
}

// A client would take an answer for the response to its first request.
func TestTheLastBareTokenOfGSSAPIGetsNoAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := serveLogins(t, conn.Settings{}, io.Discard, func(o *login.Options) { o.Kerberos = new(anyTicket) }).dial()
		c.shake(0, login.GSSAPI)
		c.bare("ticket")
		if _, err := c.tryFrame(); err != nil {
			t.Fatal(err)
		}
		c.bare("choice")
		if got := c.roundTrip(kmsg.NewPtrApiVersionsRequest()).(*kmsg.ApiVersionsResponse); got.ErrorCode != 0 {
			t.Errorf("got the code %d", got.ErrorCode)
		}
	})
}

// Clients that are silent, or stop in the middle of a token, have as long as a login may take, and take
// nothing from others.
func TestSlowLoginsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serveLogins(t, conn.Settings{MaxLogin: 500 * time.Millisecond}, io.Discard, nil)
		silent, half, shaken := s.dial(), s.dial(), s.dial()
		shaken.shake(1, login.Plain)
		if _, err := half.Write([]byte{0, 0, 0xf0, 0, 0, 17, 0, 1, 0}); err != nil {
			t.Fatal(err)
		}
		c := s.dial()
		if got := c.logIn("ann", secret); got.ErrorCode != 0 || got.SessionLifetimeMillis != 0 {
			t.Fatalf("got %+v", got)
		}
		if used := s.shared.Budget.Used(); used != 0 {
			t.Errorf("unauthenticated clients hold %d bytes of the memory for requests", used)
		}
		for _, one := range []*client{silent, half, shaken} {
			one.expectEnd()
		}
		if code := codeOf(t, c.roundTrip(produceOf(9, -1, "orders", 0, batchOf("v")))); code != 0 {
			t.Errorf("who had logged in got %v", code)
		}
	})
}

// A check that takes long, or fails altogether, is the matter of one connection.
func TestTroubleWithALoginStaysWithIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		know := people(t)
		var asked atomic.Int32
		hold := make(chan struct{})
		s := serveLogins(t, conn.Settings{}, io.Discard, func(o *login.Options) {
			o.Find = func(user string, m users.Mechanism) (users.Credential, bool) {
				switch user {
				case "crash":
					panic("the check of a login fails")
				case "slow":
					asked.Add(1)
					<-hold
				}
				return know(user, m)
			}
		})
		slow := s.dial()
		slow.shake(1, login.ScramSHA256)
		slow.send(tokenOf("n,,n=slow,r=abc"))
		s.Eventually(func() bool { return asked.Load() == 1 })
		for range 3 {
			c := s.dial()
			c.shake(1, login.ScramSHA256)
			c.send(tokenOf("n,,n=crash,r=abc"))
			c.expectEnd()
		}
		if got := s.dial().logIn("ann", secret); got.ErrorCode != 0 {
			t.Errorf("got %+v", got)
		}
		_ = slow.Close()
		close(hold)
		s.Eventually(func() bool { return s.shared.Metrics.Open() <= 1 })
	})
}

// FuzzLogin sends what nobody would in the place of a login, behind each kind of handshake or none. The
// connection must end, let nobody in, and give back what it took.
func FuzzLogin(f *testing.F) {
	format := kmsg.NewRequestFormatter()
	for state, r := range []kmsg.Request{kmsg.NewPtrSASLHandshakeRequest(), tokenOf("n,,n=ann,r=abc"), tokenOf("\x00ann\x00x")} {
		f.Add(byte(state), format.AppendRequest(nil, r, 1))
	}
	f.Add(byte(2), []byte("\x00\x00\x00\x0en,,n=ann,r=abc"))
	f.Add(byte(4), []byte("\x00\x00\x00\x06\x00ann\x00x"))
	f.Fuzz(func(t *testing.T, state byte, data []byte) {
		synctest.Test(t, func(t *testing.T) {
			s := serveLogins(t, conn.Settings{MaxLogin: time.Second}, io.Discard, nil)
			c := s.dial()
			if mechanisms := login.Known(); state%6 > 0 {
				c.shake(int16(state%2), mechanisms[int(state)%len(mechanisms)])
			}
			_ = c.SetDeadline(time.Now().Add(patience))
			_, _ = c.Write(data) // the server may have closed already
			_, _ = c.Write(format.AppendRequest(nil, produceOf(9, -1, "orders", 0, batchOf("v")), 2))
			_ = c.Conn.(interface{ CloseWrite() error }).CloseWrite()
			if _, err := io.Copy(io.Discard, c); errors.Is(err, os.ErrDeadlineExceeded) {
				t.Fatal("the connection does not end")
			}
			if end := s.Replica("orders", 0).View().End(); end != 0 {
				t.Fatal("an unauthenticated client has written")
			}
			s.Eventually(func() bool { return s.shared.Budget.Used() == 0 })
		})
	})
}
