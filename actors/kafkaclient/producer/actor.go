package producer

import (
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/slogbridge"
)

// maxTurn bounds the messages that the producer handles before it sends requests.
const maxTurn = 4096

var (
	errStopping = fmt.Errorf("the producer is stopping: %w", kit.ErrStopped)
	errEnded    = fmt.Errorf("the producer has ended: %w", kit.ErrOutcomeUnknown)
)

// Actor is the producer. The package comment has its card.
type Actor struct {
	writer   *writer
	log      zerolog.Logger // sampled
	draining bool
	drained  kit.Address // waits for Drained
	drainErr error
}

// Spec returns how to spawn a producer. The options must be valid.
func Spec(transport kafkaclient.Transport, options Options, log *zerolog.Logger) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			a := &Actor{log: slogbridge.Sample(*log, &zerolog.BurstSampler{Burst: 5, Period: time.Second})}
			a.writer = newWriter(transport, "produce", options, a.onFailed)
			a.writer.owed = &owedReplies{blocks: make(map[uint64]*replyBlock)}
			return a
		},
		Mailbox: kit.Batched(maxTurn),
		Log:     log,
		Hang:    kit.HangPolicy{Then: kit.Replace, Affects: kit.OneCaller},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		c.OnReplace(a.writer.owed.holdings.Close)
	case kit.Batch:
		a.onBatch(c, m)
	case kit.Stopping:
		a.writer.failAll(errEnded)
		a.maybeDrained()
	}
}

func (a *Actor) onBatch(c *kit.Context, messages kit.Batch) {
	now := c.Now()
	for message := range messages.All() {
		switch m := message.(type) {
		case Send:
			a.onSend(&m, now)
		case *kit.HostRequest:
			send := m.Message.(Send)
			if send.ReplyTo.IsZero() {
				send.ReplyTo = m.Sender()
			}
			a.onSend(&send, now)
		case kafkaclient.Continuation:
			m(c)
		case kafkaclient.Drain:
			a.draining, a.drained = true, m.ReplyTo
			c.After(m.Within, kafkaclient.Continuation(func(c *kit.Context) { c.Stop(c.Self()) }))
		}
	}
	a.writer.flush(c)
	a.maybeDrained()
}

func (a *Actor) onSend(m *Send, now time.Time) {
	if !m.ReplyTo.IsZero() {
		m.Token = a.writer.owed.add(caller{m.ReplyTo, m.Token})
	}
	if a.draining {
		a.onFailed(m.Topic, caller{m.ReplyTo, m.Token}, errStopping)
		return
	}
	a.writer.add(m, now)
}

func (a *Actor) onFailed(topic string, to caller, err error) {
	if a.draining && a.drainErr == nil {
		a.drainErr = fmt.Errorf("records for topic %s were not acknowledged: %w", topic, err)
	}
	if to.replyTo.IsZero() {
		a.log.Error().Err(err).Str("topic", topic).Msg("cannot write a record whose sender takes no reply")
		return
	}
	to.token = a.writer.owed.settle(to)
	to.fail(err)
}

func (a *Actor) maybeDrained() {
	if !a.drained.IsZero() && a.writer.buffered == 0 {
		a.drained.Tell(kafkaclient.Drained{Err: a.drainErr})
		a.drained = kit.Address{}
	}
}
