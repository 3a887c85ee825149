package group

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group/internal/logtail"
)

// Effects lets raft finish the work of all calls since the last Effects, and returns what is to be done, or
// nil if there is nothing. The result is valid until Done; its parts may be passed on. Calls of the core in
// between are for the next Effects, so the caller repeats this until there are none.
func (c *Core) Effects() *Effects {
	if c.out.given != nil {
		panic("BUG: got a call for effects, want those given out to be done before")
	}
	c.finishTurn()
	if c.out.next == nil {
		if c.checkTime(); c.out.next != nil {
			c.finishTurn()
		}
	}
	c.buffers.endTurn(c.out.next, c.retention.copied())
	c.out.given, c.out.next = c.out.next, nil
	return c.out.given
}

// finishTurn does the work that is the same after any call.
func (c *Core) finishTurn() {
	c.drainReady()
	c.followCommit()
	c.admit()
	if !c.holdsProposals() {
		if waiting := c.transfer.release(); waiting != nil {
			c.Propose(waiting)
		}
	}
	c.maybeCampaign()
	c.announce()
	c.proposals.answerMinISRWaiters(&c.isr)
	c.commitNotifier.flush(c.now, c.raft.leading && !c.holdsProposals())
	c.witnesses.flush()
	c.abstention.showFloor()
}

// Done says that the effects have been carried out, and takes them back.
func (c *Core) Done() {
	c.out.given.reset()
	effectsPool.Put(c.out.given)
	c.out.given = nil
}

// drainReady processes raft's Ready until there is none. Afterwards leader, term and leading are up to date.
func (c *Core) drainReady() {
	if !c.raft.dirty {
		return
	}
	for c.raft.HasReady() {
		c.handleReady(c.raft.Ready())
	}
	c.raft.dirty = false
}

// handleReady turns one Ready into effects. Entries are handed over before the waiters of a lost leadership
// are answered, so a proposal that is known to be committed gets its result.
func (c *Core) handleReady(rd raft.Ready) {
	lost := c.noteRole(rd)
	for _, m := range rd.Messages {
		switch m.GetTo() {
		case raft.LocalAppendThread:
			c.storageAppend(m)
		case raft.LocalApplyThread:
			c.storageApply(m)
		default:
			c.send(m)
		}
	}
	if lost {
		c.proposals.loseWaiters(ErrLostLeadership)
	}
}

// noteRole has the parts follow a change of the role, and reports whether a leadership ended. The Preparer
// ends with it: its proposals may never commit, so its view of the tail is void.
func (c *Core) noteRole(rd raft.Ready) (lost bool) {
	led, term := c.raft.leading, c.raft.term
	if c.raft.noteRole(&rd) {
		c.quiescence.wake()
		c.quiescence.wait, c.commitNotifier.takers = wait{}, nil
	}
	if led == c.raft.leading && (!led || c.raft.term == term) {
		return false
	}
	c.buffers.forget()
	c.isr.reset()
	c.witnesses.reset()
	if c.raft.leading {
		// A leader needs no snapshot.
		out := c.out.effects()
		out.StopFetch, c.snapshotTransfer.running = out.StopFetch || c.snapshotTransfer.running, false
		r := &c.reconfiguration
		r.open, r.proposed, r.sealedBy, r.probe = len(c.members.want.Voters) > 0, 0, 0, 0
		if planted.StampEarly && c.log.handed > 0 && c.log.handed == c.log.applied {
			c.proposals.leadSent = c.raft.term
			early := applier.Apply{Index: c.log.applied, Term: c.log.appliedTerm, Lead: c.raft.term}
			c.out.effects().Applies = append(c.out.effects().Applies, early)
		}
	}
	if !led {
		return false
	}
	c.proposals.preparer = nil
	c.proposals.pending = load{}
	c.transfer.end(nil)
	return true
}

// send queues a Raft message for a peer, or keeps it if it is an empty append or an append for a witness.
func (c *Core) send(m *raftpb.Message) {
	switch kind := m.GetType(); {
	case answersLocalHeartbeat(m):
		return
	case kind == raftpb.MsgHeartbeatResp && !c.caughtUp.announced && c.caughtUp.term < m.GetTerm():
		setFlags(m, flagAwaitsAppend)
	case IsWitness(m.GetTo()) && fromLeader(kind) && kind != raftpb.MsgHeartbeat:
		c.witnesses.send(m)
		return
	case kind == raftpb.MsgApp:
		c.retention.attachAge(m)
		if c.commitNotifier.keeps(m) {
			return
		}
	}
	c.out.send(m)
}

// storageAppend handles MsgStorageAppend. Raft's responses wait until all appends so far are durable.
func (c *Core) storageAppend(m *raftpb.Message) {
	u, needed := c.log.update(m, c.proposals.origins)
	if !needed {
		c.deliver(c.log.afterAppends(m.GetResponses()))
		return
	}
	var state *Installed
	if !raft.IsEmptySnap(m.GetSnapshot()) {
		state = c.snapshotTransfer.appendInstalled(&u, m.GetSnapshot())
	}
	c.abstention.store(&u)
	c.out.effects().Appends = append(c.out.effects().Appends, Append{u, c.log.beginAppend(m, state)})
}

// deliver passes the responses of storage to their receivers, in order.
func (c *Core) deliver(responses []*raftpb.Message) {
	for _, r := range responses {
		if r.GetTo() != c.replica {
			if r.GetType() == raftpb.MsgAppResp {
				r.Vote = c.commitNotifier.acknowledgementFlags()
			}
			c.log.attachCommit(r)
			c.out.send(r)
			continue
		}
		if !c.abstention.dropsOwnVote(r) {
			c.raft.step(r)
		}
	}
}

// Appended reports that a WAL append and all earlier ones are durable. Tokens of earlier incarnations are
// ignored, because their appends were part of the loaded state.
func (c *Core) Appended(token uint64) {
	if !ofIncarnation(token, c.log.incarnation) {
		return
	}
	if c.log.appends.len() == 0 || c.log.appends.first().token != token {
		panic(fmt.Errorf("the answer to an append before %d was lost, so it may have failed", token))
	}
	f := c.log.appends.pop()
	if f.installed != nil {
		c.installed(f.installed)
	}
	c.log.tail.Append(f.entries)
	c.deliver(f.responses)
}

// storageApply turns MsgStorageApply into an Apply, together with the waiters of its entries. Changes of
// the membership take effect here, in log order; they are committed, so it does not matter that the
// machine has yet to catch up.
func (c *Core) storageApply(m *raftpb.Message) {
	entries := m.GetEntries()
	last := entries[len(entries)-1]
	apply := applier.Apply{Index: last.GetIndex(), Term: last.GetTerm()}
	taken := pendingApply{
		index: last.GetIndex(), last: last.GetTerm(), term: c.raft.term,
		response: m.GetResponses()[0],
	}
	apply.Entries = make([]applier.Entry, 0, len(entries))
	size := int64(0)
	for _, e := range entries {
		size += logtail.EntryBytes(e)
		switch {
		case e.GetType() != raftpb.EntryNormal:
			apply.ConfState = c.changeMembers(e)
		case len(e.GetData()) > 0 && apply.Lead != 0:
			panic(fmt.Sprintf("BUG: got a proposal at %d, want none before term %d is ready",
				e.GetIndex(), c.raft.term))
		case len(e.GetData()) > 0:
			one := applier.Entry{Term: e.GetTerm(), Index: e.GetIndex(), Data: e.GetData()}
			apply.Entries = append(apply.Entries, one)
			if e.GetTerm() == c.raft.term {
				taken.own.count++
				taken.own.bytes += int64(len(e.GetData()))
			}
		case c.raft.leading && e.GetTerm() == c.raft.term && c.proposals.leadSent != c.raft.term:
			apply.Lead, c.proposals.leadSent = c.raft.term, c.raft.term
		}
	}
	c.log.handed = last.GetIndex()
	apply.Silent = size <= maxSilentBytes && apply.Lead == 0 && apply.ConfState == nil && c.mayApplySilently()
	taken.isSilent, c.proposals.pinsMuch = apply.Silent, c.proposals.pinsMuch && c.log.handed < c.log.last
	c.retention.noteActivity(c.now)
	c.log.applies.push(taken)
	apply.Waiters = c.proposals.takeWaiters(last.GetIndex())
	c.out.effects().Applies = append(c.out.effects().Applies, apply)
}

// changeMembers applies a membership change and returns the new one in its durable form.
func (c *Core) changeMembers(e *raftpb.Entry) []byte {
	change, err := decodeChange(e)
	if err != nil {
		panic(fmt.Sprintf("BUG: got a change of the membership at %d that cannot be read: %v", e.GetIndex(), err))
	}
	conf := c.raft.ApplyConfChange(change)
	c.changedMembers(e.GetIndex(), conf)
	data, err := marshalConf(conf)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return data
}

// Applied reports that the state machine has applied the log up to an index.
func (c *Core) Applied(a applier.Applied) {
	if a.Incarnation != c.log.incarnation {
		return
	}
	if a.Index > c.log.handed {
		panic(fmt.Sprintf("BUG: got applied %d, want at most %d", a.Index, c.log.handed))
	}
	c.caughtUp.opened = true
	c.finishApplies(a.Index)
	if a.Lead != 0 && a.Lead == c.raft.term && c.raft.leading {
		c.proposals.preparer = a.Preparer
		c.isr.update(c.now)
	}
	c.maybeChangeMembers()
	c.retention.trim()
	c.retention.noteActivity(c.now)
}

// mayApplySilently reports whether the core can wait for its next turn to learn that some entries are
// applied, which saves a turn on each replica. The applier answers the callers itself. Whatever else depends
// on the applied index keeps the core awake, so that it has a turn at the next tick. Only one Apply at a time
// is silent, which bounds what an idle replica leaves untrimmed. Without peers it needs no applied entry,
// so it keeps none that pins a large request.
func (c *Core) mayApplySilently() bool {
	return !c.quiescence.awake && c.log.applies.len() == 0 && c.caughtUp.announced &&
		!(c.proposals.pinsMuch && c.members.alone())
}

// AppliedSilently reports the index of the last silent Apply that the state machine has applied.
func (c *Core) AppliedSilently(index uint64) {
	if c.log.applies.len() > 0 && c.log.applies.first().index <= index {
		c.finishApplies(index)
		c.maybeChangeMembers()
		c.retention.trim()
	}
}

// finishApplies tells raft that the entries up to an index are applied.
func (c *Core) finishApplies(index uint64) {
	for c.log.applies.len() > 0 && c.log.applies.first().index <= index {
		taken := c.log.applies.pop()
		c.log.noteApplied(taken.index, taken.last)
		if c.raft.leading && taken.term == c.raft.term {
			c.proposals.pending.count -= taken.own.count
			c.proposals.pending.bytes -= taken.own.bytes
		}
		c.raft.step(taken.response)
	}
}

// announce emits the events of the owner, for all that has changed since the last ones.
func (c *Core) announce() {
	isReady := c.proposals.preparer != nil
	now := LeaderChanged{Group: c.group, Leader: c.raft.leader, Term: c.raft.term, Ready: isReady}
	// A replica that has not heard of a leader yet has no news.
	if now != c.announced && (now.Leader != 0 || c.announced != LeaderChanged{}) {
		c.announced = now
		c.out.effects().Changes = append(c.out.effects().Changes, now)
	}
	if c.raft.leading && isReady {
		c.isr.announce(c.reconfiguration.changing() || c.members.joint() || !c.reconfiguration.sealed())
	}
	if !c.raft.unreadable && c.caughtUp.announce(&c.log, c.raft.term, isReady) {
		c.out.effects().CaughtUp = true
	}
}
