package sharepartition

import (
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/actors/shares/deadletter"
	"github.com/chronik-go/chronik/actors/shares/window"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// Options are what the actor works with.
type Options struct {
	Key
	Replica  *partition.Replica
	Image    func() *image.Image // the newest
	Settings func() Settings     // that it says
	Letters  kit.Address         // takes what goes to dead-letter topics
	Metrics  *Metrics
	Log      *zerolog.Logger
}

// Actor hands out the records of one share-partition. See the package comment for its card.
type Actor struct {
	options Options
	replica *partition.Replica
	epoch   protocol.LeaderEpoch // in which the window is right
	state   int32                // state epoch
	known   *partition.Leadership
	window  *window.Window // nil while the state is being read
	early   *kit.Postponed // what has come before that
	writes  []writing      // under way, oldest first
	askers  []asker        // whose acknowledgements the next write has
	waiting []waiter       // first come, first served
	called  window.Holder  // the session that was told that there are records, and has not answered
	watch   uint64         // token of the newest partition.Wait
	watched bool           // it has not fired
	lock    kit.Timer      // nil while nobody holds anything
	time    stopwatch      // of the locks
	counted int            // records in flight, as the metrics have them
	busy    bool           // somebody has asked since the last look
	image   *image.Image   // that settings are from
	current Settings
	over    bool            // another leader has taken over, or the state is not ours any more
	begin   protocol.Offset // where a new group begins, while that is being written

	recalling bool // the next records are on their way from the bucket
}

// writing is a proposal that is under way.
type writing struct {
	number uint16
	askers []asker
}

// asker waits for an Acknowledged.
type asker struct {
	replyTo kit.Address
	token   uint64
}

// waiter is a session that wants to hear of records.
type waiter struct {
	session window.Holder
	least   int
	asker
}

const (
	// maxBatch bounds the messages of one turn.
	maxBatch = 256
	// maxEarly bounds what waits until the state has been read; more is refused, and asked again.
	maxEarly = 10_000
	// maxWrites bounds the proposals under way. What comes then goes together into the next one.
	maxWrites = 8
	// lookAfter is how long nobody needs the actor before it ends.
	lookAfter = time.Minute
	// readState is the token of the question for the state of the group, and of the write of its start.
	readState, writeStart uint64 = 1 << 32, 1<<32 + 1
)

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{options: options, replica: options.Replica, early: kit.NewPostponed(maxEarly)}
		},
		Mailbox: kit.Batched(maxBatch),
		Log:     options.Log,
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.propose(c, readState, partition.ReadShares{Group: a.options.Group})
		c.After(lookAfter, idle{})
	case kit.Batch:
		for message := range m.All() {
			a.on(c, message)
		}
		a.settle(c)
	case kit.Stopping:
		a.onStopping(c)
	}
}

func (a *Actor) on(c *kit.Context, message any) {
	switch m := message.(type) {
	case group.Proposed:
		a.onProposed(c, m)
		return
	case recalled:
		a.onRecalled(c)
		return
	case idle:
		a.onIdle(c)
		return
	}
	if refusable, asks := message.(kit.Refusable); asks && a.isOver() {
		refusable.Refuse(kit.ErrStopped)
		return
	}
	if a.window == nil {
		if !a.early.Add(message) {
			if refusable, asks := message.(kit.Refusable); asks {
				refusable.Refuse(kit.ErrStopped)
			}
		}
		return
	}
	a.serve(c, message)
}

// serve handles what needs the window.
func (a *Actor) serve(c *kit.Context, message any) {
	switch m := message.(type) {
	case Acquire:
		a.onAcquire(c, m)
	case Acknowledge:
		a.onAcknowledge(c, m)
	case Pass:
		a.answered(m.Session)
	case Leave:
		a.onLeave(m)
	case Reload:
		a.over = true
	case partition.Woken:
		a.watched = a.watched && m.Token != a.watch
	case deadletter.Delivered:
		a.window.Bury(m.First, m.Last)
	case expired:
		a.onExpired(c)
	}
}

// settings returns what the group is configured to. They are read again when the image of the cluster
// changes.
func (a *Actor) settings() *Settings {
	if now := a.options.Image(); now != a.image {
		a.image, a.current = now, a.options.Settings()
	}
	return &a.current
}

// isOver tells whether this memory is not that of the partition's leader any more.
func (a *Actor) isOver() bool {
	a.known = a.replica.Leadership()
	if a.window != nil && (!a.known.Ready || a.known.Epoch != a.epoch) {
		a.over = true
	}
	return a.over
}

func (a *Actor) propose(c *kit.Context, token uint64, request any) {
	a.replica.Core.Tell(group.Propose{Request: request, ReplyTo: c.Self(), Token: token})
}

// onAcquire hands out records, or notes that a session waits for them.
func (a *Actor) onAcquire(c *kit.Context, m Acquire) {
	a.busy = true
	a.answered(m.Session)
	a.forget(m.Session)
	answer := a.take(c, &m)
	answer.Token, answer.From = m.Token, c.Self()
	if answer.Records == nil && answer.Code == protocol.None {
		a.waiting = append(a.waiting, waiter{m.Session, m.Least, asker{m.ReplyTo, m.Token}})
	}
	m.ReplyTo.Tell(answer)
}

func (a *Actor) onAcknowledge(c *kit.Context, m Acknowledge) {
	a.busy = true
	settings := a.settings()
	until := a.after(c, settings.Lock)
	if settings.Fixed && slices.ContainsFunc(m.All, renews) {
		m.ReplyTo.Tell(Acknowledged{Token: m.Token, Code: protocol.InvalidRequest})
		return
	}
	code := a.window.Acknowledge(m.Session, m.All, settings.Limits, until)
	if code == protocol.None {
		a.options.Metrics.acknowledged(m.All)
		if a.window.Changed() && !planted.AcceptEarly {
			a.askers = append(a.askers, asker{m.ReplyTo, m.Token})
			return
		}
	}
	m.ReplyTo.Tell(Acknowledged{Token: m.Token, Code: code})
}

func renews(a window.Acknowledgement) bool { return a.Outcome == window.Renew }

func (a *Actor) onLeave(m Leave) {
	a.answered(m.Session)
	a.forget(m.Session)
	a.options.Metrics.left(a.window.Leave(m.Session, a.settings().Limits))
}

// answered notes that a session has heard of records.
func (a *Actor) answered(session window.Holder) {
	if a.called == session {
		a.called = 0
	}
}

// forget takes a session out of the line.
func (a *Actor) forget(session window.Holder) {
	for i := range a.waiting {
		if a.waiting[i].session == session {
			a.waiting = append(a.waiting[:i], a.waiting[i+1:]...)
			return
		}
	}
}

// settle does what has become necessary in a turn.
func (a *Actor) settle(c *kit.Context) {
	if a.over || a.isOver() {
		c.Stop(c.Self())
		return
	}
	if a.window == nil {
		return
	}
	if a.window.Changed() && len(a.writes) < maxWrites {
		a.flush(c)
	}
	a.call(c)
	a.guard(c)
	a.options.Metrics.inFlight(&a.counted, a.window.Live())
}

// flush proposes all changes since the last write.
func (a *Actor) flush(c *kit.Context) {
	write := a.window.Gather()
	a.writes = append(a.writes, writing{number: write.Number, askers: a.askers})
	a.askers = nil
	a.propose(c, uint64(write.Number), partition.WriteShares{
		Group: a.options.Group, StateEpoch: a.state, Epoch: a.epoch, Start: write.Start, Batches: write.Batches,
	})
}

// guard sets the timer for the first lock that ends. Locks that end a moment later share it.
func (a *Actor) guard(c *kit.Context) {
	if a.lock != nil {
		return
	}
	if deadline, held := a.window.Deadline(); held {
		left := time.Duration(deadline)*time.Millisecond - a.time.at(c.Now())
		a.lock = c.After(max(left, lockGrain), expired{})
	}
}

// after returns the moment after a time from now, in milliseconds, as the window counts.
func (a *Actor) after(c *kit.Context, d time.Duration) int64 {
	return (a.time.at(c.Now()) + d).Milliseconds()
}

// lockGrain is how late a lock may end.
const lockGrain = 10 * time.Millisecond

func (a *Actor) onExpired(c *kit.Context) {
	a.lock = nil
	a.options.Metrics.expired(a.window.Expire(a.after(c, 0), a.settings().Limits))
}

// onIdle ends the actor if nobody needs it. Everything that it knows is durable then.
func (a *Actor) onIdle(c *kit.Context) {
	needed := a.busy || len(a.waiting) > 0 || len(a.writes) > 0 || a.window == nil
	if !needed {
		_, needed = a.window.Deadline()
	}
	if !needed && len(a.window.Letters(window.Limits{})) == 0 {
		a.over = true
		return
	}
	a.busy = false
	c.After(lookAfter, idle{})
}

// call tells the next session in line that there are records.
func (a *Actor) call(c *kit.Context) {
	if len(a.waiting) == 0 || a.called != 0 {
		return
	}
	bytes := a.available()
	for i := range a.waiting {
		if one := a.waiting[i]; one.least <= bytes {
			a.waiting = append(a.waiting[:i], a.waiting[i+1:]...)
			a.called = one.session
			one.replyTo.Tell(Ready{Token: one.token})
			return
		}
	}
	a.follow(c)
}

// follow asks the partition to say when it grows, or has another leader than the one that this turn has
// found: a change since then would go unnoticed otherwise.
func (a *Actor) follow(c *kit.Context) {
	if a.watched {
		return
	}
	settings, view := a.settings(), a.replica.View()
	offset := max(a.window.End(), view.End())
	if settings.Committed {
		offset = max(a.window.End(), view.LastStable())
	}
	a.watch++
	a.watched = true
	a.replica.Waiters.Tell(partition.Wait{
		Offset: offset, Stable: settings.Committed, Known: a.known,
		ReplyTo: c.Self(), Token: a.watch,
	})
}

// onStopping sends everybody who waits to ask again.
func (a *Actor) onStopping(c *kit.Context) {
	for _, one := range a.waiting {
		one.replyTo.Tell(Ready{Token: one.token})
	}
	for _, write := range append(a.writes, writing{askers: a.askers}) {
		write.answer(protocol.NotLeaderOrFollower)
	}
	a.early.Refuse(kit.ErrStopped)
	if a.watched {
		a.replica.Waiters.Tell(partition.Unwait{ReplyTo: c.Self(), Token: a.watch})
	}
	a.options.Metrics.inFlight(&a.counted, 0)
}

func (w *writing) answer(code protocol.Code) {
	for _, one := range w.askers {
		one.replyTo.Tell(Acknowledged{Token: one.token, Code: code})
	}
}

// open begins to serve with the state that the log has.
func (a *Actor) open(c *kit.Context, state *shares.State) {
	a.window = window.Open(state)
	for _, letter := range a.window.Letters(a.settings().Limits) {
		a.send(c, letter)
	}
	for _, message := range a.early.Take() {
		a.serve(c, message)
	}
}

// send has records written to the dead-letter topic of the group.
func (a *Actor) send(c *kit.Context, letter window.Letter) {
	a.options.Letters.Tell(deadletter.Send{
		Group: a.options.Group, Source: a.replica, First: letter.First, Last: letter.Last,
		Deliveries: letter.Deliveries, Rejected: letter.Rejected, ReplyTo: c.Self(),
	})
}
