package localactor

import (
	"strconv"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/local"
	"github.com/chronik-go/chronik/actors/local/pull"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/produce"
	"github.com/chronik-go/chronik/internal/holdings"
)

// Options holds the dependencies of the local actor, which the broker provides. Env is the node's state for
// request handlers, and Sessions is its cache of fetch sessions.
type Options struct {
	Env      *request.Env
	Sessions *fetch.Sessions
	// Budget is the request memory, which is shared with all client connections.
	Budget *kit.Budget
	// Listener names the listener whose advertised addresses appear in responses.
	Listener string
	Log      zerolog.Logger
}

// Actor handles Kafka requests from callers in the same process. The package comment lists its messages.
type Actor struct {
	options Options
	pull    pull.Options
	client  request.Client
	last    uint64              // number of the newest request
	open    map[uint64]*pending // by number
	byChild map[string]uint64   // id of a child actor → number of its request
	writers produce.Writers
	watches map[watchKey]kit.Address
	// held has the Produce that is being verified and those queued behind it.
	held  map[orderKey][]uint64
	drain *Drain // nil: not draining

	holdings holdings.Set
	pulls    map[kit.Address]kit.Request // the Fetch or Watch of each pull actor
}

// pending is a request that waits for its child.
type pending struct {
	produce local.Produce // either produce or request is set
	request local.Request
	cost    int64 // bytes taken from the budget
	child   kit.Address
	writing *writing // nil unless it is a Produce
	holding holdings.Holding
	budget  *kit.Budget
}

// watchKey names a Watch.
type watchKey struct {
	who   kit.Address
	token uint64
}

// clientID is the client id of requests of this process, in quotas and logs.
const clientID = "embedded"

// Spec returns the specification with which the broker spawns the local actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{
				options: options,
				pull: pull.Options{
					Env: options.Env, Sessions: options.Sessions, Listener: options.Listener, Log: options.Log,
				},
				client: request.Client{ID: clientID, Host: clientID, Listener: options.Listener},
				open:   make(map[uint64]*pending), byChild: make(map[string]uint64),
				watches: make(map[watchKey]kit.Address), held: make(map[orderKey][]uint64),
				pulls: make(map[kit.Address]kit.Request),
			}
		},
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.SomeCallers},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		c.OnReplace(a.holdings.Close)
	case local.Produce:
		a.onProduce(c, m)
	case local.Request:
		a.onRequest(c, m)
	case pull.Fetch:
		a.pulls[c.Spawn(a.name("pull"), pull.FetchSpec(&a.pull, m))] = m
	case pull.Watch:
		a.onWatch(c, m)
	case pull.Next:
		a.watches[watchKey{m.ReplyTo, m.Token}].Tell(m)
	case local.Unwatch:
		a.onUnwatch(watchKey{m.ReplyTo, m.Token})
	case produce.Verified:
		a.onVerified(c, m)
	case produce.Done:
		a.onWritten(c, m)
	case request.Done:
		a.onCalled(m)
	case produce.Sweep:
		a.writers.Sweep(c)
	case request.Abandon:
		a.onAbandon(c)
	case Drain:
		a.drain = &m
		c.After(m.Within, drainExpired{})
		a.maybeDrained(len(a.open))
	case drainExpired:
		a.maybeDrained(0)
	case kit.ChildFailed:
		a.onChildFailed(c, m)
	case kit.Terminated:
		a.onTerminated(m)
	case kit.Stopping:
		a.onStopping()
	}
}

// name returns the name of the next child of a kind.
func (a *Actor) name(kind string) string {
	a.last++
	return kind + "-" + strconv.FormatUint(a.last, 10)
}

// onWatch starts a watch. It replaces an earlier watch with the same caller and token.
func (a *Actor) onWatch(c *kit.Context, m pull.Watch) {
	if m.ReplyTo.IsZero() {
		return // there is no caller to send Next
	}
	key := watchKey{m.ReplyTo, m.Token}
	a.onUnwatch(key)
	a.watches[key] = c.Spawn(a.name("pull"), pull.WatchSpec(&a.pull, m))
	a.pulls[a.watches[key]] = m
}

func (a *Actor) onUnwatch(key watchKey) {
	if one, known := a.watches[key]; known {
		delete(a.watches, key)
		one.Tell(pull.End{})
	}
}

// onChildFailed fails the request of a child that has panicked or hung. A pull actor fails its own request,
// unless it hangs before it has started.
func (a *Actor) onChildFailed(c *kit.Context, m kit.ChildFailed) {
	a.writers.OnFailed(m.Who)
	if number, known := a.byChild[m.Who.ID()]; known {
		a.fail(c, number)
	}
	_, hung := m.Reason.(*kit.HangError)
	if _, starting := m.Message.(kit.Started); hung && starting && a.pulls[m.Who] != nil {
		a.pulls[m.Who].Refuse(errFailed)
	}
}

// onTerminated forgets a watch that has ended.
func (a *Actor) onTerminated(m kit.Terminated) {
	delete(a.pulls, m.Who)
	for key, one := range a.watches {
		if one.Equal(m.Who) {
			delete(a.watches, key)
			return
		}
	}
}

// take removes and returns a pending request. It returns nil if the request has had its reply.
func (a *Actor) take(number uint64) *pending {
	one := a.open[number]
	if one == nil {
		return nil
	}
	delete(a.open, number)
	delete(a.byChild, one.child.ID())
	if one.holding.Take() && one.cost > 0 {
		a.options.Budget.Release(one.cost)
	}
	a.maybeDrained(len(a.open))
	return one
}

// maybeDrained answers a Drain when there is nothing more to wait for.
func (a *Actor) maybeDrained(left int) {
	if a.drain != nil && left == 0 {
		a.drain.ReplyTo.Tell(Drained{})
		a.drain = nil
	}
}

// refuse answers a request with an error.
func (a *Actor) refuse(number uint64, err error) {
	if refused := a.take(number); refused != nil {
		refused.refuse(err)
	}
}

func (a *Actor) onStopping() {
	for number := range kit.InOrder(a.open) {
		a.refuse(number, errFailed)
	}
}
