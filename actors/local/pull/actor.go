package pull

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
)

// Options holds the dependencies that all pull actors of a node share. Env is the node's state for request
// handlers, and Sessions is its cache of fetch sessions.
type Options struct {
	Env      *request.Env
	Sessions *fetch.Sessions
	// Listener names the listener whose advertised addresses appear in leader hints.
	Listener string
	Log      zerolog.Logger
}

// Bounds of a Watch.
const (
	watchWait   = time.Minute // of one long poll
	nextTimeout = 5 * time.Minute
)

const defaultMaxBytes = 1 << 20

// version is the last version of the Fetch API that identifies topics by name.
const version = 12

// Actor serves one Fetch or one Watch. The package comment lists its messages and states.
type Actor struct {
	options *Options
	query   Fetch
	isWatch bool // it is a Watch
	fetcher kit.Address
	reading bool
	turn    uint64
	timer   kit.Timer // the deadline for the caller's Next

	// owed is the reply that the caller gets if the actor is replaced, or nil after the last reply.
	owed atomic.Pointer[Fetched]
}

var hangPolicy = kit.HangPolicy{Then: kit.Replace, Affects: kit.OneCaller, Disk: true}

// FetchSpec returns the specification of an actor that serves m and then stops.
func FetchSpec(options *Options, m Fetch) kit.Spec {
	return kit.Spec{New: func() kit.Actor { return newActor(options, m) }, Log: &options.Log, Hang: hangPolicy}
}

// WatchSpec returns the specification of an actor that serves m until the watch ends.
func WatchSpec(options *Options, m Watch) kit.Spec {
	query := Fetch{
		Topic: m.Topic, Partition: m.Partition, Offset: m.Offset, MaxBytes: m.MaxBytes, Committed: m.Committed,
		MinBytes: 1, Wait: watchWait, ReplyTo: m.ReplyTo, Token: m.Token,
	}
	return kit.Spec{
		New: func() kit.Actor {
			a := newActor(options, query)
			a.isWatch = true
			return a
		},
		Log:  &options.Log,
		Hang: hangPolicy,
	}
}

// newActor returns an actor that already owes a reply, so that the caller gets one even if the actor fails
// to start.
func newActor(options *Options, query Fetch) *Actor {
	return &Actor{options: options, query: query, reading: true}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case fetch.Done:
		a.onFetched(c, m)
	case Next:
		a.onNext()
	case End:
		a.reading = false // the rest is not needed
		a.owed.Store(nil)
		c.Stop(c.Self())
	case expired:
		a.onExpired(c, m)
	case kit.Terminated:
		a.onTerminated(c, m)
	case kit.ChildFailed:
		a.fail(c, fmt.Errorf("read of %s-%d failed: %w", a.query.Topic, a.query.Partition, kit.ErrStopped))
	case kit.Stopping:
		a.onStopping(c)
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	if a.query.MaxBytes <= 0 {
		a.query.MaxBytes = defaultMaxBytes
	}
	if a.isWatch {
		c.Watch(a.query.ReplyTo)
	}
	o := a.options
	a.fetcher = c.Spawn("fetch-1", fetch.Spec(o.Env, o.Sessions, request.Client{Listener: o.Listener}, &o.Log))
	a.oweReply()
	c.OnReplace(a.sendOwed)
	a.read()
}

func (a *Actor) oweReply() {
	a.owed.Store(&Fetched{Token: a.query.Token, Next: a.query.Offset, Err: kit.ErrStopped})
}

// sendOwed may run beside a hung turn.
func (a *Actor) sendOwed() {
	if owed := a.owed.Load(); owed != nil {
		a.reply(*owed)
	}
}

func (a *Actor) reply(got Fetched) {
	if a.isWatch {
		a.query.ReplyTo.Tell(Arrived{got})
	} else {
		a.query.ReplyTo.Tell(got)
	}
	if !a.isWatch || got.Err != nil {
		a.owed.Store(nil)
	} else {
		a.oweReply()
	}
}

func (a *Actor) read() {
	a.reading = true
	a.turn++
	a.fetcher.Tell(fetch.Read{Slot: a.turn, Request: a.request()})
}

// request returns the equivalent fetch request of a client.
func (a *Actor) request() *protocol.Request {
	body := kmsg.NewPtrFetchRequest()
	body.Version, body.SessionEpoch = version, -1 // no session
	body.MinBytes, body.MaxBytes = a.query.MinBytes, a.query.MaxBytes
	body.MaxWaitMillis = int32(max(0, min(a.query.Wait, time.Hour)).Milliseconds())
	if a.query.Committed {
		body.IsolationLevel = requests.ReadCommitted
	}
	topic := requests.Topic{Name: a.query.Topic}
	requests.AddFetched(body, topic, a.query.Partition, a.query.Offset, a.query.MaxBytes)
	return &protocol.Request{Header: protocol.Header{Key: body.Key(), Version: version}, Body: body}
}

// onFetched passes on the records. A long poll of a Watch that returned nothing is repeated.
func (a *Actor) onFetched(c *kit.Context, m fetch.Done) {
	frame := m.Take()
	if !a.reading || m.Slot != a.turn {
		frame.Release()
		return
	}
	got := decode(frame, a.query)
	got.Token = a.query.Token
	if a.isWatch && got.Err == nil && len(got.Records) == 0 {
		a.query.Offset = got.Next
		a.read()
		return
	}
	a.reading, a.query.Offset = false, got.Next
	c.Guard(func() { a.reply(got) }) // The owed offset must not pass records that the caller never got.
	if !a.isWatch || got.Err != nil {
		c.Stop(c.Self())
		return
	}
	a.timer = c.After(nextTimeout, expired{a.turn})
}

func (a *Actor) onNext() {
	if a.reading || !a.isWatch {
		return
	}
	a.timer.Stop()
	a.read()
}

func (a *Actor) onExpired(c *kit.Context, m expired) {
	if m.turn == a.turn && !a.reading {
		a.reading = true // it is answered below
		a.fail(c, protocol.Errorf(protocol.RequestTimedOut, "no Next came within %v", nextTimeout))
	}
}

// onTerminated ends a watch when its caller stops. On an idle partition, nothing else would end it.
func (a *Actor) onTerminated(c *kit.Context, m kit.Terminated) {
	if m.Who.Equal(a.query.ReplyTo) {
		c.Stop(c.Self())
	}
}

// fail answers with an error and stops.
func (a *Actor) fail(c *kit.Context, err error) {
	a.answer(err)
	c.Stop(c.Self())
}

func (a *Actor) answer(err error) {
	if !a.reading {
		return
	}
	a.reading = false
	a.reply(Fetched{Token: a.query.Token, Next: a.query.Offset, Err: err})
}

// onStopping also comes when the actor has failed.
func (a *Actor) onStopping(c *kit.Context) {
	if a.timer != nil {
		a.timer.Stop()
	}
	if a.answer(kit.ErrStopped); c.Failed() != nil {
		a.sendOwed() // The watch was waiting for Next.
	}
}
