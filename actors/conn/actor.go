package conn

import (
	"cmp"
	"context"
	"net"
	"strconv"
	"sync"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/produce"
	"github.com/chronik-go/chronik/actors/request/share"
)

// Shared is what all connections of a broker have in common. It is built once and never changes.
type Shared struct {
	Env      *request.Env
	Budget   *kit.Budget // memory for requests that are not answered
	Sessions *fetch.Sessions
	Workers  share.Sessions // of share groups
	Metrics  *Metrics
	Settings Settings

	once       sync.Once
	spare      *kit.Budget // for one more request, see memory
	large      *kit.Budget // for large requests except Produce, and large answers
	largeSpare *kit.Budget
	strange    *kit.Budget // for large requests before the login
	login      *kit.Budget // for one more of them
}

// largePart is the part of the memory for requests that large ones may take beside it.
const largePart = 2

// strangePart is the part beside it for those who have not logged in.
const strangePart = 16

// open creates what depends on the settings, for the first connection.
func (s *Shared) open(settings *Settings) {
	s.once.Do(func() {
		s.spare = kit.NewBudget(int64(settings.MaxRequestBytes))
		s.large = kit.NewBudget(max(s.Budget.Total()/largePart, 1))
		s.largeSpare = kit.NewBudget(int64(settings.MaxRequestBytes))
		s.strange = kit.NewBudget(max(s.Budget.Total()/strangePart, maxLoginBytes))
		s.login = kit.NewBudget(maxLoginBytes)
	})
}

// Actor is one client connection. See the package comment for its card.
type Actor struct {
	shared   *Shared
	settings Settings
	door     *Door
	accepted net.Conn // of the network
	socket   net.Conn // the same, or the TLS connection over it
	writer   *writer
	client   request.Client
	validity login.Validity // of the SASL credential; nil without one
	visit    *visit
	throttle *throttle

	stop    context.Context // done when the connection closes: the reader waits no more
	end     context.CancelFunc
	credits chan struct{} // one for each request in flight
	share   *kit.Budget   // what this connection may hold of the broker's budget

	phase    phase
	slots    slots
	produces []queuedProduce // produce requests whose appends are not proposed yet, see produce.go
	parked   []received      // requests that wait until replies have left, oldest first
	ready    []reply         // in order, that were not given to the writer
	queued   int64           // memory of all replies that have not been sent
	writing  bool            // a flush is under way
	reading  bool            // the reader is at work
	replied  bool            // a reply has left
	fetching int             // fetches whose replies have not left
	begun    [kinds]int      // requests that are being answered, see order.go
	fetcher  kit.Address     // child that answers fetches, zero until the first
	sharer   kit.Address     // child that answers share requests, the same
	spawned  uint64          // children so far, for their names
	timer    kit.Timer       // of draining and lingering
	refusal  kit.Timer       // of a late answer, see greet
	expiry   kit.Timer       // of the client's token
	farewell string          // why a connection that ends in peace does so
}

// phase is how far the end of a connection has come.
//
//	phase      event                            next
//	serving    end of stream, Drain             draining
//	draining   last reply sent                  lingering
//	lingering  end of stream                    closed
//	any        error, patience ended            closed
//	closed     reader and writer are done       the actor stops
type phase uint8

const (
	serving   phase = iota
	draining        // no further request is begun; those in flight get their replies
	lingering       // our side is closed; the client reads the last replies and closes
	closed
)

// maxBatch bounds how many messages one turn takes; the replies of a turn leave in one write.
const maxBatch = 128

// Spec returns how to spawn the actor of an accepted socket, which belongs to it from then on.
func Spec(shared *Shared, socket net.Conn, door *Door, log *zerolog.Logger) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			a := newActor(shared, socket, door)
			return meteredActor{a, a.throttle}
		},
		Mailbox: kit.Batched(maxBatch),
		Log:     log,
	}
}

func newActor(shared *Shared, socket net.Conn, door *Door) *Actor {
	settings := shared.Settings.withDefaults()
	shared.open(&settings)
	boundSocket(socket, settings.SocketBytes)
	accepted := socket
	if door.TLS != nil {
		socket = secure(accepted, door.TLS)
	}
	a := &Actor{
		shared: shared, settings: settings, door: door, accepted: accepted, socket: socket, farewell: endedDrained,
		writer: newWriter(socket, settings.MaxWriteStall, shared),
		client: request.Client{
			Host: HostOf(socket.RemoteAddr()), Listener: door.Name,
			Principal: cmp.Or(door.Principal, request.Anonymous), Groups: door.Groups,
		},
		credits: make(chan struct{}, settings.MaxInFlight),
		share:   kit.NewBudget(settings.MaxHeldBytes),
	}
	a.stop, a.end = context.WithCancel(context.Background())
	a.throttle = newThrottle(a)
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
		a.onStopping()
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
		if culprit, ok := messages[handled].(received); ok {
			culprit.Refuse(kit.ErrStopped)
		}
		for _, message := range messages[handled+1:] {
			if m, ok := message.(kit.Refusable); ok {
				m.Refuse(kit.ErrStopped)
			}
		}
	}()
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
	case identified:
		a.onIdentified(c, m)
	case CheckCredential:
		a.checkCredential(c)
	case kill:
		a.disconnect(c, endedKilled, errKilled)
	case produce.Verified:
		a.onVerified(c, m)
	case produce.Done:
		a.onWritten(c, m)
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
	case gaveUp:
		a.noteRefusal(c, m.way, m.refusal)
	case refused:
		a.onRefused(c, m)
	case Drain:
		a.drain(c, m.Within)
	case patienceEnded:
		a.close(c, endedDrained, nil)
	}
}

// onStarted starts the reader, which is the connection's only goroutine while it is idle.
func (a *Actor) onStarted(c *kit.Context) {
	a.shared.Metrics.open.Add(1)
	a.appear(c)
	r := &reader{
		socket: a.socket, to: c.Self(), credits: a.credits, stop: a.stop,
		memory: a.memoryOf(a.shared.Budget, a.shared.spare), large: a.memoryOf(a.shared.large, a.shared.largeSpare),
		strange:  a.memoryOf(a.shared.strange, a.shared.login),
		settings: &a.settings, metrics: a.shared.Metrics, env: a.shared.Env, throttle: a.throttle, door: a.door,
	}
	a.reading = true
	a.start(r.run)
}

// runner is a socket that runs the goroutines of its connection itself. Simulated ones do, so that nothing
// happens at a moment that no seed decides.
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

// spawn makes a child for a request. A client is free to use one correlation id again and again, so the
// name also counts.
func (a *Actor) spawn(c *kit.Context, kind string, correlation int32, spec kit.Spec) kit.Address {
	a.spawned++
	name := make([]byte, 0, 32)
	name = append(append(name, kind...), '-')
	name = strconv.AppendUint(name, uint64(uint32(correlation)), 10)
	name = strconv.AppendUint(append(name, '.'), a.spawned, 10)
	return c.Spawn(string(name), a.throttle.metered(spec))
}
