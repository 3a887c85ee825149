package group

import (
	"math"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group/internal/logtail"
	"github.com/chronik-go/chronik/storage/wal"
)

// Invariant: an index and a term identify an entry and all before it (Raft paper, section 5.3).
//
// If the logs of several replicas have holes, none may be complete enough to lead. So replicas without a
// leader answer a PreVote with an offer of the entries that continue the candidate's log, from their own logs
// or remnants. By the invariant, the result is the beginning of some leader's log, and a newer one than
// before, so elections stay safe.
//
//	A has 1-5 and 8-10                    B has 1-7 and 9-10
//	sends a PreVote: log 5, floor 10  ─►  does not grant it, and offers 6-7
//	appends 6-7, and its own 8-10
//	sends a PreVote: log 10           ─►  grants it, since its own log cannot have been longer
//
// Nothing else may fill a hole. If A put an empty batch in the place of its lost entry 6, under the same
// term, no leader would notice that B has the original, and the replicas would differ for ever.
//
// If no replica has an entry, the group stays without a leader. The metadata replaces the group of a
// partition then (recovery_salvage.go). Nothing can replace the group of the metadata, so there the replica
// with the newest log skips, once an operator has given the entry up, or if a quorum does not know where its
// logs ended. It appends an entry that passes over all that may be lost, and one that reports the loss, in a
// term that the voters have left out.

// stallTicks is how long no log must have grown until the remaining holes count as lasting.
const stallTicks = 3 * electionTicks

// Skip returns the data of an entry in a term, after which the machine gives out nothing again that
// lost entries have given out. entries are those between the checkpoint with machine and the new one.
type Skip func(group wal.GroupID, machine []byte, entries []applier.Entry, term uint64) []byte

// ReportSkip returns the data of an entry that reports a skip of a group by itself. givenUp says that an
// operator has allowed it.
type ReportSkip func(givenUp bool) []byte

// Stall says why a salvaged replica has no leader.
type Stall uint32

// The zero value of Stall means that the replica does not wait.
const (
	AwaitsReplicas Stall = iota + 1 // Another replica is absent, or has a newer log.
	LacksEntries                    // This replica has had entries that nobody has now.
	AwaitsNewGroup                  // The same, and no operator is needed; see recovery_salvage.go.
	LacksAll                        // No replica of the metadata has even its first entry.
)

// Stall returns why the replica has no leader after a salvage.
func (s *Status) Stall() Stall { return Stall(s.stall.Load()) }

// HasLog reports whether the replica has any state of its group.
func (s *Status) HasLog() bool { return s.checkpoint.Load() > 0 }

// Describe returns the end of a sentence about the replica of a group with a name.
func (s Stall) Describe(name string) string {
	switch s {
	case AwaitsReplicas:
		text := "has lost recent entries of " + name + ", and waits for the other replicas: start all of them"
		if name == "meta" {
			text += "; if all run and this stays, use chronik-server recover on a node that does not say so"
		}
		return text
	case LacksAll:
		return "has lost all of meta, and so have the other replicas that it knows: start all other nodes; " +
			"if they run or are gone, and this stays, restore the cluster from a backup"
	case AwaitsNewGroup:
		return "has lost recent entries of " + name + ", which continues without them once its replicas and " +
			"the controller run, and all nodes have this version"
	}
	advice := "stop this node, and run chronik-server storage salvage --give-up " + name
	if name == "meta" { // The lost entries may have added replicas, which this one cannot ask.
		return "has lost recent entries of meta that no other replica has offered: start all other nodes; " +
			"if they run or are gone, and this stays, " + advice
	}
	return "has lost recent entries of " + name + " that no other replica has: " + advice
}

// maybeOffer answers a PreVote if the candidate or this replica is salvaged.
func (a *abstention) maybeOffer(m *raftpb.Message) {
	if a.log.remnant == nil && !hasFloor(m) || a.raft.hasLeader() || a.raft.isWitness() {
		return
	}
	var known []detachedEntry
	prevTerm := a.log.tail.PrevTerm()
	for _, e := range walEntries(a.log.tail.All(), nil) {
		known, prevTerm = append(known, detachedEntry{e, prevTerm}), e.Term
	}
	if r := a.log.remnant; r != nil {
		known = append(known, r.detached...)
	}
	prev, entries := continuation(known, endIn(m), maxMessageBytes)
	if entries != nil {
		a.out.send(&raftpb.Message{
			Type: msgOffer.Enum(), From: new(a.raft.replica), To: new(m.GetFrom()),
			LogTerm: &prev.term, Index: &prev.index, Entries: entries,
		})
	}
}

// continuation returns consecutive entries that may make a log with an end newer, and what they follow.
func continuation(known []detachedEntry, end logEnd, maxBytes int64) (prev logEnd, entries []*raftpb.Entry) {
	for _, e := range known {
		before, own := logEnd{e.prevTerm, e.Index - 1}, logEnd{e.Term, e.Index}
		if entries == nil {
			if !own.newerThan(end) || before != end && (before.index >= end.index || before.term > end.term) {
				continue
			}
			prev, end = before, before
		}
		entry := raftEntry(e.Entry)
		if maxBytes -= logtail.EntryBytes(entry); before != end || maxBytes < 0 && entries != nil {
			break
		}
		entries, end = append(entries, entry), own
	}
	return prev, entries
}

// takeOffer appends offered entries, and those of the remnant that follow them.
func (c *Core) takeOffer(prev logEnd, entries []*raftpb.Entry) {
	c.drainReady()
	if r := c.log.remnant; r != nil {
		entries = r.complete(prev, entries)
	}
	if len(entries) > 0 && c.mayExtend(prev, endAt(entries[len(entries)-1])) {
		c.extend(prev, entries)
	}
}

// complete returns the offered entries after prev that may be taken, and the detached ones that follow them.
func (r *remnant) complete(prev logEnd, entries []*raftpb.Entry) []*raftpb.Entry {
	for _, e := range r.detached { // An outdated entry must not take the place of what may be the last copy.
		if i := e.Index - prev.index - 1; i < uint64(len(entries)) && entries[i].GetTerm() < e.Term {
			entries = entries[:i]
		}
	}
	if len(entries) == 0 {
		return nil
	}
	end := endAt(entries[len(entries)-1])
	if before, own := continuation(r.detached, end, math.MaxInt64); before == end {
		return slices.Concat(entries, own)
	}
	return entries
}

// mayExtend reports whether the log may get the entries after prev and up to end without a leader.
func (c *Core) mayExtend(prev, end logEnd) bool {
	term, err := c.log.tail.Term(prev.index)
	idle := !c.raft.hasLeader() && c.log.appends.len() == 0 && !c.snapshotTransfer.running
	return idle && !c.raft.neverLeads() && err == nil && term == prev.term &&
		prev.index >= max(c.log.hard.Commit, bootstrapIndex) && end.newerThan(c.log.end()) && end.term < c.raft.term
}

// extend hands entries to raft as if this replica were its own leader. The same WAL update stores the remnant
// again. Entries are replaced only in a new term, since a leader of the present one may count on them.
func (c *Core) extend(prev logEnd, entries []*raftpb.Entry) {
	term := c.raft.term
	if prev != c.log.end() {
		term++
	}
	log := slices.Concat(c.log.tail.All()[:prev.index-c.log.tail.PrevIndex()], entries)
	c.raft.step(&raftpb.Message{
		Type: raftpb.MsgApp.Enum(), From: new(c.replica), To: new(c.replica), Term: &term,
		LogTerm: &prev.term, Index: &prev.index, Entries: entries, Commit: new(impliedCommit(walEntries(log, nil))),
	})
	c.raft.forgetLeader()
	c.abstention.extending, c.abstention.stalled = true, 0
	c.drainReady()
	c.abstention.extending = false
}

// tickHoles attaches what follows the log in the remnant, and skips when that is due.
func (c *Core) tickHoles() {
	a := &c.abstention
	if a.active {
		c.drainReady()
	}
	if !a.active {
		return
	}
	if a.stalled++; c.raft.hasLeader() {
		a.stalled = 0
	}
	if c.log.remnant == nil || c.raft.neverLeads() {
		return
	}
	c.takeOffer(continuation(c.log.remnant.detached, c.log.end(), math.MaxInt64))
	// Metadata without any entry would be that of a new cluster.
	a.isLacking = a.lacksEntries()
	if a.isLacking && !a.defersLoss && a.mayLose() && c.log.last > bootstrapIndex {
		c.skipLoss()
	}
}

// skipLoss appends the entry that passes over the lost ones.
func (c *Core) skipLoss() {
	// All voters have reached this replica's term, so every future leader has a later one than the entry.
	end := logEnd{c.raft.term - 1 - uint64(max(0, slices.Index(c.members.Voters, c.replica))), c.log.last + 1}
	if end.term <= c.log.lastTerm { // A leader or an earlier skip has used up the terms that were left out.
		c.enterTerm(c.raft.term + forgottenTerms)
	} else if c.mayExtend(c.log.end(), end) {
		c.extend(c.log.end(), c.abstention.skipEntries(end))
	}
}

// skipEntries returns the entries of a skip, of which the first is at end. They replace the remnant.
func (a *abstention) skipEntries(end logEnd) []*raftpb.Entry {
	entry := wal.Entry{Term: end.term, Index: end.index}
	if a.skip != nil {
		entries, _ := Proposals(wal.State{Entries: walEntries(a.log.tail.All(), nil)}, a.log.last)
		entry.Data = a.skip(a.members.group, a.machine, entries, end.term)
	}
	entries := []*raftpb.Entry{raftEntry(entry)}
	if a.reportSkip != nil {
		end.index++
		entry.Index, entry.Data = end.index, a.reportSkip(a.log.remnant.flags&flagGivenUp != 0)
		entries = append(entries, raftEntry(entry))
	}
	a.skipped, *a.log.remnant = true, remnant{floor: end, ceiling: end, flags: flagSkipped}
	return entries
}

func (a *abstention) isStalled() bool {
	return a.active && a.stalled >= stallTicks && !a.raft.hasLeader()
}

// lacksEntries reports whether this replica has had entries that no voter has offered. In the group of the
// metadata it must also have the newest log, and all voters must have shown theirs. For a partition,
// PlanRecovery asks them again, and knows which of them are gone.
func (a *abstention) lacksEntries() bool {
	r, end := a.log.remnant, a.log.end()
	if !a.isStalled() || r == nil || a.raft.neverLeads() || !r.exceeds(end) {
		return false
	}
	return a.allVotersShow(func(id uint64, log shownLog) bool {
		if a.defersLoss {
			return r.exceeds(log.end) && a.members.reachable(id) || !a.members.want.has(id) || IsWitness(id)
		}
		return IsWitness(id) || a.members.reachable(id) && log.term >= a.raft.term && !log.end.newerThan(end)
	})
}

// mayLose reports whether the group may continue after the end of this log without a further decision of an
// operator.
func (a *abstention) mayLose() bool {
	return a.log.remnant.flags&(flagGivenUp|flagRewritten) != 0 || a.isInOpenEndedQuorum() &&
		!a.log.remnant.floor.newerThan(a.log.end()) && a.allVotersShow(func(_ uint64, log shownLog) bool {
		return !log.floor.newerThan(a.log.end())
	})
}

func (a *abstention) stall() Stall {
	switch {
	case !a.isStalled():
		return 0
	case !a.lacksEntries():
		return AwaitsReplicas
	case !a.defersLoss && a.log.last <= bootstrapIndex:
		return LacksAll
	case !a.mayLose():
		return LacksEntries
	case a.defersLoss:
		return AwaitsNewGroup
	}
	return AwaitsReplicas
}

// reportHoles publishes that the replica has skipped, or why it waits.
func (a *Actor) reportHoles(c *kit.Context) {
	if a.core.abstention.skipped {
		a.core.abstention.skipped = false
		c.Log().Error().Str("group", a.config.Name).Msg("skipping entries that all replicas may have lost")
	}
	if stall := a.core.abstention.stall(); stall != a.config.Status.Stall() {
		if c.Guard(func() { a.config.Status.stall.Store(uint32(stall)) }); stall != 0 {
			c.Log().Error().Str("group", a.config.Name).Msg("this node " + stall.Describe(a.config.Name))
		}
	}
}
