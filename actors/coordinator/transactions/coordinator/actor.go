package coordinator

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// Options configure the transaction coordinator of one partition.
type Options struct {
	Replica         *partition.Replica
	Epoch           protocol.LeaderEpoch // leader epoch in which this coordinator runs
	Settings        *Settings
	AbortInterval   time.Duration // interval between checks for timed-out transactions
	CleanupInterval time.Duration // time between two checks for expired ids
	Metadata        kit.Address
	Brokers         kit.Address
	Leader          Leader
	Low             func(*partition.Replica) bool // whether its disk is too full for new transactions
	Loaded          func()                        // called when the log has been read
	Metrics         *Metrics
	Log             zerolog.Logger
}

// Leader returns the node that leads a partition, partition.NoLeader if none is known. found reports whether
// this node knows the topic, and exists whether the topic has such a partition. It may be called at any time.
type Leader func(topic string, index int32) (node int32, found, exists bool)

// maxBatch bounds the messages of one turn.
const maxBatch = 1024

// Actor coordinates one partition. See the package comment for its card.
type Actor struct {
	options Options
	core    *core
	asks    map[ticket]Ask
	last    ticket

	loader *loader // nil once the log is loaded

	pending   []write // writes collected in this turn
	proposals coordinatorkit.Proposals[proposal]

	markers  markerQueue
	hold     *hold        // nil unless a backup takes its cut
	timer    kit.Reminder // sends the message again at timerFor
	timerFor time.Time

	check kit.Alarm // sends coordinatorkit.Overdue
}

// Spec returns how to spawn the coordinator of a partition.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{
				options: options, core: newCore(options.Settings), asks: map[ticket]Ask{}, markers: newMarkerQueue(),
			}
		},
		Mailbox: kit.Batched(maxBatch),
		Log:     &options.Log,
		Hang:    kit.HangPolicy{Then: kit.Replace, Affects: kit.AllCallers, Disk: true},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case kit.Batch:
		for message := range m.All() {
			a.on(c, message)
		}
		a.proceed(c)
	case kit.Stopping:
		a.onStopping()
	}
}

func (a *Actor) on(c *kit.Context, message any) {
	switch m := message.(type) {
	case Ask:
		a.onAsk(c, m)
	case List:
		a.onList(m)
	case group.Proposed:
		a.onProposed(c, m)
	case metadata.ProducerIDAllocated:
		a.core.allocated(c.Now(), m.Token, m.ID, m.Err == nil)
	case metadata.Submitted:
		a.onSubmitted(c, m)
	case interbroker.Answered:
		a.onAnswered(c, m)
	case coordinatorkit.ReadOn:
		a.onReadOn(c)
	case look:
		a.core.abortTimedOut(c.Now())
	case cleanup:
		a.core.expire(c.Now())
	case again:
		a.onAgain(c)
	case coordinatorkit.Overdue:
		a.onOverdue(c)
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	c.Every(a.options.AbortInterval, look{})
	c.Every(a.options.CleanupInterval, cleanup{})
	metrics, index := a.options.Metrics, a.options.Replica.Partition
	c.OnReplace(func() { metrics.forget(index) })
	c.OnReplace(a.core.ledger.Close)
	a.read(c)
}

func (a *Actor) onAsk(c *kit.Context, m Ask) {
	if a.loader != nil {
		m.Answer(protocol.CoordinatorLoadInProgress, nil)
		return
	}
	a.last++
	a.asks[a.last] = m
	switch body := m.Body.(type) {
	case Hold:
		a.onHold(c, a.last, body)
	case Release:
		a.onRelease(c, a.last, body)
	default:
		a.core.ask(c.Now(), request{a.last, m.ID, m.Body, m.From})
	}
}

func (a *Actor) onList(m List) {
	if a.loader != nil {
		m.ReplyTo.Tell(Listed{Token: m.Token, Code: protocol.CoordinatorLoadInProgress, Partition: NoPartition})
		return
	}
	m.ReplyTo.Tell(Listed{Token: m.Token, Partition: a.options.Replica.Partition, IDs: a.core.list(m.Keep)})
}

// onAgain retries failed markers, and ends the waits of completions, parked requests and delayed responses
// that are due.
func (a *Actor) onAgain(c *kit.Context) {
	a.timer.Stop()
	if !c.Now().Before(a.core.completions.due) {
		a.core.flushCompletions()
	}
	if a.hold != nil && !c.Now().Before(a.hold.until) {
		a.endHold(c, protocol.RequestTimedOut)
	}
	if a.hold == nil { // A producer that knew of its held commit could cause a commit that is in the cut.
		a.core.releaseExpired(c.Now())
	}
	a.core.unparkExpired(c.Now())
	a.route(c, a.markers.due(c.Now()))
}

// proceed carries out the effects of the core in this turn.
func (a *Actor) proceed(c *kit.Context) {
	e := a.core.take()
	a.reply(e.answers)
	a.confirm(c, e.unconfirmed)
	for _, number := range e.idRequests {
		a.options.Metadata.Call(c.Self(), replyTimeout, func(replyTo kit.Address) kit.Request {
			return metadata.AllocateProducerID{ReplyTo: replyTo, Token: number}
		})
	}
	a.pending = append(a.pending, e.writes...)
	a.flush(c)
	a.route(c, newPendingMarkers(a.hold.withhold(e.markers)))
	a.checkHold(c)
	a.send(c)
	a.arm(c)
	coordinatorkit.CheckSoon(c, &a.check, a.loader != nil || len(a.markers.asked) > 0)
	a.publishEvents(c)
	c.Guard(func() { a.options.Metrics.note(a.options.Replica.Partition, a.core.takeCounts()) })
}

func (a *Actor) reply(answers []answer) {
	for _, one := range answers {
		m := a.asks[one.ticket]
		delete(a.asks, one.ticket)
		m.Answer(one.code, one.result)
	}
}

func (a *Actor) onStopping() {
	a.core.ledger.Close()
	a.options.Metrics.forget(a.options.Replica.Partition)
}
