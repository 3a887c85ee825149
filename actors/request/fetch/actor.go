package fetch

import (
	"slices"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// Actor answers the fetches of one connection. See the package comment for its card.
type Actor struct {
	env       *request.Env
	log       zerolog.Logger // sampled
	client    request.Client
	sessions  sessions
	watches   watches
	waiting   []*work // oldest first
	held      int     // items of all waiting fetches
	last      uint64  // number of the newest work
	finishing bool
}

// maxBatch bounds how many messages one turn takes: many wake-ups then cost one look.
const maxBatch = 256

// Spec returns how to spawn the fetch actor of a client's connection.
func Spec(env *request.Env, shared *Sessions, client request.Client, log *zerolog.Logger) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{
				env: env, client: client, sessions: sessions{shared: shared, principal: client.Principal, now: env.Now},
				log: log.Sample(&zerolog.BurstSampler{Burst: 3, Period: time.Minute}),
			}
		},
		Mailbox: kit.Batched(maxBatch),
		Log:     log,
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Batch:
		for _, message := range m.Messages {
			a.on(c, message)
		}
		a.settle(c)
	case kit.Stopping:
		a.onStopping(c)
	}
}

func (a *Actor) on(c *kit.Context, message any) {
	switch m := message.(type) {
	case Read:
		a.onRead(c, m)
	case partition.Woken:
		a.onWoken(m)
	case expired:
		a.onExpired(c, m)
	case recalled:
		a.onRecalled()
	case Reauthenticated:
		a.client = m.Client
	case Hurry:
		a.hurry()
	case Finish:
		a.finishing = true
		a.hurry()
	}
}

// onRead answers a request at once or lets it wait.
func (a *Actor) onRead(c *kit.Context, m Read) {
	r := m.Request.Body.(*kmsg.FetchRequest)
	a.last++
	w := newWork(a.last, m, r, int(a.env.Settings.FetchMaxBytes))
	w.limits.listener = a.client.Listener
	if partitionCount(r) > maxPartitions {
		a.refuse(c, w, protocol.InvalidRequest)
		return
	}
	var code protocol.Code
	if m.Empty && a.sessions.decline(r) {
		a.refuse(c, w, protocol.None)
		return
	}
	if w.scope, code = a.sessions.begin(r); code != protocol.None {
		a.refuse(c, w, code)
		return
	}
	if m.Empty {
		a.answer(c, w)
		return
	}
	w.items = a.resolve(&w.scope)
	defer w.release() // after a crash, too: onStopping knows only the fetches that wait
	w.request += partitionCost * int64(len(w.items))
	if w.look() || a.finishing || a.held+len(w.items) > maxPartitions || !a.sessions.shared.wait(w.request) {
		a.answer(c, w)
		return
	}
	a.wait(c, w)
}

// resolve finds the replicas to read.
func (a *Actor) resolve(s *scope) []item {
	r := resolver{env: a.env, client: a.client, absent: a.absence}
	items := make([]item, 0, s.count())
	s.each(func(e *entry) { items = append(items, r.item(e)) })
	return items
}

// absence says why a partition has no replica on this node, and names its leader if that is known.
func (a *Actor) absence(k key) (protocol.Code, *partition.Leadership) {
	current := a.env.Image()
	topic := current.Topic(k.topic)
	if k.topic == "" {
		if topic = current.TopicByID(k.id); topic == nil {
			return protocol.UnknownTopicID, nil
		}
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
func (a *Actor) wait(c *kit.Context, w *work) {
	if a.watches.full(len(w.items)) {
		a.watches.reset(func(r *partition.Replica, token uint64) {
			r.Waiters.Tell(partition.Unwait{ReplyTo: c.Self(), Token: token})
		})
		for _, other := range a.waiting {
			a.arm(c, other)
		}
	}
	a.waiting = append(a.waiting, w)
	a.held += len(w.items)
	c.Parent().Tell(Waits{Slot: w.slot})
	w.timer = c.After(w.patient, expired{work: w.number})
	a.arm(c, w)
	awaitRecalls(c, w)
}

// arm makes sure that every partition of a fetch will wake it.
func (a *Actor) arm(c *kit.Context, w *work) {
	for index := range w.items {
		a.armItem(c, w, index)
	}
}

func (a *Actor) armItem(c *kit.Context, w *work, index int) {
	one := &w.items[index]
	if one.replica == nil {
		return
	}
	what, offset := watched{one.replica, w.limits.committed}, one.visibleEnd(w.limits)
	token, send := a.watches.arm(what, offset, user{work: w.number, item: index}, a.waiting[0].number)
	if send {
		one.replica.Waiters.Tell(partition.Wait{
			Offset: offset, Stable: what.stable, Known: one.known, ReplyTo: c.Self(), Token: token,
		})
	}
}

// onWoken notes which fetches have to look again; settle looks once for all wake-ups of the turn.
func (a *Actor) onWoken(m partition.Woken) {
	for _, u := range a.watches.woken(m) {
		if w := a.find(u.work); w != nil {
			w.woken = append(w.woken, u.item)
		}
	}
}

// onExpired ends a wait: the answer has the data there is. For the bucket there is one wait more.
func (a *Actor) onExpired(c *kit.Context, m expired) {
	w := a.find(m.work)
	if w == nil {
		return
	}
	w.patient, w.stirred = 0, true
	if !w.longer && w.cold() {
		w.longer, w.timer = true, c.After(recallTime, m)
		return
	}
	w.last = true
}

func (a *Actor) hurry() {
	for _, w := range a.waiting {
		w.patient, w.stirred, w.last, w.hurried = 0, true, true, !a.finishing
	}
}

// settle answers the fetches that can be answered after a turn; the others go on waiting.
func (a *Actor) settle(c *kit.Context) {
	still := a.waiting[:0]
	for _, w := range a.waiting {
		if count := len(w.items); a.maybeAnswer(c, w) {
			a.endWait(w)
			a.held -= count
			continue
		}
		still = append(still, w)
	}
	clear(a.waiting[len(still):])
	a.waiting = still
	for _, w := range a.waiting {
		a.rearm(c, w)
	}
}

// endWait gives back what a fetch has taken in order to wait. That happens once, though an actor that crashes
// in settle finds the fetch among the waiting ones again.
func (a *Actor) endWait(w *work) {
	w.timer.Stop()
	a.sessions.shared.waited(w.request)
	w.request = 0
}

// rearm asks again for wake-ups that came too early. A partition that has too many waiters wakes the next
// one at once; so a fetch that it has woken for nothing often enough leaves that partition to its deadline.
func (a *Actor) rearm(c *kit.Context, w *work) {
	for _, index := range w.woken {
		one := &w.items[index]
		if one.size == 0 {
			one.vain++
		}
		if one.vain <= maxVain {
			a.armItem(c, w, index)
		}
	}
	w.woken = w.woken[:0]
}

// maxVain bounds the wake-ups for nothing that a fetch answers by asking the same partition again.
const maxVain = 16

// maybeAnswer answers a waiting fetch if it is time.
func (a *Actor) maybeAnswer(c *kit.Context, w *work) bool {
	if !w.stirred && (len(w.woken) == 0 || !w.lookAgain()) {
		return false
	}
	w.stirred = false
	if w.look(); w.recalls() && !w.last {
		awaitRecalls(c, w)
		return false
	}
	a.answer(c, w)
	return true
}

// answer sends the response of a fetch that has been read.
func (a *Actor) answer(c *kit.Context, w *work) {
	if w.recalls() && !w.hurried {
		w.giveUpRecalls()
	}
	a.report(w.items)
	r := response{header: w.header, committed: w.limits.committed, items: w.items}
	if s := w.scope.session; s != nil {
		r.sessionID = s.id
		r.items = s.changed(w.items, w.scope.epoch, w.scope.full)
	}
	r.endpoints = a.endpoints(r.items)
	for i := range r.items {
		if one := &r.items[i]; one.region.Length > 0 {
			one.replica.Sent(one.region, one.offset)
		}
	}
	c.Parent().Tell(Done{Slot: w.slot, frame: r.encode()})
}

// refuse answers a whole request with a code.
func (a *Actor) refuse(c *kit.Context, w *work, code protocol.Code) {
	r := response{header: w.header, code: code}
	c.Parent().Tell(Done{Slot: w.slot, frame: r.encode()})
}

// endpoints returns where to find the leaders that the response names (KIP-951).
func (a *Actor) endpoints(items []item) []Endpoint {
	var leaders []int32
	for i := range items {
		if leader := items[i].leader; leader != nil {
			leaders = append(leaders, leader.Node)
		}
	}
	return Endpoints(a.env.Image(), a.client.Listener, leaders)
}

// Endpoints returns where the clients of a listener reach brokers, each once.
func Endpoints(current *image.Image, listener string, brokers []int32) []Endpoint {
	var found []Endpoint
	for i, id := range brokers {
		broker := current.Broker(id)
		at, ok := broker.Endpoint(listener)
		if !ok || slices.Contains(brokers[:i], id) {
			continue
		}
		endpoint := Endpoint{Node: id, Host: at.Host, Port: at.Port}
		if broker.Rack != "" {
			endpoint.Rack = &broker.Rack
		}
		found = append(found, endpoint)
	}
	return found
}

// report logs damage to our own data, a few times in a minute: the client will try again and again.
func (a *Actor) report(items []item) {
	for i := range items {
		if one := &items[i]; one.err != nil && one.code != protocol.OffsetOutOfRange {
			a.log.Error().Err(one.err).Str("topic", one.replica.Topic).Int32("partition", one.replica.Partition).
				Int64("offset", int64(one.offset)).Msg("cannot read partition")
		}
	}
}

func (a *Actor) find(number uint64) *work {
	for _, w := range a.waiting {
		if w.number == number {
			return w
		}
	}
	return nil
}

// onStopping takes back everything that outlives the actor.
func (a *Actor) onStopping(c *kit.Context) {
	for _, w := range a.waiting {
		a.endWait(w)
		w.release()
	}
	a.waiting = nil
	a.watches.reset(func(r *partition.Replica, token uint64) {
		r.Waiters.Tell(partition.Unwait{ReplyTo: c.Self(), Token: token})
	})
	a.sessions.leave()
}
