package conn_test

import (
	"cmp"
	"context"
	"net"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/storage/vfs"
)

// patience is how long a test waits in virtual time. It is shorter than the default timeouts of a connection, so
// that none of them brings about what the test waits for.
const patience = 20 * time.Second

// budget is the memory that a test server has for requests.
const budget = 64 << 20

// network connects a test server with its clients.
type network struct {
	listen func(ctx context.Context, network, address string) (net.Listener, error)
	dial   func(ctx context.Context, network, address string) (net.Conn, error)
	wait   time.Duration // for what must happen
	// timeout replaces the default timeouts of a connection unless it is 0.
	timeout time.Duration
	system  kit.SystemConfig // of the server
}

// inMemory returns the network for tests in the virtual time of testing/synctest.
func inMemory() network {
	n := memnet.New()
	return network{listen: n.Listen, dial: n.DialContext, wait: patience}
}

// loopback returns the network for tests of what only the kernel does: sendfile, writes that do not wait, and
// resets. Tests with zstd use it too, because package batch pools encoders and decoders, whose channels cannot pass
// from one bubble to the next. These tests run in real time, so no timeout of a connection ends before their deadline.
func loopback() network {
	return network{dial: new(net.Dialer).DialContext, wait: kittest.Deadline, timeout: 2 * kittest.Deadline}
}

// server is a listener in front of a test broker.
type server struct {
	*requesttest.Broker
	network  network
	shared   *conn.Shared
	listener kit.Address
	events   *kittest.Probe
	addr     string
	t        testing.TB
}

// serve starts a server in memory. It must be called in a bubble of testing/synctest.
func serve(t testing.TB, fs vfs.FS, settings conn.Settings) *server {
	return serveLogging(t, fs, settings, zerolog.Nop())
}

// serveTCP starts a server on a loopback socket.
func serveTCP(t testing.TB, fs vfs.FS, settings conn.Settings) *server {
	return serveAt(t, loopback(), conn.ListenerConfig{Name: "test"}, fs, settings, zerolog.Nop())
}

func serveLogging(t testing.TB, fs vfs.FS, settings conn.Settings, log zerolog.Logger) *server {
	return serveAt(t, inMemory(), conn.ListenerConfig{Name: "test"}, fs, settings, log)
}

func serveAt(t testing.TB, n network, listenerConfig conn.ListenerConfig, fs vfs.FS, settings conn.Settings, log zerolog.Logger) *server {
	s := &server{Broker: requesttest.NewWithSystem(t, fs, n.system), network: n, t: t}
	settings.MaxRequestBytes = cmp.Or(settings.MaxRequestBytes, 16<<20)
	for _, timeout := range []*time.Duration{
		&settings.MaxLogin, &settings.MaxStall, &settings.MaxWriteStall, &settings.HalfCloseTimeout,
	} {
		*timeout = cmp.Or(*timeout, n.timeout)
	}
	sessions, memory := fetch.NewSessions(0, 1), kit.NewBudget(budget)
	s.shared = &conn.Shared{
		Env: s.Env, Budget: memory, Sessions: sessions, Settings: settings,
		Metrics: conn.NewMetrics(prometheus.NewRegistry(), sessions, memory), Faults: new(requestfault.Set),
	}
	s.events = kittest.NewProbe(s.System, "events")
	s.listener = s.System.Spawn("listener-test", listener.Spec(listener.Options{
		Config: listenerConfig, Address: "127.0.0.1:0", Listen: n.listen, Events: s.events.Address, Shared: s.shared, Log: log,
	}))
	bound := kittest.Expect[listener.Bound](t, s.events, n.wait)
	if bound.Err != nil {
		t.Fatal(bound.Err)
	}
	s.addr = bound.Addr.String()
	t.Cleanup(s.close)
	return s
}

// close stops the listener and checks that everything that connections held was given back.
func (s *server) close() {
	ctx, cancel := context.WithTimeout(context.Background(), s.network.wait)
	defer cancel()
	if err := s.System.StopAndWait(ctx, s.listener); err != nil {
		s.t.Error(err)
	}
	s.Eventually(func() bool { return s.shared.Budget.Used() == 0 })
}

// franz returns a client of franz-go, which the caller closes.
func (s *server) franz(options ...kgo.Opt) *kgo.Client {
	s.t.Helper()
	cl, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.addr), kgo.Dialer(s.network.dial))...)
	if err != nil {
		s.t.Fatal(err)
	}
	return cl
}
