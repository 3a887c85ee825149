package groupactor

import (
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/classic"
	"github.com/chronik-go/chronik/actors/groups/consumer"
	"github.com/chronik-go/chronik/actors/groups/offsets"
	"github.com/chronik-go/chronik/actors/groups/records"
	"github.com/chronik-go/chronik/actors/groups/share"
	"github.com/chronik-go/chronik/actors/groups/streams"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// batchBytes is roughly how much a group writes at once of records that need not go together.
const batchBytes = 64 << 10

// newer is the additional state of a core for a group of the newer protocol. Requests to it are handled in
// batches: while the records of one batch are being committed, further requests wait, so that no answer
// contains changes that may be undone, and nothing is built on them.
type newer struct {
	group   modern // nil: the group is a classic one
	seen    uint64 // version of the cluster whose configs the group works by; 0: those of when it was built
	writing bool
	waiting *errandOf // what the next requests wait for, nil for nothing
	queue   []queued
	out     []batch.Record // that go before those of the group
	removes []offsets.TopicPartition
	follow  func(now time.Time) // called when they are committed
	back    func()              // called if they are not; see orElse
	old     *classic.Group      // that was converted, until that is committed
	epoch   int32               // of the group
	since   time.Time           // when it began: since then the subscriptions are the same, or it is empty
}

// orElse adds a step for the case that the batch is not committed: several of its requests may have changed
// more than the group, and each change is undone, the last one first.
func (n *newer) orElse(undo func()) {
	before := n.back
	n.back = func() {
		undo()
		if before != nil {
			before()
		}
	}
}

// queued is a request that waits.
type queued struct {
	client classic.Client
	body   any
	ticket classic.Ticket
}

// Invalid returns the answer to a request that is wrong whatever the group is like, nil if it is not.
func Invalid(body any, settings *Settings) any {
	switch r := body.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest:
		if err := consumer.Check(r, &settings.Modern); err != nil {
			return consumer.Refused(err)
		}
	case *kmsg.ShareGroupHeartbeatRequest:
		if err := share.Check(r); err != nil {
			return share.Refused(err)
		}
	case *kmsg.StreamsGroupHeartbeatRequest:
		if err := streams.Check(r); err != nil {
			return streams.Refused(err)
		}
	case *kmsg.JoinGroupRequest:
		if refused := classic.Check(r); refused != nil {
			return refused
		}
	}
	return nil
}

// isNewer tells whether askNewer handles a request: all requests to a group of the newer protocol, and those
// that create one.
func (c *core) isNewer(body any) bool {
	return kindOf(body) != nil || c.newer.group != nil || c.newer.writing
}

// askNewer handles a request now, or when the current write is committed, or when the matches of its
// expression are known.
func (c *core) askNewer(now time.Time, client classic.Client, body any, t classic.Ticket) {
	q := queued{client, body, t}
	if expression := expressionIn(body); expression != "" && !c.knows(expression) {
		c.park(expression, q)
		return
	}
	c.newer.queue = append(c.newer.queue, q)
	c.work(now)
}

// work handles waiting requests, up to a batch. Its answers are held back until its records are committed.
func (c *core) work(now time.Time) {
	for len(c.newer.queue) > 0 && !c.newer.writing && !c.newer.blocked() {
		before, size := len(c.answers), 0
		for len(c.newer.queue) > 0 && size < batchBytes && c.newer.follow == nil && !c.newer.blocked() {
			one := c.newer.queue[0]
			c.newer.queue = c.newer.queue[1:]
			if c.ended() {
				c.answer(one.ticket, ended(one.body), nil)
				continue
			}
			c.handle(now, one)
			size += c.collect()
		}
		c.write(now, before)
	}
	if len(c.newer.queue) == 0 {
		c.newer.queue = nil
	}
}

// collect takes over the records of the group and returns how much there is.
func (c *core) collect() int {
	if c.newer.group != nil {
		c.newer.out = append(c.newer.out, c.newer.group.Take()...)
	}
	size := 0
	for i := range c.newer.out {
		size += len(c.newer.out[i].Key) + len(c.newer.out[i].Value)
	}
	return size
}

// write gives the records of a batch to the log, with the answers since before to go with them.
func (c *core) write(now time.Time, before int) {
	list, removes := c.newer.out, c.newer.removes
	c.newer.out, c.newer.removes = nil, nil
	if len(list) == 0 {
		c.settled(now, true)
		return
	}
	held := append([]answer(nil), c.answers[before:]...)
	c.answers = c.answers[:before]
	c.newer.writing = true
	c.give(change{newer: true, held: held, removes: removes}, list)
}

// settled ends a batch.
func (c *core) settled(now time.Time, committed bool) {
	follow, back := c.newer.follow, c.newer.back
	c.newer.follow, c.newer.back, c.newer.old, c.newer.writing = nil, nil, nil, false
	if c.newer.group != nil {
		c.newer.group.Settle(committed)
		c.followAll()
		if epoch := c.newer.group.Epoch(); epoch != c.newer.epoch {
			c.newer.epoch, c.newer.since = epoch, now
		}
	}
	switch {
	case committed && follow != nil:
		follow(now)
	case !committed && back != nil:
		back()
	}
}

// newerWritten ends a batch whose records are committed or not, and continues with the waiting requests.
func (c *core) newerWritten(now time.Time, what change, code protocol.Code, at int64) {
	if code == protocol.None {
		c.apply(now, what, at)
	}
	c.settled(now, code == protocol.None)
	for _, one := range what.held {
		if code != protocol.None {
			one.code, one.result = codeOfSave(code), nil
		}
		c.answer(one.ticket, one.code, one.result)
	}
	c.settle()
	c.work(now)
}

// handle handles one request. A group that the request turned into a classic one handles those after it.
func (c *core) handle(now time.Time, q queued) {
	c.configure()
	at := c.topics()
	if c.handleOwn(now, q.body) {
		return
	}
	if c.newer.group == nil {
		if kind := kindOf(q.body); kind != nil {
			c.begin(now, q, kind, at)
		} else {
			c.askClassic(now, q.client, q.body, q.ticket)
		}
		return
	}
	if join, is := q.body.(*kmsg.JoinGroupRequest); is && c.joinsOther(now, q, join) {
		return
	}
	if result := c.newer.group.Answer(now, q.client, q.body, at); result != nil {
		c.respond(q, result)
	} else {
		c.askStored(now, q.body, q.ticket)
	}
	c.maybeDowngrade(now)
}

// handleOwn handles a request without an asker, if it is one.
func (c *core) handleOwn(now time.Time, body any) bool {
	switch m := body.(type) {
	case lookAgain:
		c.lookAgain(now)
	case finished:
		c.finished(now, m)
	case gone:
		if c.shares() != nil {
			c.shares().Forget(m.ids)
		}
	default:
		return false
	}
	return true
}

// respond answers a request with what the group says to it; see modern.Answer.
func (c *core) respond(q queued, result any) {
	switch r := result.(type) {
	case errand:
		c.await(r, q)
	case protocol.Code:
		c.answer(q.ticket, r, nil)
	case OtherType:
		c.answer(q.ticket, protocol.GroupIDNotFound, r)
	default:
		c.answer(q.ticket, protocol.None, r)
	}
}

// configure has a group of a newer protocol work by its configs, if the cluster has changed since.
func (c *core) configure() {
	image := c.settings.Image()
	if c.newer.group != nil && c.newer.seen != image.Version() {
		c.newer.seen = image.Version()
		c.newer.group.Configure(c.settings, image.GroupConfigs(c.id))
	}
}

// begin makes a group of a newer protocol in the place of a classic one, which stays as it was if the request
// is refused.
func (c *core) begin(now time.Time, q queued, kind *kind, at topics) {
	group, err := kind.begin(c, now, q.body, at)
	if err != nil {
		c.respond(q, kind.refused(q.body, err))
		return
	}
	made := group.Take()
	c.respond(q, group.Answer(now, q.client, q.body, at))
	wrote := group.Take()
	if len(wrote) == 0 {
		return // it was refused
	}
	old := c.classic
	old.Interrupt()
	c.settle()
	if old.Recorded() {
		c.newer.out = append(c.newer.out, records.GroupRecord(c.id, nil))
	}
	c.newer.out = append(append(c.newer.out, made...), wrote...)
	c.newer.group, c.classic, c.newer.old, c.newer.seen = group, nil, old, 0
	c.newer.epoch, c.newer.since = group.Epoch(), now
	c.newer.orElse(func() { c.newer.group, c.classic = nil, old })
	c.maybeDowngrade(now)
}

// joinsOther handles a JoinGroup that the present group does not: one that cannot be right, and one to a
// group without members, which becomes a classic one unless its type has no offsets that could stay.
func (c *core) joinsOther(now time.Time, q queued, r *kmsg.JoinGroupRequest) bool {
	session := time.Duration(r.SessionTimeoutMillis) * time.Millisecond
	switch {
	case session < c.settings.Classic.MinSession || session > c.settings.Classic.MaxSession:
		c.answer(q.ticket, protocol.InvalidSessionTimeout, nil)
	case c.newer.group.Committers() == nil:
		c.answer(q.ticket, protocol.InconsistentGroupProtocol, nil)
	case c.newer.group.Size() > 0:
		return false
	case r.MemberID != "":
		c.answer(q.ticket, protocol.UnknownMemberID, nil)
	default:
		c.newer.group.Remove()
		c.newer.orElse(func() { c.answer(q.ticket, protocol.CoordinatorNotAvailable, nil) })
		c.newer.follow = func(now time.Time) {
			c.newer.group, c.classic = nil, classic.New(c.id, &c.settings.Classic, now)
			c.askClassic(now, q.client, r, q.ticket)
		}
	}
	return true
}

// tickNewer lets time pass for a group of the newer protocol.
func (c *core) tickNewer(now time.Time) {
	if c.newer.writing {
		return
	}
	before := len(c.answers)
	c.newer.group.Tick(now, c.topics())
	c.maybeDowngrade(now)
	c.collect()
	c.write(now, before)
}

// endNewer writes the end of a group of the newer protocol and of its offsets.
func (c *core) endNewer(t classic.Ticket) {
	c.ending = true
	c.newer.removes = c.places(all)
	c.newer.out = append(c.newer.out, c.tombstones(c.newer.removes)...)
	c.newer.group.Remove()
	c.newer.orElse(func() { c.ending = false })
	c.answer(t, protocol.None, nil)
}

// saved tells the classic group, or the one that is being converted, the outcome of its write.
func (c *core) saved(now time.Time, id uint64, code protocol.Code) {
	group := c.classic
	if group == nil {
		group = c.newer.old
	}
	if group != nil {
		group.Saved(now, id, code)
	}
}

// vacantNewer tells whether a group of the newer protocol has never been stored, or is gone for good.
func (c *core) vacantNewer() bool {
	if c.newer.writing || len(c.newer.queue) > 0 {
		return false
	}
	return c.dead() || !c.newer.group.Recorded() && c.keepsNothing()
}

// checkCommit says whether offsets may be committed; late says so for each item besides.
func (c *core) checkCommit(now time.Time, r Commit) protocol.Code {
	switch {
	case c.newer.group == nil && r.Transaction == nil:
		return c.classic.CheckCommit(now, r.Generation, r.MemberID, r.InstanceID)
	case c.newer.group == nil:
		return c.classic.CheckTransactionalCommit(now, r.Generation, r.MemberID, r.InstanceID)
	case r.Transaction == nil:
		return c.newer.group.Committers().CheckCommit(r.Generation, r.MemberID, r.Version)
	case r.Generation < 0 && r.MemberID == "" && r.InstanceID == nil:
		return protocol.None
	}
	return inTransaction(c.newer.group.Committers().CheckCommit(r.Generation, r.MemberID, math.MaxInt16))
}

// inTransaction is the code that a producer is told, which knows generations alone.
func inTransaction(code protocol.Code) protocol.Code {
	if code == protocol.StaleMemberEpoch {
		return protocol.IllegalGeneration
	}
	return code
}

// late says whether a commit that checkCommit let pass comes too late for an item.
func (c *core) late(r *Commit, item *CommitItem) protocol.Code {
	if c.newer.group == nil ||
		!c.newer.group.Committers().Late(r.Generation, r.MemberID, item.Topic, item.Partition) {
		return protocol.None
	}
	if r.Transaction != nil {
		return inTransaction(protocol.StaleMemberEpoch)
	}
	return protocol.StaleMemberEpoch
}

// checkFetch says whether offsets may be read in the name of a member. Classic groups do not ask.
func (c *core) checkFetch(r Fetch) protocol.Code {
	if c.newer.group == nil {
		return protocol.None
	}
	return c.newer.group.Committers().CheckFetch(r.MemberEpoch, r.MemberID)
}

// keepsOffsets tells whether groups of this type have offsets.
func (c *core) keepsOffsets() bool { return c.newer.group == nil || c.newer.group.Committers() != nil }

// ended tells whether the group is gone, or about to be.
func (c *core) ended() bool { return c.ending || c.dead() }

// dead tells whether the group is gone for good.
func (c *core) dead() bool {
	if c.newer.group != nil {
		return c.ending && !c.newer.writing
	}
	return c.classic.State() == classic.Dead
}

// empty tells whether the group has no members.
func (c *core) empty() bool {
	if c.newer.group != nil {
		return c.newer.group.Size() == 0
	}
	return c.classic.State() == classic.Empty
}

// subscribesTo tells whether a member reads a topic, or may be reading it.
func (c *core) subscribesTo(topic string) bool {
	if c.newer.group != nil {
		return c.newer.group.Committers().SubscribesTo(topic)
	}
	return c.classic.SubscribesTo(topic)
}
