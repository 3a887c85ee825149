package telemetry

import (
	"encoding/binary"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
)

// sweepEvery is the interval at which expired client instances are removed.
const sweepEvery = time.Minute

// Options are the parts that the actor works with.
type Options struct {
	Node      int32
	Image     func() *image.Image
	Metrics   *Metrics
	Collector Collector
	Account   *capacity.Account
	Log       zerolog.Logger
}

// Actor receives client telemetry (KIP-714). See the package comment for its card.
type Actor struct {
	options       Options
	subscriptions subscriptions
	instances     *instances
	sums          *sums
	outbox        *outbox
	nextSweep     kit.Alarm
}

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New:  func() kit.Actor { return &Actor{options: options} },
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace}, // It keeps no request beyond a turn.
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case Subscribe:
		a.onSubscribe(c, m)
	case Push:
		a.onPush(c, m)
	case sweep:
		a.onSweep(c)
	case flush:
		a.outbox.onFlush(c)
	case delivered:
		a.outbox.onDelivered(c, m)
	case kit.Stopping:
		a.onStopping()
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	a.instances = newInstances(a.options.Account)
	a.sums, a.outbox = newSums(a.options.Metrics, c.Now()), newOutbox(&a.options)
	c.OnReplace(a.outbox.closeConnections)
	c.OnReplace(a.instances.ledger.Close)
}

func (a *Actor) onSubscribe(c *kit.Context, m Subscribe) {
	if m.Instance == (InstanceID{}) {
		binary.BigEndian.PutUint64(m.Instance[:8], kit.Random.Uint64())
		binary.BigEndian.PutUint64(m.Instance[8:], kit.Random.Uint64())
	}
	one := a.find(c, m.Instance, &m.Client)
	answer := Subscribed{Token: m.Token, Code: protocol.ThrottlingQuotaExceeded}
	if one != nil {
		answer.Code = one.ask(c.Now())
	}
	if answer.Code == protocol.None {
		answer.Instance, answer.Subscription = m.Instance, one.subscription
	}
	m.ReplyTo.Tell(answer)
}

func (a *Actor) onPush(c *kit.Context, m Push) {
	code := protocol.InvalidRequest
	if !m.Instance.reserved() {
		if one := a.find(c, m.Instance, &m.Client); one == nil {
			code = protocol.ThrottlingQuotaExceeded
		} else if code = one.push(&m, c.Now()); code == protocol.None && len(m.Metrics) > 0 {
			code = a.take(c, &m)
		}
	}
	a.options.Metrics.pushed(code)
	m.ReplyTo.Tell(Pushed{Token: m.Token, Code: code})
}

// take adds a report to the sums and forwards it.
func (a *Actor) take(c *kit.Context, m *Push) protocol.Code {
	report, err := read(m.Codec, m.Metrics)
	if err != nil {
		c.Log().Debug().Err(err).Str("client", m.Client.ID).Msg("cannot read the metrics of a client")
		return protocol.InvalidRecord
	}
	now := c.Now()
	c.Guard(func() { a.sums.add(&m.Client, report, now) })
	a.outbox.add(c, m.Instance, &m.Client, report)
	return protocol.None
}

// find returns the state of a client instance, creating it if needed, and schedules the expiry check.
func (a *Actor) find(c *kit.Context, id InstanceID, client *Client) *instance {
	a.subscriptions.follow(a.options.Image().ClientMetrics())
	one := a.instances.find(id, client, &a.subscriptions, c.Now())
	a.scheduleExpiry(c)
	return one
}

func (a *Actor) scheduleExpiry(c *kit.Context) {
	known := a.instances.byID.Len()
	a.options.Metrics.instances.Set(float64(known))
	if known > 0 && !a.nextSweep.IsSet() {
		a.nextSweep.Set(c, sweepEvery, sweep{})
	}
}

func (a *Actor) onSweep(c *kit.Context) {
	a.instances.sweep(c.Now())
	a.scheduleExpiry(c)
}

// onStopping also comes when the actor has failed, perhaps before it had started.
func (a *Actor) onStopping() {
	if a.outbox != nil {
		a.outbox.close()
		a.instances.ledger.Close()
	}
}
