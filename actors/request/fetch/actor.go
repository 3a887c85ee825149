package fetch

import (
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/activity"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/internal/holdings"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Actor serves the Fetch requests of one connection. See the package comment for its card.
type Actor struct {
	env       *request.Env
	log       zerolog.Logger // sampled
	client    request.Client
	sessions  sessions
	watches   watches
	waiting   []*pendingFetch // oldest first
	held      int             // partitions of all waiting fetches
	last      uint64          // number of the latest fetch
	finishing bool
	catchUp   catchUp
	holdings  holdings.Set
	reader    *activity.Reader
	login     *int   // stands for client, and is replaced with it
	wake      func() // sends partitionsChanged
}

// maxBatch limits the messages that the actor handles in one batch. All wake-ups of a batch cause only one
// read.
const maxBatch = 256

// Spec returns how to spawn the fetch actor of a client's connection.
func Spec(env *request.Env, shared *Sessions, client request.Client, log *zerolog.Logger) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{
				env: env, client: client, login: new(int),
				sessions: sessions{shared: shared, principal: client.Principal, host: client.Host, now: env.Now},
				log:      log.Sample(&zerolog.BurstSampler{Burst: 3, Period: time.Minute}),
			}
		},
		Mailbox: kit.Batched(maxBatch),
		Log:     log,
		Hang:    kit.HangPolicy{Then: kit.Replace, Affects: kit.OneCaller, Disk: true},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case kit.Batch:
		for _, message := range m.Messages {
			a.on(c, message)
		}
		a.completeReady(c)
	case kit.Stopping:
		a.onStopping(c)
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	c.OnReplace(a.onReplaced)
	a.reader = a.env.Activity.Open(evidence.NewClient(a.client.ID, a.client.Host), "")
	a.holdings.Hold(a.reader.Close)
}

func (a *Actor) on(c *kit.Context, message any) {
	switch m := message.(type) {
	case Read:
		a.onRead(c, m)
	case partition.Woken:
		a.onWoken(m)
	case expired:
		a.onExpired(c, m)
	case remoteFetched:
		a.onRemoteFetched()
	case partitionsChanged: // completeReady follows.
	case slotGranted:
		a.onSlotGranted()
	case Reauthenticated:
		a.client, a.login = m.Client, new(int)
	case Hurry:
		a.hurry()
	case Finish:
		a.finishing = true
		a.hurry()
	}
}

// onRead completes a fetch immediately or delays it.
func (a *Actor) onRead(c *kit.Context, m Read) {
	r := m.Request.Body.(*kmsg.FetchRequest)
	a.last++
	w := newPendingFetch(a.last, m, r, int(a.env.Settings.FetchMaxBytes))
	w.limits.listener, w.limits.requested = a.client.Listener, partitionlog.RequestTime()
	if partitionCount(r) > maxPartitions {
		a.refuse(c, w, protocol.InvalidRequest)
		return
	}
	var code protocol.Code
	if m.Empty && m.Injected == nil && a.sessions.decline(r) {
		a.refuse(c, w, protocol.None)
		return
	}
	if w.scope, code = a.sessions.begin(r); code != protocol.None {
		a.refuse(c, w, code)
		return
	}
	if m.Injected != nil {
		a.resolve(c.Now(), w, true)
		w.items = inject(w.items, m.Injected, m.Empty)
	} else if !m.Empty {
		a.resolve(c.Now(), w, false)
	}
	if m.Empty {
		a.complete(c, w)
		return
	}
	w.limitToTenants(a.env.FetchAccount(a.client))
	defer w.release() // after a crash, too: onStopping knows only the fetches that wait
	w.request += partitionCost * int64(w.partitions)
	ready := a.read(c, w)
	a.record(c.Now(), w, ready)
	if ready || a.finishing || a.held+w.partitions > maxPartitions ||
		!a.sessions.shared.reserveDelayed(w.request) {
		a.complete(c, w)
		return
	}
	a.wait(c, w)
}

// record notes where the client reads, for the diagnosis of its group.
func (a *Actor) record(now time.Time, w *pendingFetch, ready bool) {
	fetch := activity.Fetch{Committed: w.limits.committed}
	if !ready {
		fetch.Wait = w.maxWait
	}
	a.reader.Continued(now, fetch.Wait, fullCheckInterval)
	mayIdle := w.scope.session != nil && w.partitions >= minIdleSession
	for i := range w.items {
		if item := &w.items[i]; item.code != protocol.NotLeaderOrFollower && item.readReplica == nil {
			fetch.Offset, fetch.Code, fetch.Behind = item.offset, item.code, item.offset < item.visibleEnd(w.limits)
			fetch.IsImplied = mayIdle && item.isAtEnd
			a.reader.Fetched(now, item.replica, fetch)
		}
	}
}

// resolve finds the replicas to read: those of the active partitions, or of all.
func (a *Actor) resolve(now time.Time, w *pendingFetch, all bool) {
	if s := w.scope.session; s != nil {
		s.check(now, a.conditionsOf(w), all)
	}
	r := a.resolver()
	partitions, active := w.scope.counts()
	w.items, w.partitions = make([]item, 0, active), partitions
	w.scope.each(func(e *entry) { w.items = append(w.items, r.item(e)) })
}

func (a *Actor) resolver() resolver {
	return resolver{env: a.env, client: a.client, absent: a.missingReplica}
}

// missingReplica returns the error code for a partition without a local replica, and the partition's leader
// if it is known.
func (a *Actor) missingReplica(k key) (protocol.Code, *partition.Leadership) {
	topic := describe(a.env.Image(), k)
	if topic == nil && k.topic == "" {
		return protocol.UnknownTopicID, nil
	}
	p, exists := topic.Partition(k.partition)
	if !exists {
		return protocol.UnknownTopicOrPartition, nil
	}
	leadership := a.env.Leadership(p.Group, nil)
	if leadership.Node == partition.NoLeader {
		leadership = nil
	}
	return protocol.NotLeaderOrFollower, leadership
}

// wait registers the fetch with its partitions.
func (a *Actor) wait(c *kit.Context, w *pendingFetch) {
	w.memory = a.holdings.Hold(func() { a.sessions.shared.releaseDelayed(w.request) })
	if w.items = w.scope.withoutIdle(w.items); a.watches.full(len(w.items)) {
		a.watches.reset(func(r *partition.Replica, token uint64) {
			r.Waiters.Tell(partition.Unwait{ReplyTo: c.Self(), Token: token})
		})
		for _, other := range a.waiting {
			a.arm(c, other)
		}
	}
	a.waiting = append(a.waiting, w)
	a.held += w.partitions
	c.Parent().Tell(Waits{Slot: w.slot})
	w.timer = c.After(w.maxWait, expired{fetch: w.number})
	a.arm(c, w)
	a.watchIdle(c, w)
	awaitRemoteFetches(c, w)
}

// arm makes sure that every partition of a fetch will wake it.
func (a *Actor) arm(c *kit.Context, w *pendingFetch) {
	for index := range w.items {
		a.armItem(c, w, index)
	}
}

func (a *Actor) armItem(c *kit.Context, w *pendingFetch, index int) {
	one := &w.items[index]
	if one.replica == nil || w.isQueued {
		return
	}
	what, offset := watched{one.replica, w.limits.committed}, one.visibleEnd(w.limits)
	token, send := a.watches.arm(what, offset, subscriber{fetch: w.number, item: index}, a.waiting[0].number)
	if send {
		one.replica.Await(partition.Wait{
			Offset: offset, Stable: what.stable, Known: one.known, ReplyTo: c.Self(), Token: token,
		})
	}
}

// onWoken marks the items of delayed fetches that may have new records. completeReady checks them once for
// the whole batch of messages.
func (a *Actor) onWoken(m partition.Woken) {
	for _, u := range a.watches.woken(m) {
		if w := a.find(u.fetch); w != nil {
			w.woken = append(w.woken, u.item)
		}
	}
}

// onExpired ends the client's wait, so that the fetch completes with the available records. A fetch that
// awaits a remote fetch gets one extension of remoteFetchTimeout.
func (a *Actor) onExpired(c *kit.Context, m expired) {
	w := a.find(m.fetch)
	if w == nil {
		return
	}
	w.maxWait, w.reread = 0, true
	if !w.extended && w.awaitsRemote() {
		w.extended, w.timer = true, c.After(remoteFetchTimeout, m)
		return
	}
	w.waitOver = true
}

func (a *Actor) hurry() {
	for _, w := range a.waiting {
		w.maxWait, w.reread, w.waitOver, w.hurried = 0, true, true, !a.finishing
	}
}

// completeReady completes the delayed fetches that are ready after a batch of messages. The others keep
// waiting.
func (a *Actor) completeReady(c *kit.Context) {
	still := a.waiting[:0]
	for _, w := range a.waiting {
		if a.addChanged(w); a.maybeComplete(c, w) {
			a.endWait(w)
			a.held -= w.partitions
			continue
		}
		still = append(still, w)
	}
	clear(a.waiting[len(still):])
	a.waiting = still
	for _, w := range a.waiting {
		a.rearm(c, w)
		a.watchIdle(c, w)
	}
}

// endWait stops the timer of a delayed fetch and releases its reserved memory.
func (a *Actor) endWait(w *pendingFetch) {
	w.timer.Stop()
	w.memory.Release()
}

// rearm renews the watches that fired without completing the fetch. A partition with too many waiters wakes a
// new one immediately. To avoid a busy loop, a fetch stops watching a partition after maxSpuriousWakeups and
// relies on its deadline.
func (a *Actor) rearm(c *kit.Context, w *pendingFetch) {
	for _, index := range w.woken {
		one := &w.items[index]
		if one.size == 0 {
			one.spuriousWakeups++
		}
		if one.spuriousWakeups <= maxSpuriousWakeups {
			a.armItem(c, w, index)
		}
	}
	w.woken = w.woken[:0]
}

// maxSpuriousWakeups limits how often a fetch watches a partition again after a wake-up that brought no
// records.
const maxSpuriousWakeups = 16

// maybeComplete completes a delayed fetch if it is ready, and reports whether it did.
func (a *Actor) maybeComplete(c *kit.Context, w *pendingFetch) bool {
	if !w.reread && (len(w.woken) == 0 || !w.checkWoken()) {
		return false
	}
	w.reread = false
	defer w.release() // A turn that was fenced during the read gets no Stopping.
	if ready := a.read(c, w); w.isQueued && !ready {
		return false
	}
	if w.onlyRemote() && !w.waitOver {
		awaitRemoteFetches(c, w)
		return false
	}
	a.complete(c, w)
	return true
}

// complete sends the response of a fetch that has been read.
func (a *Actor) complete(c *kit.Context, w *pendingFetch) {
	if w.onlyRemote() && !w.hurried {
		w.failRemoteFetches()
	}
	if w.bytes > 0 {
		a.catchUp.isOwedTurn = false
	}
	a.logReadErrors(w.items)
	r := response{header: w.header, throttle: w.throttle(), committed: w.limits.committed, items: w.items}
	if s := w.scope.session; s != nil {
		r.sessionID = s.id
		r.items = s.changed(w.items, w.scope.epoch, w.scope.full)
	}
	r.endpoints = a.resolveHints(r.items)
	for i := range r.items {
		switch one := &r.items[i]; {
		case one.region.Length == 0:
		case a.client.Listener == image.Inside:
			one.replica.SentToConsole(one.region, one.offset)
		default:
			one.replica.Sent(one.region, one.offset)
			a.env.FetchAccount(a.client).Fetched(one.replica.Topic, one.region.Length)
			a.sessions.shared.countCrossRack(w.limits.rack, one.region.Length)
		}
	}
	c.Parent().Tell(Done{Slot: w.slot, frame: r.encode()})
}

// refuse sends a response that has only a top-level error code.
func (a *Actor) refuse(c *kit.Context, w *pendingFetch, code protocol.Code) {
	r := response{header: w.header, code: code}
	c.Parent().Tell(Done{Slot: w.slot, frame: r.encode()})
}

// resolveHints returns the endpoints of the items' leaders, and clears the leaders that have none.
func (a *Actor) resolveHints(items []item) (hints request.LeaderHints) {
	for i := range items {
		if one := &items[i]; one.leader != nil && !hints.Add(a.env, a.client.Listener, one.leader) {
			one.leader = nil
		}
	}
	return hints
}

// logReadErrors logs the read errors of items. The logger is sampled, because the client keeps retrying.
func (a *Actor) logReadErrors(items []item) {
	for i := range items {
		if one := &items[i]; one.err != nil && one.code != protocol.OffsetOutOfRange {
			a.log.Error().Err(one.err).Str("topic", one.replica.Topic).Int32("partition", one.replica.Partition).
				Int64("offset", int64(one.offset)).Msg("cannot read partition")
		}
	}
}

func (a *Actor) find(number uint64) *pendingFetch {
	for _, w := range a.waiting {
		if w.number == number {
			return w
		}
	}
	return nil
}

// onStopping releases what would outlive the actor: reserved memory, file regions, waiters and sessions.
func (a *Actor) onStopping(c *kit.Context) {
	a.holdings.Close()
	for _, w := range a.waiting {
		w.release()
	}
	a.waiting = nil
	a.watches.reset(func(r *partition.Replica, token uint64) {
		r.Waiters.Tell(partition.Unwait{ReplyTo: c.Self(), Token: token})
	})
	a.sessions.leave()
}

// onReplaced runs beside the hung turn. The partitions drop the actor's waiters when they wake them.
func (a *Actor) onReplaced() {
	a.holdings.Close()
	a.sessions.shared.leaveAll(&a.sessions)
}
