package sharepartition

import (
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/shares/deadletter"
	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// Options configure the actor of a share-partition.
type Options struct {
	Key
	Replica   *partition.Replica
	Image     func() *image.Image // returns the current metadata image
	Settings  func() Settings     // returns the group's configs in that image
	DLQWriter kit.Address         // the node's dead-letter queue writer
	Account   *capacity.Account
	Metrics   *Metrics
	Log       *zerolog.Logger
}

// Actor is one share-partition. See the package comment for its card.
type Actor struct {
	options     Options
	replica     *partition.Replica
	epoch       protocol.LeaderEpoch // leader epoch in which the window was loaded
	state       int32                // state epoch of the durable share state
	leadership  *partition.Leadership
	window      *window.Window   // nil while the durable state is being loaded
	stash       *kit.Stash       // messages that arrived during the load
	writes      []pendingWrite   // uncommitted state writes, oldest first
	next        pendingWrite     // collects the callers and causes of the next write
	waiting     []waiter         // sessions that wait for records, in arrival order
	notified    window.SessionID // session that was sent Ready and has not responded; 0 if none
	watch       watch
	lockTimer   kit.Reminder // fires when the earliest acquisition lock expires
	time        stopwatch    // time base of the acquisition locks
	busy        bool         // a request has arrived since the last idle check
	image       *image.Image // metadata image from which current was read
	current     Settings
	stopping    bool            // the actor stops at the end of this turn
	startOffset protocol.Offset // initial start offset of a new group, while it is being written

	wasRefused bool // a write has been refused, so only a caller or the lock timer causes the next one

	isr            []int32 // the ISR at the last acquisition
	pendingChecks  int     // unanswered leadership checks; no records are acquired meanwhile
	fetchingRemote bool    // the next records are being fetched from remote storage

	archiving []archiving // ranges that are not in the dead-letter topic yet, oldest first
	dlqSends  int         // how many of them the DLQ writer has

	jobs *jobs // nil unless the topic is a work queue of the group
	// isUninitialized says that the group has no durable state here yet. The actor only counts the jobs then.
	isUninitialized bool

	published *published

	proposals coordinatorkit.Proposals[uint64] // with the tokens that propose was given
	idleTimer kit.Reminder
}

// pendingWrite is an uncommitted state write, with the callers whose acknowledgements it contains.
type pendingWrite struct {
	number  uint16
	callers []caller
	causes  []window.Acknowledgement // the rejections that name one
}

// watch is the newest partition.Wait.
type watch struct {
	token  uint64
	isOpen bool // It has not fired yet.
}

// caller identifies the sender of a request that awaits a reply.
type caller struct {
	replyTo kit.Address
	token   uint64
}

// waiter is a share session that waits until at least minBytes of records can be acquired.
type waiter struct {
	session  window.SessionID
	minBytes int
	caller
}

const (
	// maxBatch bounds the messages of one turn.
	maxBatch = 256
	// maxStashed bounds the messages that are stashed during the load. Further requests fail with
	// kit.ErrStopped.
	maxStashed = 10_000
	// maxWrites bounds the uncommitted state writes. At the limit, changes accumulate for the next write.
	maxWrites = 8
	// idleInterval is the interval between idle checks. An actor that was unused for a whole interval stops.
	idleInterval = time.Minute
	// readState and writeStart are the tokens of the proposals that load the durable state and write the
	// initial start offset. State writes use their 16-bit write number as the token.
	readState, writeStart uint64 = 1 << 32, 1<<32 + 1
	// checkLeadership is the token of a leadership check.
	checkLeadership = writeStart + 1
)

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{options: options, replica: options.Replica, stash: kit.NewStash(maxStashed)}
		},
		Mailbox: kit.Batched(maxBatch),
		Log:     options.Log,
		Hang:    kit.HangPolicy{Then: kit.Replace, Affects: kit.SomeCallers, Disk: true},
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
		a.endTurn(c)
	case kit.Stopping:
		a.onStopping(c)
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	a.published = openPublished(&a.options)
	c.OnReplace(a.published.withdraw)
	a.propose(c, readState, partition.ReadShares{Group: a.options.Group})
	a.idleTimer.Set(c, idleInterval, idle{})
}

func (a *Actor) on(c *kit.Context, message any) {
	switch m := message.(type) {
	case group.Proposed:
		a.onProposed(c, m)
		return
	case remoteFetched:
		a.onRemoteFetched(c)
		return
	case idle:
		a.onIdle(c)
		return
	case Start, wake: // The end of the turn does all that is due.
		return
	case queueTimer:
		a.jobs.timer.Stop()
		a.jobs.timerAt = 0
		return
	}
	if _, is := message.(DLQWriterStarted); is && a.window == nil {
		return // Nothing was sent to the earlier writer.
	}
	if request, asks := message.(kit.Request); asks && (a.shouldStop() || a.isUninitialized) {
		a.stopping = true // The successor of an uninitialized actor reads the state again.
		request.Refuse(kit.ErrStopped)
		return
	}
	if a.window == nil {
		if !a.stash.Add(message) {
			if request, asks := message.(kit.Request); asks {
				request.Refuse(kit.ErrStopped)
			}
		}
		return
	}
	a.serve(c, message)
}

// serve handles the messages that require a loaded window.
func (a *Actor) serve(c *kit.Context, message any) {
	switch m := message.(type) {
	case Acquire:
		a.onAcquire(c, m)
	case Acknowledge:
		a.onAcknowledge(c, m)
	case Pass:
		a.clearNotified(m.Session)
	case Leave:
		a.onLeave(m)
	case Reload:
		a.stopping = true
	case partition.Woken:
		a.watch.isOpen = a.watch.isOpen && m.Token != a.watch.token
	case deadletter.Delivered:
		a.onDelivered(c, m)
	case deadletter.Delayed:
		a.onDelayed(m)
	case DLQWriterStarted:
		a.resendToDLQ(c)
	case expired:
		a.onExpired(c)
	}
}

// settings returns the group's configs, which are cached until the metadata image changes.
func (a *Actor) settings() *Settings {
	if now := a.options.Image(); now != a.image {
		a.image, a.current = now, a.options.Settings()
	}
	return &a.current
}

// shouldStop reports whether the actor has to stop. It also refreshes the known leadership, because the
// window is valid only in the leader epoch in which it was loaded.
func (a *Actor) shouldStop() bool {
	a.leadership = a.replica.Leadership()
	if a.window != nil && (!a.leadership.Ready || a.leadership.Epoch != a.epoch || a.isIndexOutdated()) {
		a.stopping = true
	}
	return a.stopping
}

func (a *Actor) propose(c *kit.Context, token uint64, request any) {
	a.proposals.Propose(c, a.replica.Core, request, token)
}

// onAcquire acquires records for a session, or queues the session as a waiter if none are available.
func (a *Actor) onAcquire(c *kit.Context, m Acquire) {
	a.busy = true
	a.clearNotified(m.Session)
	a.removeWaiter(m.Session)
	a.maybeCheckLeadership(c)
	reply := a.acquire(c, &m)
	reply.Token, reply.From = m.Token, c.Self()
	if reply.Ranges == nil && reply.Code == protocol.None {
		a.waiting = append(a.waiting, waiter{m.Session, m.MinBytes, caller{m.Waiter, m.Token}})
	}
	m.ReplyTo.Tell(reply)
}

func (a *Actor) onAcknowledge(c *kit.Context, m Acknowledge) {
	a.busy = true
	settings := a.settings()
	until := a.deadlineAfter(c, settings.Lock)
	if settings.NoRenewal && slices.ContainsFunc(m.All, renews) {
		m.ReplyTo.Tell(Acknowledged{Token: m.Token, Code: protocol.InvalidRequest})
		return
	}
	code := a.window.Acknowledge(m.Session, m.All, settings.Limits, until)
	if code == protocol.None {
		a.options.Metrics.acknowledged(m.All)
		for _, one := range m.All {
			if one.Cause != "" {
				a.next.causes = append(a.next.causes, one)
			}
		}
		if a.window.Changed() && !planted.AcceptEarly {
			a.next.callers = append(a.next.callers, caller{m.ReplyTo, m.Token})
			return
		}
	}
	m.ReplyTo.Tell(Acknowledged{Token: m.Token, Code: code})
}

func renews(a window.Acknowledgement) bool { return a.Type == window.Renew }

func (a *Actor) onLeave(m Leave) {
	a.clearNotified(m.Session)
	a.removeWaiter(m.Session)
	if a.jobs != nil {
		delete(a.jobs.workers, m.Session)
	}
	a.options.Metrics.left(a.window.Leave(m.Session, a.settings().Limits))
}

// clearNotified records that a session has responded to Ready, so that the next waiter can be notified.
func (a *Actor) clearNotified(session window.SessionID) {
	if a.notified == session {
		a.notified = 0
	}
}

// removeWaiter removes a session from the queue of waiters.
func (a *Actor) removeWaiter(session window.SessionID) {
	for i := range a.waiting {
		if a.waiting[i].session == session {
			a.waiting = append(a.waiting[:i], a.waiting[i+1:]...)
			return
		}
	}
}

// endTurn runs after each batch of messages. It stops the actor if necessary. Otherwise it proposes the state
// changes, notifies a waiter and arms the lock timer.
func (a *Actor) endTurn(c *kit.Context) {
	if a.stopping || a.shouldStop() {
		c.Stop(c.Self())
		return
	}
	if a.window == nil {
		return
	}
	if a.jobs != nil {
		a.advanceQueue(c)
	}
	if a.window.Changed() && len(a.writes) < maxWrites && (!a.wasRefused || len(a.next.callers) > 0) {
		a.flush(c)
	}
	a.notifyWaiter(c)
	a.armLockTimer(c)
	c.Guard(func() { a.options.Metrics.inFlight(&a.published.inFlight, a.window.InFlight()) })
	a.publishStatus()
}

// flush proposes all changes since the last write.
func (a *Actor) flush(c *kit.Context) {
	write := a.window.NextWrite()
	for i := range write.Batches {
		if b := &write.Batches[i]; a.jobs != nil && b.IsComplete() {
			b.First = a.jobs.CoveredFrom(b.First)
		}
	}
	a.writes = append(a.writes, pendingWrite{write.Number, a.next.callers, a.next.causes})
	a.next = pendingWrite{}
	a.propose(c, uint64(write.Number), partition.WriteShares{
		Group: a.options.Group, StateEpoch: a.state, Epoch: a.epoch, Start: write.Start, Batches: write.Batches,
	})
}

// armLockTimer sets the timer for the earliest expiry of an acquisition lock, unless the timer is running.
// Locks that expire within lockGranularity share one timer.
func (a *Actor) armLockTimer(c *kit.Context) {
	if a.lockTimer.IsSet() {
		return
	}
	if deadline, held := a.window.Deadline(); held {
		left := time.Duration(deadline)*time.Millisecond - a.time.at(c.Now())
		a.lockTimer.Set(c, max(left, lockGranularity), expired{})
	}
}

// deadlineAfter returns the time d from now, in milliseconds on the clock of the acquisition locks.
func (a *Actor) deadlineAfter(c *kit.Context, d time.Duration) int64 {
	return (a.time.at(c.Now()) + d).Milliseconds()
}

// lockGranularity is the shortest delay of the lock timer, and so how late a lock may expire.
const lockGranularity = 10 * time.Millisecond

func (a *Actor) onExpired(c *kit.Context) {
	a.lockTimer.Stop()
	a.wasRefused = false
	a.options.Metrics.expired(a.window.Expire(a.deadlineAfter(c, 0), a.settings().Limits))
}

// onIdle stops the actor if it has no recent requests, waiters, uncommitted writes, locks or pending DLQ
// writes. All of its state is durable then. The actor of a queue stays, because it counts the jobs.
func (a *Actor) onIdle(c *kit.Context) {
	needed := a.busy || len(a.waiting) > 0 || len(a.writes) > 0 || a.window == nil || a.jobs != nil
	if !needed {
		_, needed = a.window.Deadline()
	}
	if !needed && len(a.window.PendingDLQ(window.Limits{})) == 0 {
		a.stopping = true
		return
	}
	// If a session has ended before its Pass, the others would get records only when they ask again.
	a.unwatch(c)
	a.busy, a.notified = false, 0
	if a.jobs != nil {
		a.jobs.forgetIdle(a.waiting)
	}
	a.idleTimer.Set(c, idleInterval, idle{})
}

// notifyWaiter sends Ready to the first waiter for which enough bytes are available. Only one Ready is
// outstanding at a time. If no waiter can be served, the actor watches the partition for new records.
func (a *Actor) notifyWaiter(c *kit.Context) {
	if len(a.waiting) == 0 || a.notified != 0 {
		return
	}
	bytes := a.available()
	for i := range a.waiting {
		if one := a.waiting[i]; one.minBytes <= bytes {
			a.waiting = append(a.waiting[:i], a.waiting[i+1:]...)
			a.notified = one.session
			one.replyTo.Tell(Ready{Token: one.token})
			return
		}
	}
	a.watchPartition(c)
}

// watchPartition asks the partition for a wake-up when its log grows or its leadership changes. The request
// names the leadership that this turn has seen, so that a change since then is not missed.
func (a *Actor) watchPartition(c *kit.Context) {
	if a.watch.isOpen {
		return
	}
	settings, view := a.settings(), a.replica.View()
	offset := max(a.window.End(), view.End())
	if settings.Committed {
		offset = max(a.window.End(), view.LastStable())
	}
	if a.jobs != nil {
		offset = a.jobs.seen
	}
	a.watch.token++
	a.watch.isOpen = true
	a.replica.Await(partition.Wait{
		Offset: offset, Stable: settings.Committed, Known: a.leadership,
		ReplyTo: c.Self(), Token: a.watch.token,
	})
}

func (a *Actor) unwatch(c *kit.Context) {
	if a.watch.isOpen {
		a.watch.isOpen = false
		a.replica.Waiters.Tell(partition.Unwait{ReplyTo: c.Self(), Token: a.watch.token})
	}
}

func (a *Actor) onStopping(c *kit.Context) {
	a.unwatch(c)
	a.published.withdraw()
}

func (w *pendingWrite) reply(code protocol.Code) {
	for _, one := range w.callers {
		one.replyTo.Tell(Acknowledged{Token: one.token, Code: code})
	}
}

// open builds the window from the durable state, resends the records that are still Archiving to the DLQ
// writer, and handles the stashed messages.
func (a *Actor) open(c *kit.Context, state *shares.State) {
	if a.isr = a.replica.Leadership().InSync; a.replica.Config().Queue.Serves(a.options.Group) {
		a.openQueue(state)
		a.advanceQueue(c)
	} else {
		a.window = window.Open(state)
		a.sendToDLQ(c, nil, a.window.PendingDLQ(a.settings().Limits)...)
	}
	for _, message := range a.stash.Take() {
		a.serve(c, message)
	}
}
