package groupactor

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/expressions"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/internal/capacity"
)

// Options configure the actor of a group.
type Options struct {
	Group    string
	Settings *Settings
	State    State
	Listing  *atomic.Pointer[Summary] // where the group publishes its Summary
	// Expressions is the actor that matches regular expressions, by name.
	Expressions kit.Address
	Log         zerolog.Logger
}

// followAgain is the pause before the expressions actor is asked again after it has failed.
const followAgain = 100 * time.Millisecond

// Actor is one group. See the package comment for its card.
type Actor struct {
	options  Options
	core     *core
	asks     map[classic.Ticket]caller
	last     classic.Ticket
	handled  uint64       // requests received from the coordinator
	wake     time.Time    // when a Tick will come, zero: none
	watches  bool         // the expressions actor is being watched
	refollow kit.Reminder // set after the expressions actor has failed
	stateOps stateOps     // pending share-state RPCs of a share group
	retire   *Retire      // waits until the group is idle

	ledger    *capacity.Ledger
	footprint Footprint // as the ledger has it
}

// caller identifies the sender of a request that awaits its response.
type caller struct {
	replyTo kit.Address
	token   uint64
}

// Spec returns how to spawn a group.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New:  func() kit.Actor { return &Actor{options: options, asks: map[classic.Ticket]caller{}} },
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.SomeCallers},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case Ask:
		a.onAsk(c, m)
	case ReadOffsets:
		a.onReadOffsets(m)
	case Tick:
		a.onTick(c)
	case Expire:
		a.core.expire(c.Now())
		a.proceed(c)
	case Forget:
		a.core.forget(m.Topics)
		a.core.forgetShares(c.Now(), m.IDs)
		a.proceed(c)
	case EndSessions:
		a.core.endSessions(c.Now(), m.Topics)
		a.proceed(c)
	case Written:
		a.core.written(c.Now(), m)
		a.proceed(c)
	case EndTransaction:
		a.core.endTransaction(m)
		a.proceed(c)
	case Retire:
		a.onRetire(c, m)
	case expressions.Matched:
		a.onMatched(c, m)
	case follow:
		a.onFollow(c)
	case interbroker.Answered:
		a.checkStateOp(c, a.stateOps.answered(m))
	case askAgain:
		a.sendStateRPCs(c, m.op)
	case kit.Terminated:
		a.onAway(c)
	case kit.Stopping:
		a.ledger.Close()
	}
}

// onStarted restores the group from the log. A record that cannot be read counts as missing: the members join
// again, and the offsets have records of their own.
func (a *Actor) onStarted(c *kit.Context) {
	a.ledger = a.options.Settings.Account.Open()
	c.OnReplace(a.ledger.Close)
	core, err := newCore(a.options.Group, a.options.Settings, a.options.State, c.Now())
	a.options.State = State{}
	if err != nil {
		c.Log().Error().Err(err).Str("group", a.options.Group).
			Msg("cannot restore the members of a group; they have to join again")
		if core.epochBased.group == nil {
			core.classic = classic.New(core.id, &core.settings.Classic, c.Now())
		}
	}
	a.core = core
	a.syncRegexes(c)
	a.publish(c)
	a.wakeAt(c)
}

func (a *Actor) onAsk(c *kit.Context, m Ask) {
	a.retire = nil
	a.handled++
	a.last++
	a.asks[a.last] = caller{m.ReplyTo, m.Token}
	a.core.ask(c.Now(), m.Client, m.Body, a.last)
	a.proceed(c)
}

func (a *Actor) onReadOffsets(m ReadOffsets) {
	all := committed(&a.core.offsets, a.options.Settings.Image())
	m.ReplyTo.Tell(OffsetsRead{Token: m.Token, Offsets: all, Topics: a.core.consumedTopics()})
}

func (a *Actor) onTick(c *kit.Context) {
	a.wake = time.Time{}
	a.core.tick(c.Now())
	a.proceed(c)
}

// proceed sends the messages that the core has produced.
func (a *Actor) proceed(c *kit.Context) {
	a.core.noteRebalances(c.Now())
	for _, event := range a.core.events {
		c.Publish(event)
	}
	a.core.events = nil
	answers, writes := a.core.take()
	for _, one := range answers {
		a.answer(one)
	}
	for _, one := range writes {
		c.Parent().Tell(Write{
			Group: c.Self(), Token: one.token, Records: one.records,
			Transaction: one.transaction,
		})
	}
	a.startStateOps(c)
	a.syncRegexes(c)
	a.publish(c)
	a.wakeAt(c)
	if a.core.vacant() {
		c.Parent().Tell(Vacant{Group: c.Self(), Handled: a.handled})
	}
	a.maybeRetire(c)
}

// onRetire first leaves the expressions of former members, since their matches could change the group later.
func (a *Actor) onRetire(c *kit.Context, m Retire) {
	a.retire = &m
	a.core.regexes.leave(a.core.wanted())
	a.proceed(c)
}

// maybeRetire offers the group to the coordinator as data, if that has asked for it and the group is idle.
func (a *Actor) maybeRetire(c *kit.Context) {
	if a.retire == nil {
		return
	}
	if idle := a.core.idle(); idle != nil {
		c.Parent().Tell(Retired{Group: c.Self(), Token: a.retire.Token, Idle: idle})
		a.retire = nil
	}
}

func (a *Actor) answer(one answer) {
	to, open := a.asks[one.ticket]
	if !open {
		panic(fmt.Sprintf("BUG: got a second answer to request %d of a group, want one", one.ticket))
	}
	delete(a.asks, one.ticket)
	to.replyTo.Tell(coordinatorkit.Answered{Token: to.token, Code: one.code, Result: one.result})
}

// wakeAt asks the coordinator for a tick, unless one is scheduled early enough. Extending a deadline, as
// every heartbeat does, costs no message: the tick that comes too early schedules the next one.
func (a *Actor) wakeAt(c *kit.Context) {
	next := a.core.next(!a.wake.IsZero())
	if next.IsZero() || !a.wake.IsZero() && !next.Before(a.wake) {
		return
	}
	a.wake = next
	c.Parent().Tell(WakeAt{Group: c.Self(), At: next})
}

// syncRegexes follows new expressions, and leaves those that no member uses any more.
func (a *Actor) syncRegexes(c *kit.Context) {
	leaves, follows := a.core.regexes.take()
	for _, one := range leaves {
		a.options.Expressions.Tell(expressions.Leave{Expression: one, Who: c.Self()})
	}
	if len(follows) > 0 && !a.watches {
		a.watches = true
		c.Watch(a.options.Expressions)
	}
	for _, one := range follows {
		a.options.Expressions.Tell(expressions.Follow{Expression: one, Who: c.Self()})
	}
}

func (a *Actor) onMatched(c *kit.Context, m expressions.Matched) {
	if errors.Is(m.Err, expressions.ErrAway) {
		a.onAway(c)
		return
	}
	a.core.matched(c.Now(), m.Expression, m.Topics, m.Err)
	a.proceed(c)
}

// onAway schedules a retry after the expressions actor has failed.
func (a *Actor) onAway(c *kit.Context) {
	if !a.refollow.IsSet() {
		a.refollow.Set(c, followAgain, follow{})
	}
}

// onFollow subscribes to all expressions again at the restarted expressions actor.
func (a *Actor) onFollow(c *kit.Context) {
	a.refollow.Stop()
	a.watches = false
	a.core.refollowRegexes()
	a.syncRegexes(c)
}

func (a *Actor) publish(c *kit.Context) {
	now := a.core.summary()
	footprint := a.core.footprint(c.Now())
	a.footprint.Replace(a.ledger, a.options.Group, footprint)
	a.footprint = footprint
	before := a.options.Listing.Load()
	if before == nil || *before != now {
		a.options.Listing.Store(&now)
	}
	if before != nil && now.Type == before.Type && now.Epoch > before.Epoch {
		a.options.Settings.Metrics.rebalanced(now.Type)
	}
}
