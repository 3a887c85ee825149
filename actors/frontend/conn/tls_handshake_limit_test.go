package conn_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/storage/vfs"
)

// tlsFixture is a connection on a listener with TLS and SASL. It is for virtual time, in which the share for
// handshakes does not fill up again while somebody computes.
type tlsFixture struct {
	t        *testing.T
	town     *authority
	auth     *login.Authenticator
	registry *prometheus.Registry
	accepted *serverSocket
}

var clientAddress = netip.MustParseAddrPort("10.0.0.2:2")

// serverSocket is the broker's end of a connection from clientAddress.
type serverSocket struct {
	net.Conn
	reset atomic.Bool
}

func (s *serverSocket) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(clientAddress) }

func (s *serverSocket) SetLinger(seconds int) error {
	s.reset.Store(seconds == 0)
	return nil
}

func newTLSFixture(t *testing.T) *tlsFixture {
	auth := login.New(login.Options{Mechanisms: login.Known(), Find: people(t), Reauthenticate: func() time.Duration { return time.Hour }})
	return &tlsFixture{t: t, town: newAuthority(t), auth: auth, registry: prometheus.NewRegistry()}
}

// connect returns the client's end, without TLS yet. It may be called once.
func (d *tlsFixture) connect() *client {
	d.t.Helper()
	network := memnet.New()
	port, err := network.Listen(d.t.Context(), "tcp", "10.0.0.1:1")
	if err != nil {
		d.t.Fatal(err)
	}
	defer port.Close()
	near, err := network.DialContext(d.t.Context(), "tcp", "10.0.0.1:1")
	if err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(func() { _ = near.Close() })
	far, err := port.Accept()
	if err != nil {
		d.t.Fatal(err)
	}
	d.accepted = &serverSocket{Conn: far}
	b := requesttest.New(d.t, vfs.NewMem())
	sessions, memory := fetch.NewSessions(0, 1), kit.NewBudget(budget)
	shared := &conn.Shared{
		Env: b.Env, Budget: memory, Sessions: sessions,
		Metrics: conn.NewMetrics(d.registry, sessions, memory),
	}
	listenerConfig := &conn.ListenerConfig{Name: "test", TLS: d.town.server(tls.NoClientCert), Authenticator: d.auth}
	b.System.Spawn("conn-1", conn.Spec(shared, d.accepted, listenerConfig, kittest.NoLog))
	synctest.Wait()
	return &client{Conn: near, t: d.t, format: kmsg.NewRequestFormatter()}
}

// takeHandshake takes one of the share for good.
func takeHandshake(ctx context.Context, auth *login.Authenticator) bool {
	_, ok := auth.AwaitHandshake(ctx, clientAddress.Addr())
	return ok
}

// handshakesLeft returns how many there are to be had without waiting, and uses them up.
func handshakesLeft(ctx context.Context, auth *login.Authenticator) (left int) {
	for begun := time.Now(); takeHandshake(ctx, auth) && time.Since(begun) == 0; {
		left++
	}
	return left
}

// owedAfter returns how many handshakes a client has not repaid when it has talked and left.
func owedAfter(t *testing.T, talk func(c *client, config *tls.Config)) int {
	d := newTLSFixture(t)
	takeHandshake(t.Context(), d.auth) // a full share would hide a refund too many
	talk(d.connect(), d.town.client())
	synctest.Wait()
	left := handshakesLeft(t.Context(), d.auth)
	return handshakesLeft(t.Context(), login.New(login.Options{})) - 1 - left
}

func TestOnlyHandshakesThatLeadToNoLoginUseTheShare(t *testing.T) {
	mustLogIn := func(c *client) {
		if got := c.logIn("ann", secret); got.ErrorCode != 0 {
			c.t.Fatalf("got %+v", got)
		}
	}
	for name, one := range map[string]struct {
		talk func(c *client)
		owed int
	}{
		"a login":          {mustLogIn, 0},
		"a renewed login":  {func(c *client) { mustLogIn(c); mustLogIn(c) }, 0},
		"a bare token":     {func(c *client) { c.shake(0, login.Plain); c.bare("\x00ann\x00" + secret) }, 0},
		"a wrong password": {func(c *client) { c.shake(1, login.Plain); c.send(tokenOf("\x00ann\x00x")) }, 1},
		"half a login":     {func(c *client) { c.shake(1, login.ScramSHA256); c.token("n,,n=ann,r=abc") }, 1},
		"no login":         {func(c *client) { c.roundTrip(kmsg.NewPtrApiVersionsRequest()) }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				owed := owedAfter(t, func(c *client, config *tls.Config) {
					one.talk(c.secure(config))
					synctest.Wait()
					_ = c.Close() // the broker may have closed already
				})
				if owed != one.owed {
					t.Errorf("%d handshakes are owed, want %d", owed, one.owed)
				}
			})
		})
	}
}

// Load balancers look all the time whether the port is open, and may have the address of all clients.
func TestALookAtThePortDoesNotUseTheShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if owed := owedAfter(t, func(c *client, _ *tls.Config) { _ = c.Close() }); owed != 0 {
			t.Errorf("%d handshakes are owed, and none was made", owed)
		}
	})
}

func TestAHandshakeThatTheClientBreaksOffUsesTheShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		owed := owedAfter(t, func(c *client, _ *tls.Config) {
			if tls.Client(c.Conn, newAuthority(t).client()).Handshake() == nil {
				t.Error("the client trusts a broker of another authority")
			}
		})
		if owed != 1 {
			t.Errorf("%d handshakes are owed, want 1", owed)
		}
	})
}

// The client should try again, and the operator should not look for a fault in the certificates.
func TestWhoGetsNoHandshakeIsResetAndCountedAsBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newTLSFixture(t)
		for range 2 * handshakesLeft(t.Context(), d.auth) {
			takeHandshake(t.Context(), d.auth)
		}
		for full := new(atomic.Bool); !full.Load(); synctest.Wait() {
			go func() { full.Store(!takeHandshake(t.Context(), d.auth)) }()
		}
		d.connect().expectEnd()
		if !d.accepted.reset.Load() {
			t.Error("the connection was closed without a reset")
		}
		if got := d.results(); got != "busy:1 " {
			t.Errorf("the handshakes are counted as %q, want one that is busy", got)
		}
	})
}

// results returns what the metric says of handshakes.
func (d *tlsFixture) results() (all string) {
	families, err := d.registry.Gather()
	if err != nil {
		d.t.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() != "chronik_tls_handshakes_total" {
			continue
		}
		for _, one := range family.GetMetric() {
			all += fmt.Sprintf("%s:%v ", one.GetLabel()[1].GetValue(), one.GetCounter().GetValue())
		}
	}
	return all
}
