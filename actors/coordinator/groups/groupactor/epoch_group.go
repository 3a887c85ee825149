package groupactor

import (
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/consumer"
	"github.com/chronik-go/chronik/actors/coordinator/groups/offsets"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/coordinator/groups/share"
	"github.com/chronik-go/chronik/actors/coordinator/groups/streams"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// batchBytes is the approximate size limit of one write, for records that need not be written atomically.
const batchBytes = 64 << 10

// epochBased is the part of a core that serves a consumer, share or streams group. Requests are handled in
// batches. While the records of one batch are being committed, further requests are queued, so that no
// response or later change depends on state that may be rolled back.
type epochBased struct {
	group    epochGroup // nil: the group is a classic one
	seen     uint64     // metadata version of the group's configs; 0: as at its creation
	writing  bool
	waiting  *blockedRequest // request that blocks the queue until its share-state operation ends
	queue    []queued
	out      []batch.Record // records of the current batch
	removes  []offsets.TopicPartition
	onCommit func(now time.Time) // called when the batch is committed
	rollback func()              // called if the batch fails; see addRollback
	old      *classic.Group      // the converted classic group, until the conversion is committed
	epoch    int32               // group epoch
	since    time.Time           // start of that epoch; the subscriptions are unchanged since then

	// stored has the keys that the group has in the log, and the values of those that name no member.
	stored map[records.EpochGroupKey][]byte
}

// addRollback registers a function to run if the batch is not committed. Requests use it for changes outside
// the group's own state. The functions run in reverse order.
func (n *epochBased) addRollback(undo func()) {
	before := n.rollback
	n.rollback = func() {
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

// Invalid returns the error response to a request that is invalid for any group, or nil.
func Invalid(body any, settings *Settings) any {
	switch r := body.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest:
		if err := consumer.Check(r, &settings.Consumer); err != nil {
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

// isBatched reports whether a request goes through the batch queue. That is true of all requests to an
// epoch-based group, and of those that create one.
func (c *core) isBatched(body any) bool {
	return kindOf(body) != nil || c.epochBased.group != nil || c.epochBased.writing
}

// askBatched handles a request now, or when the current write is committed, or when the matches of its
// expression are known.
func (c *core) askBatched(now time.Time, client classic.Client, body any, t classic.Ticket) {
	q := queued{client, body, t}
	if expression := expressionIn(body); expression != "" && !c.knows(expression) {
		c.park(expression, q)
		return
	}
	c.epochBased.queue = append(c.epochBased.queue, q)
	c.drainQueue(now)
}

// drainQueue handles queued requests until a batch has to be written. The responses are held until the batch
// is committed.
func (c *core) drainQueue(now time.Time) {
	for len(c.epochBased.queue) > 0 && !c.epochBased.writing && !c.epochBased.blocked() {
		before, size := len(c.answers), 0
		for len(c.epochBased.queue) > 0 && size < batchBytes &&
			c.epochBased.onCommit == nil && !c.epochBased.blocked() {
			one := c.epochBased.queue[0]
			c.epochBased.queue = c.epochBased.queue[1:]
			if c.ended() {
				c.answer(one.ticket, ended(one.body), nil)
				continue
			}
			c.handle(now, one)
			size += c.collect()
		}
		c.write(now, before)
	}
	if len(c.epochBased.queue) == 0 {
		c.epochBased.queue = nil
	}
}

// collect adds the group's new records to the current batch and returns the batch's size in bytes.
func (c *core) collect() int {
	if c.epochBased.group != nil {
		c.epochBased.out = append(c.epochBased.out, c.epochBased.group.Take()...)
	}
	size := 0
	for i := range c.epochBased.out {
		size += len(c.epochBased.out[i].Key) + len(c.epochBased.out[i].Value)
	}
	return size
}

// write queues the current batch for the log, and holds back the responses from the index before on until the
// write ends.
func (c *core) write(now time.Time, before int) {
	list, removes := c.epochBased.out, c.epochBased.removes
	c.epochBased.out, c.epochBased.removes = nil, nil
	if len(list) == 0 {
		c.endBatch(now, true)
		return
	}
	held := append([]answer(nil), c.answers[before:]...)
	c.answers = c.answers[:before]
	c.epochBased.writing = true
	c.queueWrite(change{epochBased: true, held: held, removes: removes, records: list}, list)
}

// endBatch confirms or rolls back the current batch.
func (c *core) endBatch(now time.Time, committed bool) {
	onCommit, rollback := c.epochBased.onCommit, c.epochBased.rollback
	c.epochBased.onCommit, c.epochBased.rollback, c.epochBased.old, c.epochBased.writing = nil, nil, nil, false
	if c.epochBased.group != nil {
		c.epochBased.group.Settle(committed)
		c.followAll()
		if epoch := c.epochBased.group.Epoch(); epoch != c.epochBased.epoch {
			c.epochBased.epoch, c.epochBased.since = epoch, now
		}
	}
	switch {
	case committed && onCommit != nil:
		onCommit(now)
	case !committed && rollback != nil:
		rollback()
	}
}

// batchWritten handles the result of a batch's write, sends the held responses, and continues with the queued
// requests.
func (c *core) batchWritten(now time.Time, what change, code protocol.Code, at int64) {
	if code == protocol.None {
		c.apply(now, what, at)
		for _, record := range what.records {
			if key, is := records.Key(record.Key).(records.EpochGroupKey); is {
				c.epochBased.noteStored(key, record.Value)
			}
		}
	}
	c.endBatch(now, code == protocol.None)
	for _, one := range what.held {
		if code != protocol.None {
			one.code, one.result = codeOfSave(code), nil
		}
		c.answer(one.ticket, one.code, one.result)
	}
	c.settle()
	c.drainQueue(now)
}

// handle handles one queued request. The group may have become a classic group since the request was queued.
func (c *core) handle(now time.Time, q queued) {
	c.configure()
	at := c.topics()
	if c.handleInternal(now, q.body) {
		return
	}
	if c.epochBased.group == nil {
		if kind := kindOf(q.body); kind != nil {
			c.begin(now, q, kind, at)
		} else {
			c.askClassic(now, q.client, q.body, q.ticket)
		}
		return
	}
	if join, is := q.body.(*kmsg.JoinGroupRequest); is && c.maybeHandleJoin(q, join) {
		return
	}
	if result := c.epochBased.group.Answer(now, q.client, q.body, at); result != nil {
		c.respond(q, result)
	} else {
		c.askStored(now, q.client, q.body, q.ticket)
	}
	c.maybeDowngrade(now)
}

// handleInternal handles body if it is an internal event, which has no caller, and reports whether it was.
func (c *core) handleInternal(now time.Time, body any) bool {
	switch m := body.(type) {
	case regexChanged:
		c.regexChanged(now)
	case stateOpDone:
		c.stateOpDone(now, m)
	case topicsDeleted:
		if c.shares() != nil {
			c.shares().Forget(m.ids)
		}
	default:
		return false
	}
	return true
}

// respond responds to a request with a result of epochGroup.Answer.
func (c *core) respond(q queued, result any) {
	switch r := result.(type) {
	case stateOpID:
		c.await(r, q)
	case protocol.Code:
		c.answer(q.ticket, r, nil)
	case OtherType:
		c.answer(q.ticket, protocol.GroupIDNotFound, r)
	default:
		c.answer(q.ticket, protocol.None, r)
	}
}

// configure reloads the configs of an epoch-based group if the metadata image has changed.
func (c *core) configure() {
	image := c.settings.Image()
	if c.epochBased.group != nil && c.epochBased.seen != image.Version() {
		c.epochBased.seen = image.Version()
		c.epochBased.group.Configure(c.settings, image.GroupConfigs(c.id))
	}
}

// isMovedMember reports whether a heartbeat with that epoch may come from a member that has joined the group
// in another cluster. A mirror, an import or a restore copies only the offsets, which make an empty classic
// group. Kafka answers GROUP_ID_NOT_FOUND for such a group, and that ends a Java consumer. After
// UNKNOWN_MEMBER_ID it joins again.
func (c *core) isMovedMember(epoch int32) bool {
	return epoch > 0 && c.classic.Size() == 0 && c.offsets.Len() > 0
}

// begin replaces the classic group with a new epoch-based group. If the request is rejected, the classic
// group stays unchanged.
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
		c.epochBased.out = append(c.epochBased.out, records.GroupRecord(c.id, nil))
	}
	c.epochBased.out = append(append(c.epochBased.out, made...), wrote...)
	c.epochBased.group, c.classic, c.epochBased.old, c.epochBased.seen = group, nil, old, 0
	c.epochBased.epoch, c.epochBased.since = group.Epoch(), now
	c.epochBased.addRollback(func() { c.epochBased.group, c.classic = nil, old })
	c.maybeDowngrade(now)
}

// maybeHandleJoin handles a JoinGroup that is invalid or is sent to an empty epoch-based group, and reports
// whether it did. An empty group becomes a classic group, unless its type has no committed offsets (a share
// group).
func (c *core) maybeHandleJoin(q queued, r *kmsg.JoinGroupRequest) bool {
	session := time.Duration(r.SessionTimeoutMillis) * time.Millisecond
	switch {
	case session < c.settings.Classic.MinSession || session > c.settings.Classic.MaxSession:
		c.answer(q.ticket, protocol.InvalidSessionTimeout, nil)
	case c.epochBased.group.Committers() == nil:
		c.answer(q.ticket, protocol.InconsistentGroupProtocol, nil)
	case c.epochBased.group.Size() > 0:
		return false
	case r.MemberID != "":
		c.answer(q.ticket, protocol.UnknownMemberID, nil)
	default:
		c.epochBased.group.Remove()
		c.epochBased.addRollback(func() { c.answer(q.ticket, protocol.CoordinatorNotAvailable, nil) })
		c.epochBased.onCommit = func(now time.Time) {
			c.epochBased.group, c.classic = nil, classic.New(c.id, &c.settings.Classic, now)
			c.askClassic(now, q.client, r, q.ticket)
		}
	}
	return true
}

// tickEpochGroup handles the expired deadlines of an epoch-based group.
func (c *core) tickEpochGroup(now time.Time) {
	if c.epochBased.writing {
		return
	}
	before := len(c.answers)
	c.epochBased.group.Tick(now, c.topics())
	c.maybeDowngrade(now)
	c.collect()
	c.write(now, before)
}

// deleteEpochGroup writes the tombstones of an epoch-based group and of its offsets.
func (c *core) deleteEpochGroup(t classic.Ticket) {
	c.ending = true
	c.epochBased.removes = c.partitions(all)
	c.epochBased.out = append(c.epochBased.out, c.tombstones(c.epochBased.removes)...)
	c.epochBased.group.Remove()
	c.epochBased.addRollback(func() { c.ending = false })
	c.answer(t, protocol.None, nil)
}

// saved tells the classic group, or the one that is being converted, the outcome of its write.
func (c *core) saved(now time.Time, id uint64, code protocol.Code) {
	group := c.classic
	if group == nil {
		group = c.epochBased.old
	}
	if group != nil {
		group.Saved(now, id, code)
	}
}

// vacantEpochGroup reports whether an epoch-based group has never been stored or has been deleted.
func (c *core) vacantEpochGroup() bool {
	if c.epochBased.writing || len(c.epochBased.queue) > 0 {
		return false
	}
	return c.dead() || !c.epochBased.group.Recorded() && c.keepsNothing()
}

// checkCommit validates the member and the generation or epoch of an offset commit. checkStale validates each
// partition.
func (c *core) checkCommit(now time.Time, r Commit) protocol.Code {
	switch {
	case c.epochBased.group == nil && r.Transaction == nil:
		return c.classic.CheckCommit(now, r.Generation, r.MemberID, r.InstanceID)
	case c.epochBased.group == nil:
		return c.classic.CheckTransactionalCommit(r.Generation, r.MemberID, r.InstanceID)
	case r.Transaction == nil:
		return c.epochBased.group.Committers().CheckCommit(r.Generation, r.MemberID, r.Version)
	case r.Generation < 0 && r.MemberID == "" && r.InstanceID == nil:
		return protocol.None
	}
	return inTransaction(c.epochBased.group.Committers().CheckCommit(r.Generation, r.MemberID, math.MaxInt16))
}

// inTransaction maps an error code for TxnOffsetCommit, whose clients know generations but not member epochs.
func inTransaction(code protocol.Code) protocol.Code {
	if code == protocol.StaleMemberEpoch {
		return protocol.IllegalGeneration
	}
	return code
}

// checkStale returns an error code if the member epoch of a commit is stale for one partition (KIP-1251).
func (c *core) checkStale(r *Commit, item *CommitItem) protocol.Code {
	if c.epochBased.group == nil ||
		!c.epochBased.group.Committers().StaleCommit(r.Generation, r.MemberID, item.Topic, item.Partition) {
		return protocol.None
	}
	if r.Transaction != nil {
		return inTransaction(protocol.StaleMemberEpoch)
	}
	return protocol.StaleMemberEpoch
}

// checkFetch validates the member of an offset fetch. Classic groups accept every fetch.
func (c *core) checkFetch(r Fetch) protocol.Code {
	if c.epochBased.group == nil {
		return protocol.None
	}
	return c.epochBased.group.Committers().CheckFetch(r.MemberEpoch, r.MemberID)
}

// keepsOffsets reports whether groups of this type have offsets.
func (c *core) keepsOffsets() bool {
	return c.epochBased.group == nil || c.epochBased.group.Committers() != nil
}

// ended reports whether the group is gone, or about to be.
func (c *core) ended() bool { return c.ending || c.dead() }

// dead reports whether the group is gone for good.
func (c *core) dead() bool {
	if c.epochBased.group != nil {
		return c.ending && !c.epochBased.writing
	}
	return c.classic.State() == classic.Dead
}

// empty reports whether the group has no members.
func (c *core) empty() bool {
	if c.epochBased.group != nil {
		return c.epochBased.group.Size() == 0
	}
	return c.classic.State() == classic.Empty
}

// subscribesTo reports whether a member reads a topic, or may be reading it.
func (c *core) subscribesTo(topic string) bool {
	if c.epochBased.group != nil {
		return c.epochBased.group.Committers().SubscribesTo(topic)
	}
	return c.classic.SubscribesTo(topic)
}
