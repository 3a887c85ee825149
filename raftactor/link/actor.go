package link

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
)

// Intervals and timeouts of a link.
const (
	pingEvery     = 125 * time.Millisecond
	minBackOff    = 50 * time.Millisecond
	maxBackOff    = time.Second
	healthyAfter  = time.Second            // a link that was up for this long resets its backoff
	minAttemptAge = 100 * time.Millisecond // a Dial does not abort an attempt that is younger
	// warnAfter is how long a peer must be unreachable before a warning is logged, once. Nodes that are
	// started together connect sooner.
	warnAfter = 5 * time.Second
)

// DefaultTimeout applies to a Call without a Timeout.
const DefaultTimeout = 10 * time.Second

// Limits of calls.
const (
	maxCalls = 1024 // open on one link
	maxBody  = 64 << 20
)

// Config names the node that a link leads to.
type Config struct {
	Node    int32
	Address string // host:port; "": not known yet. It is tried again when one from SetAddress does not help
	Peers   *Peers
	Events  kit.Address // gets Up, Down, Refused
	Log     zerolog.Logger
	// Provisional says that Address is not from the configuration. The address of each connection replaces it,
	// because the former address of a node that has moved may belong to anybody.
	Provisional bool
}

// Name returns the name that a link is spawned with.
func Name(node int32) string { return fmt.Sprintf("link-%d", node) }

// Spec returns how to spawn a link.
func Spec(config Config) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{
				config: config, address: config.Address, timeout: minStepTimeout,
				backOff: kit.Restarts{Limit: kit.NoLimit, Min: minBackOff, Max: maxBackOff},
			}
		},
		Log: &config.Log,
		// The link keeps the deadlines of all calls, so their callers would not survive its replacement.
		Hang: kit.HangPolicy{Then: kit.Report, Affects: kit.AllCallers},
	}
}

// Actor keeps this node connected to one peer. See the package comment for its card.
type Actor struct {
	config  Config
	address string // the peer's newest known address
	first   bool   // the next attempt uses Config.Address instead
	at      string // address of the current attempt or connection
	peer    *peer
	now     func() time.Time
	backOff kit.Restarts
	timer   kit.Timer // of the backoff

	attempt uint64 // number of the current attempt; messages of older ones are ignored
	dialing bool
	dialed  time.Time     // when the attempt began
	timeout time.Duration // of its handshake; see timeouts.go
	again   bool          // dial once more, without a wait, when the attempt fails
	cause   *Dial         // the Dial that began the attempt, or nil
	abandon context.CancelFunc

	session *session // nil: the link is down
	since   time.Time
	lost    time.Time // when the link was lost, or the first attempt began
	warned  bool      // the warning has been logged

	calls    kit.Pending[uint64, Call]
	expiry   time.Time // when the next expire message is due; zero if none is
	expiring kit.Timer // the timer of that message
	lastCall uint64
	refusal  string // the last one that was reported
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case Dial:
		a.onDial(c, m)
	case SetAddress:
		a.onSetAddress(c, m)
	case Call:
		a.onCall(c, m)
	case Notice:
		a.onNotice(m)
	case Leaving:
		a.peer.leaving.Store(true)
	case returned:
		a.onReturned(m)
	case opened:
		a.onOpened(c, m)
	case ended:
		a.onEnded(c, m)
	case retry:
		a.onRetry(c, m)
	case expire:
		a.onExpire(c)
	case kit.Stopping:
		a.onStopping()
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	a.peer = a.config.Peers.add(a.config.Node, c.Self())
	a.lost, a.now = c.Now(), c.System().Now
	a.dial(c)
}

// Waiting implements kit.Waiter. Each backoff ends within a second, and each attempt within twice its
// timeout. The position of an attempt advances with the time until only two seconds of that are left.
func (a *Actor) Waiting() (string, uint64) {
	switch {
	case a.dialing:
		elapsed := min(a.now().Sub(a.dialed), 2*(a.timeout-minStepTimeout))
		return "its next attempt to connect", a.attempt + uint64(elapsed.Milliseconds())<<32
	case a.session == nil && a.at != "", a.session != nil && a.session.over.Load():
		return "its next attempt to connect", a.attempt
	case a.calls.Len() > 0 && !a.now().Before(a.expiry):
		return "the timeout of a call", uint64(a.expiry.UnixNano())
	}
	return "", 0
}

// dial cancels the current connection attempt and starts a new one.
func (a *Actor) dial(c *kit.Context) {
	a.forget()
	a.at = a.target()
	a.peer.address.Store(a.at)
	if a.at == "" {
		return
	}
	a.dialing, a.dialed, a.again, a.cause = true, c.Now(), false, nil
	a.peer.phase.Store(Dialing)
	d := &dialer{
		attempt: a.attempt, node: a.config.Node, address: a.at, timeout: a.timeout,
		peers: a.config.Peers, peer: a.peer, to: c.Self(),
	}
	if transport := a.config.Peers.options.Transport; transport != nil {
		a.abandon = d.over(transport)
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	a.abandon = cancel
	go d.run(ctx)
}

// target returns the address to dial. The configured address remains a fallback, because the addresses in the
// metadata are stale if all nodes were moved while the cluster was down. Only a connected quorum could update
// them.
func (a *Actor) target() string {
	if a.first && a.config.Address != "" {
		return a.config.Address
	}
	return a.address
}

// forget ends the current attempt or session. Its later messages are ignored.
func (a *Actor) forget() {
	a.attempt++
	a.dialing = false
	if a.abandon != nil {
		a.abandon()
	}
	if a.timer != nil {
		a.timer.Stop()
	}
	a.peer.phase.Store(Waiting)
}

func (a *Actor) onDial(c *kit.Context, m Dial) {
	a.backOff.Healthy()
	switch {
	case a.session != nil:
		if m.Instance != 0 && m.Instance != a.session.hello.Instance {
			a.down(c, errors.New("peer has restarted"))
			a.dialFor(c, m)
		}
	case a.dialing && a.keepsAttempt(c, m):
		a.again = true
	default:
		a.dialFor(c, m)
	}
}

// keepsAttempt reports whether the attempt under way is as likely to succeed as a new one: it is young, or it
// began when the same process of the peer was already known to listen.
//
// Age alone is not enough where a handshake takes longer than minAttemptAge. The hellos of two nodes cross,
// each node abandons its attempt just before the answer arrives, and the hellos of the new attempts cross
// again.
func (a *Actor) keepsAttempt(c *kit.Context, m Dial) bool {
	return c.Now().Sub(a.dialed) < minAttemptAge || a.cause != nil && *a.cause == m
}

func (a *Actor) dialFor(c *kit.Context, m Dial) {
	a.dial(c)
	a.cause = &m
}

func (a *Actor) onSetAddress(c *kit.Context, m SetAddress) {
	if m.Address == a.address {
		return
	}
	a.address, a.first = m.Address, false
	if a.session == nil {
		a.backOff.Healthy()
		a.dial(c)
	}
}

func (a *Actor) onRetry(c *kit.Context, m retry) {
	if m.attempt == a.attempt && a.session == nil && !a.dialing {
		a.dial(c)
	}
}

// onOpened marks the link as up: first in the published state, then by messages.
func (a *Actor) onOpened(c *kit.Context, m opened) {
	if m.attempt != a.attempt {
		m.session.close(nil)
		return
	}
	a.dialing, a.session, a.since, a.refusal, a.warned = false, m.session, c.Now(), "", false
	a.timeout = a.config.Peers.timeoutLike(a.since.Sub(a.dialed))
	if a.config.Provisional {
		a.config.Address = a.at
	}
	a.peer.leaving.Store(false)
	a.peer.connects.Add(1)
	a.peer.phase.Store(Linked)
	a.peer.session.Store(m.session)
	a.peer.closed.Store(0)
	h := m.session.hello
	c.Log().Info().Int32("peer", h.Node).Str("address", a.at).Str("build", h.Build).
		Stringer("state", h.State).Msg("link is up")
	a.config.Events.Tell(Up{Node: h.Node, Hello: h})
}

// onEnded handles a failed attempt or a lost connection, and schedules the next attempt.
func (a *Actor) onEnded(c *kit.Context, m ended) {
	if m.attempt != a.attempt {
		return
	}
	if a.session != nil {
		a.down(c, m.err)
	} else {
		a.failed(c, m.err)
	}
	a.redial(c)
}

// failed records why an attempt has failed, and sends the next one to the other address, if there are two.
// Operators must look at a refusal, and at a peer that stays away, so these are logged, but only once. The
// node that refuses at an outdated address may be any node.
func (a *Actor) failed(c *kit.Context, err error) {
	if expired, is := errors.AsType[*handshakeTimeoutError](err); is {
		a.timeout = a.config.Peers.timeoutAfter(expired)
	}
	newest := a.at == a.address
	a.first = newest && a.address != a.config.Address
	a.peer.lastError.Store(err.Error())
	level := zerolog.DebugLevel
	if !a.warned && c.Now().Sub(a.lost) >= warnAfter {
		a.warned, level = true, zerolog.WarnLevel
	}
	c.Log().WithLevel(level).Err(err).Int32("peer", a.config.Node).Str("address", a.at).
		Dur("for", c.Now().Sub(a.lost)).Msg("cannot connect to node")
	var refused refusal
	if !errors.As(err, &refused) || !newest {
		return
	}
	reason := err.Error() + refused.by.Cluster
	if a.refusal == reason {
		return
	}
	a.refusal = reason
	c.Log().Error().Err(err).Int32("peer", a.config.Node).Str("address", a.at).
		Msg("node does not accept the link")
	a.config.Events.Tell(Refused{Node: a.config.Node, Err: refused.error, By: refused.by})
}

// redial dials when the backoff is over, or at once if there is reason to.
func (a *Actor) redial(c *kit.Context) {
	if a.again {
		a.dial(c)
		return
	}
	wait, _ := a.backOff.Failed(c.Now()) // without a limit there is always a next time
	a.forget()
	a.timer = c.After(wait, retry{a.attempt})
}

// down marks the link as down: first in the published state, then by messages.
func (a *Actor) down(c *kit.Context, err error) {
	if c.Now().Sub(a.since) >= healthyAfter {
		a.backOff.Healthy()
	}
	level, text := zerolog.WarnLevel, "link is down"
	if a.peer.leaving.Load() {
		level, text = zerolog.InfoLevel, "link is down: the node has stopped"
	}
	c.Log().WithLevel(level).Err(err).Int32("peer", a.config.Node).Str("address", a.at).Msg(text)
	if !errors.Is(err, errSilent) {
		a.peer.closed.Store(c.Now().UnixNano())
	}
	a.lost = c.Now()
	a.lose(err)
}

func (a *Actor) lose(err error) {
	if err == nil {
		err = ErrDown
	}
	s := a.session
	a.session = nil
	a.peer.lastError.Store(err.Error())
	a.peer.session.Store(nil)
	a.peer.phase.Store(Waiting)
	a.peer.drops.Add(uint64(s.close(err)))
	for _, call := range a.calls.Drain() {
		call.Refuse(fmt.Errorf("%w: %w", ErrLost, err))
	}
	a.config.Events.Tell(Down{Node: a.config.Node, Err: err})
}

func (a *Actor) onStopping() {
	if a.peer == nil {
		return
	}
	if a.session != nil {
		a.lose(kit.ErrOutcomeUnknown)
	}
	a.forget()
	a.config.Peers.remove(a.peer)
}
