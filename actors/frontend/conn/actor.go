package conn

import (
	"cmp"
	"context"
	"net"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/produce"
	"github.com/chronik-go/chronik/actors/request/share"
	"github.com/chronik-go/chronik/internal/holdings"
	"github.com/chronik-go/chronik/internal/rawio"
	"github.com/chronik-go/chronik/internal/slotpool"
)

// Shared is the state that all connections of a broker share. Its fields are set once.
type Shared struct {
	Env           *request.Env
	Budget        *kit.Budget // memory for outstanding requests
	Sessions      *fetch.Sessions
	ShareSessions share.Sessions // of share groups
	Metrics       *Metrics
	Settings      Settings
	Faults        *requestfault.Set // nil: no faults are injected

	once         sync.Once
	spare        *kit.Budget // reserve for one more request; see memory
	large        *kit.Budget // for large requests except Produce, and large answers
	largeSpare   *kit.Budget
	preAuth      *kit.Budget // for large requests before authentication
	preAuthSpare *kit.Budget // reserve for one more of those
	handshakes   *slotpool.Pool

	connections atomic.Uint64 // counts those of all listeners
	committers  committers
}

// largePart is the divisor of Shared.Budget that gives the additional budget for large requests and
// responses.
const largePart = 2

// preAuthPart is the divisor of Shared.Budget that gives the additional budget for unauthenticated clients.
const preAuthPart = 16

// open creates the additional budgets when the first connection arrives.
func (s *Shared) open(settings *Settings) {
	s.once.Do(func() {
		s.spare = kit.NewBudget(int64(settings.MaxRequestBytes))
		s.large = kit.NewBudget(max(s.Budget.Total()/largePart, 1))
		s.largeSpare = kit.NewBudget(int64(settings.MaxRequestBytes))
		s.preAuth = kit.NewBudget(max(s.Budget.Total()/preAuthPart, maxLoginBytes))
		s.preAuthSpare = kit.NewBudget(maxLoginBytes)
		s.handshakes = slotpool.NewPool(runtime.GOMAXPROCS(0))
	})
}

// Actor is one client connection. See the package comment for its card.
type Actor struct {
	shared   *Shared
	settings Settings
	config   *ListenerConfig
	accepted net.Conn // the raw socket
	socket   net.Conn // the same, or the TLS connection over it
	writer   *writer
	client   request.Client
	stats    *stats
	throttle *throttle

	stop    context.Context // done when the connection closes: the reader waits no more
	end     context.CancelFunc
	credits chan struct{} // one for each request in flight
	share   *kit.Budget   // this connection's limit within the broker's budget

	phase      phase
	reading    bool // the reader goroutine is running
	pipeline   pipeline
	produces   produceQueue
	children   children
	closing    gracefulClose
	credential credential
	redirect   redirect
	order      connectionOrder
	injection  injection
	awaited    awaitedOffsets

	// The following fields serve hangs.go.
	holdings holdings.Set
	listed   *holdings.Holding // the entry among the open connections
}

// phase is the lifecycle state of a connection.
//
//	phase      event                            next
//	serving    end of stream, Drain             draining
//	draining   last reply sent                  lingering
//	lingering  end of stream                    closed
//	any        error, close deadline            closed
//	closed     reader and writer are done       the actor stops
type phase uint8

const (
	serving   phase = iota
	draining        // no further request is begun; those in flight get their replies
	lingering       // our side is closed; the client reads the last replies and closes
	closed
)

// maxBatch bounds the messages that the actor handles in one batch. The replies of a batch are sent in one
// write.
const maxBatch = 128

// Spec returns the kit.Spec of the actor of an accepted socket, which belongs to it from then on.
func Spec(shared *Shared, socket net.Conn, config *ListenerConfig, log *zerolog.Logger) kit.Spec {
	number := shared.connections.Add(1) // here, because the actors start in any order
	return kit.Spec{
		New: func() kit.Actor {
			a := newActor(shared, socket, config)
			a.order.Number = number
			return meteredActor{a, a.throttle}
		},
		Mailbox: kit.Batched(maxBatch),
		Log:     log,
		Hang:    kit.HangPolicy{Then: kit.Replace, Affects: kit.OneCaller},
	}
}

func newActor(shared *Shared, socket net.Conn, config *ListenerConfig) *Actor {
	settings := shared.Settings.withDefaults()
	shared.open(&settings)
	boundSocket(socket, settings.SocketBytes)
	accepted := socket
	if socket = rawio.Wrap(accepted); config.TLS != nil {
		socket = secure(socket, config.TLS)
	}
	a := &Actor{
		shared: shared, settings: settings, config: config, accepted: accepted, socket: socket,
		closing: gracefulClose{reason: endedDrained},
		writer:  newWriter(socket, settings.MaxWriteStall, shared),
		client: request.Client{
			Host: HostOf(socket.RemoteAddr()), Listener: config.Name,
			Principal: cmp.Or(config.Principal, request.Anonymous), Groups: config.Groups,
			Tenants: shared.Env.Tenants.Account(),
		},
		credits: make(chan struct{}, settings.MaxInFlight),
		share:   kit.NewBudget(settings.MaxHeldBytes),
	}
	a.stop, a.end = context.WithCancel(context.Background())
	a.throttle = newThrottle(a)
	a.children.throttle = a.throttle
	return a
}

// boundSocket limits the kernel buffers for unread requests and unsent replies.
func boundSocket(socket net.Conn, bytes int) {
	if buffered, ok := socket.(interface {
		SetReadBuffer(bytes int) error
		SetWriteBuffer(bytes int) error
	}); ok && bytes > 0 {
		_ = buffered.SetReadBuffer(bytes) // both fail only on a socket that is closed
		_ = buffered.SetWriteBuffer(bytes)
	}
}

// HostOf returns the host of a client's address.
func HostOf(address net.Addr) string {
	if host, _, err := net.SplitHostPort(address.String()); err == nil {
		return host
	}
	return address.String()
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case kit.Batch:
		a.onBatch(c, m.Messages)
	case kit.ChildFailed:
		a.onChildFailed(c, m)
		a.proceed(c)
	case kit.Stopping:
		a.onStopping(c)
	}
}

// onBatch handles the messages of a turn. If one of them makes the actor fail, the memory and files that the
// others carry are still released, since nobody else will see them.
func (a *Actor) onBatch(c *kit.Context, messages []any) {
	handled, whole := 0, false
	defer func() {
		if whole {
			return
		}
		if failed, ok := messages[handled].(received); ok {
			failed.Refuse(kit.ErrStopped)
		}
		for _, message := range messages[handled+1:] {
			if m, ok := message.(kit.Request); ok {
				m.Refuse(kit.ErrStopped)
			}
		}
	}()
	if len(messages) == 1 && len(a.pipeline.parked) == 0 && len(a.produces) == 0 {
		c.HandOff() // No validation of another request follows the messages that this one causes.
	}
	for handled = range messages {
		a.on(c, messages[handled])
	}
	a.proceed(c)
	whole = true
}

func (a *Actor) on(c *kit.Context, message any) {
	switch m := message.(type) {
	case received:
		a.onReceived(c, m)
	case authenticated:
		a.onAuthenticated(c, m)
	case CheckCredential:
		a.checkCredential(c)
	case kill:
		a.disconnect(c, endedKilled, errKilled)
	case produce.Verified:
		a.onVerified(c, m)
	case produce.Done:
		a.onWritten(c, m)
	case produce.Sweep:
		a.children.writers.Sweep(c)
	case fetch.Waits:
		a.onWaits(m)
	case fetch.Done:
		a.onFetched(m)
	case request.Done:
		a.onCalled(c, m)
	case flushed:
		a.onFlushed(c, m)
	case readEnded:
		a.onReadEnded(c, m)
	case authAbandoned:
		a.logAuthFailure(c, m.mechanism, m.refusal)
	case authFailed:
		a.onAuthFailed(c, m)
	case request.Abandon:
		a.onAbandon(c)
	case checkDelays:
		a.injection.checkDelays()
	case delayOver:
		a.injection.onDelayOver(m)
	case share.SessionChanged:
		a.injection.onSessionChanged(m)
	case checkOffsets:
		a.awaited.check(c, a.shared.Env)
	case interbroker.Answered:
		if a.awaited.areOverdue(m) {
			a.drain(c, lingerTime)
		}
	case Drain:
		a.injection.stop()
		a.drain(c, m.Within)
	case closeDeadline:
		a.close(c, endedDrained, nil)
	}
}

// onStarted starts the reader, which is the connection's only goroutine while it is idle.
func (a *Actor) onStarted(c *kit.Context) {
	c.OnReplace(a.onReplaced)
	a.order.Opened = c.Now()
	a.registerStats(c)
	r := &reader{
		socket: a.socket, to: c.Self(), credits: a.credits, stop: a.stop,
		holdings: &a.holdings,
		memory:   a.memoryOf(a.shared.Budget, a.shared.spare),
		large:    a.memoryOf(a.shared.large, a.shared.largeSpare),
		preAuth:  a.memoryOf(a.shared.preAuth, a.shared.preAuthSpare), handshakes: a.shared.handshakes,
		settings: &a.settings, metrics: a.shared.Metrics, env: a.shared.Env, throttle: a.throttle, config: a.config,
	}
	a.reading = true
	a.start(r.run)
}

// runner is a socket that schedules the goroutines of its connection. Simulated sockets implement it, to
// keep a simulation deterministic.
type runner interface{ Run(func()) }

// start starts a goroutine.
func (a *Actor) start(run func()) {
	if r, own := a.accepted.(runner); own {
		r.Run(run)
		return
	}
	go run()
}

func (a *Actor) memoryOf(broker, spare *kit.Budget) memory {
	return memory{
		broker: broker, own: a.share, spare: spare, stop: a.stop,
		longest: a.settings.MaxBudgetWait, metrics: a.shared.Metrics,
	}
}

// children are the actors that answer the requests of a connection.
//
// Invariant: there is at most one fetch actor and one share actor, and no name is used twice.
type children struct {
	throttle     *throttle   // is charged with their handling time
	fetcher      kit.Address // answers fetches; zero until the first
	shareFetcher kit.Address // answers share requests; zero until the first
	writers      produce.Writers
	spawned      uint64
}

// spawn starts a child for a request. Its name includes a counter, since clients may reuse correlation ids.
func (s *children) spawn(c *kit.Context, kind string, correlation int32, spec kit.Spec) kit.Address {
	s.spawned++
	name := make([]byte, 0, 32)
	name = append(append(name, kind...), '-')
	name = strconv.AppendUint(name, uint64(uint32(correlation)), 10)
	name = strconv.AppendUint(append(name, '.'), s.spawned, 10)
	made, throttle := spec.New, s.throttle
	spec.New = func() kit.Actor { return meteredActor{made(), throttle} }
	return c.Spawn(string(name), spec)
}

func (s *children) tellFetchers(message any) {
	s.fetcher.Tell(message)
	s.shareFetcher.Tell(message)
}

func (s *children) isFetcher(who kit.Address) bool {
	return who.Equal(s.fetcher) || who.Equal(s.shareFetcher)
}
