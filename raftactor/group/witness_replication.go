package group

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// witnessReplication delays the leader's appends to witnesses, so that a witness's log is never ahead of the
// replicas that could lead. If a witness got each entry at once, it would reject any candidate that lacks the
// leader's last entries. That would block elections forever if the leader's disk is lost, or if the entry
// never reached a data replica's disk.
//
// So a witness gets an entry only when the leader and all required data replicas have fsynced it. While both
// data replicas are available, committed entries are on both, and either may lose its disk in the middle of a
// write. When the follower fails, it is no longer required, and the witness's acknowledgement commits entries
// that only the leader stores. From then on the witness rejects that follower as a candidate. This is Kafka's
// ISR of one, enforced by Raft.
//
//	data follower   required   until
//	unheard         yes        it responds to the new leader, or firstResponseTicks have passed
//	lagging         no         it has the committed log, is reachable, and is not shutting down
//	keeping up      yes        it is unreachable or shutting down, fails the ISR's lag check, or makes no
//	                           progress for isrSampleTicks although it has entries to write
//
// A follower that keeps up rejoins the ISR once it has every entry that was sent to a witness. Witnesses
// already wait for it by then, so that takes one more acknowledgement.
//
// While the data replicas are a quorum by themselves, a witness is not needed for commits and gets its
// entries in batches: in the first turn after a tick, when many have accumulated, or when the group is idle.
type witnessReplication struct {
	raft      *raftNode
	log       *replicaLog
	members   *members
	retention *retention
	out       *outbox

	active       bool   // this replica leads a group with witnesses; otherwise there are no peers and no queues
	due          bool   // a tick has passed since the last send to witnesses
	peers        []peer // the other data replicas
	queues       []*witnessQueue
	sentIndex    uint64 // the newest entry that a witness got in this term
	ticks        int    // since this replica began to lead
	sampledIndex uint64 // the leader's last durable index at the last sample
}

// peer is the state of a data follower; see the table at witnessReplication.
type peer struct {
	id           uint64
	unheard      bool   // has not answered this leader yet
	keepingUp    bool   // witnesses wait for it, as they do while it is unheard
	stalled      bool   // has made no progress beyond sampledMatch
	sampledMatch uint64 // its match index at the last sample
}

// witnessQueue holds the entries, stripped of their data, that raft has addressed to one witness and that are
// not sent yet.
type witnessQueue struct {
	to           uint64
	before, term uint64 // the entry before the first
	entries      []*raftpb.Entry
	messages     int  // MsgApps that were merged into entries
	bytes        int  // size of the entries before they were stripped
	mustSend     bool // a MsgApp is due even without entries: a commit index or a probe
}

const (
	// firstResponseTicks is how long a new leader waits for the first answer of a replica whose node can be
	// reached.
	firstResponseTicks = 3
	// The limits at which a witnessQueue is flushed before the next tick. They are below raft's limit of
	// unacknowledged appends, and below what the tail keeps of young entries anyway.
	maxQueuedAppends = maxInflight / 2
	maxQueuedBytes   = keepTailBytes / 2
)

// isNeeded reports whether this replica leads a group with witnesses, and starts or stops accordingly.
func (w *witnessReplication) isNeeded() bool {
	if needed := w.raft.leading && w.members.hasWitness(); needed != w.active {
		w.restart(needed)
	}
	return w.active
}

// restart forgets all. No follower is unheard then, as is right unless the leader is new.
func (w *witnessReplication) restart(active bool) {
	w.active, w.peers, w.queues = active, nil, nil
	w.sentIndex, w.sampledIndex, w.ticks, w.due = 0, 0, firstResponseTicks, false
}

// reset is called when a leadership begins or ends. At first all eligible followers are
// required, or after each election a witness would briefly be ahead of them.
func (w *witnessReplication) reset() {
	if w.restart(false); !w.isNeeded() {
		return
	}
	w.ticks, w.due = 0, true // the leader is announced at once
	for _, id := range WithoutWitnesses(w.members.all()) {
		if id != w.raft.replica {
			w.peers = append(w.peers, peer{id: id, unheard: w.members.eligible(id)})
		}
	}
}

// peer returns the state of a data replica.
func (w *witnessReplication) peer(id uint64) *peer {
	at := slices.IndexFunc(w.peers, func(p peer) bool { return p.id == id })
	if at < 0 {
		at = len(w.peers)
		w.peers = append(w.peers, peer{id: id})
	}
	return &w.peers[at]
}

// waits reports whether witnesses have to wait for a replica.
func (w *witnessReplication) waits(id uint64) bool {
	at := slices.IndexFunc(w.peers, func(p peer) bool { return p.id == id })
	return at >= 0 && (w.peers[at].unheard || w.peers[at].keepingUp)
}

// updateDataFollower takes over raft's progress of a follower, and reports whether it keeps up.
// lagLimit is the index that a follower needs to pass the ISR's lag check.
func (w *witnessReplication) updateDataFollower(id uint64, pr *tracker.Progress, lagLimit uint64) bool {
	p, need := w.peer(id), w.log.hard.Commit
	if p.keepingUp {
		need = lagLimit
	}
	p.unheard = p.unheard && w.members.eligible(p.id)
	p.stalled = p.stalled && pr.Match <= p.sampledMatch
	p.keepingUp = hasReached(pr, need) && !p.stalled && w.members.eligible(p.id)
	return p.keepingUp
}

// tick stops requiring followers that do not respond or make no progress.
func (w *witnessReplication) tick() {
	if !w.active {
		return
	}
	if w.ticks++; w.ticks == firstResponseTicks {
		for i := range w.peers {
			w.peers[i].unheard = false
		}
	}
	if w.ticks%isrSampleTicks == 0 {
		w.checkDataFollowers()
	}
}

// sampleDataFollowers takes the sample that the next check for progress uses, isrSampleTicks from now. The
// sample before it is void: it may be days old.
func (w *witnessReplication) sampleDataFollowers() {
	if w.active {
		w.ticks, w.sampledIndex = isrSampleTicks, 0
		w.checkDataFollowers()
	}
}

// checkDataFollowers marks the followers that have made no progress since the last sample, and takes the
// next.
func (w *witnessReplication) checkDataFollowers() {
	durable := uint64(0)
	w.raft.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		switch {
		case id == w.raft.replica:
			durable = pr.Match
		case !IsWitness(id):
			p := w.peer(id)
			p.stalled = pr.Match < w.sampledIndex && pr.Match == p.sampledMatch
			p.sampledMatch = pr.Match
		}
	})
	w.sampledIndex = durable
}

// send handles a message from this leader to a witness. Appends are queued. A snapshot is sent at
// once: it is committed, so a replica that lacks part of it must not lead anyway, even if that replica is in
// the ISR because the others formed a quorum without it. MsgTimeoutNow is dropped, since a witness cannot
// lead.
func (w *witnessReplication) send(m *raftpb.Message) {
	if !w.isNeeded() || m.GetType() == raftpb.MsgTimeoutNow {
		return // messages from before a leader stepped down may be lost
	}
	at := slices.IndexFunc(w.queues, func(u *witnessQueue) bool { return u.to == m.GetTo() })
	if at < 0 {
		at = len(w.queues)
		w.queues = append(w.queues, &witnessQueue{to: m.GetTo()})
	}
	if m.GetType() == raftpb.MsgSnap {
		*w.queues[at] = witnessQueue{to: m.GetTo()}
		w.sentIndex = max(w.sentIndex, m.GetSnapshot().GetMetadata().GetIndex())
		w.out.send(m)
		return
	}
	w.queues[at].add(m)
}

// add queues a MsgApp. A message that does not continue the queue replaces it: raft is probing the witness's
// log, or resending lost entries.
func (u *witnessQueue) add(m *raftpb.Message) {
	if index, term := u.end(); index != m.GetIndex() || term != m.GetLogTerm() {
		*u = witnessQueue{to: u.to, before: m.GetIndex(), term: m.GetLogTerm(), mustSend: true}
	}
	if len(m.GetEntries()) == 0 {
		u.mustSend = true
		return
	}
	u.messages++
	for _, e := range m.GetEntries() {
		u.bytes += len(e.GetData())
	}
	u.entries = append(u.entries, withoutData(m.GetEntries())...)
}

// end returns index and term of the last entry.
func (u *witnessQueue) end() (index, term uint64) {
	if n := len(u.entries); n > 0 {
		return u.entries[n-1].GetIndex(), u.entries[n-1].GetTerm()
	}
	return u.before, u.term
}

// take removes and returns the entries up to an index.
func (u *witnessQueue) take(index uint64) []*raftpb.Entry {
	n := 0
	if index > u.before {
		n = int(min(uint64(len(u.entries)), index-u.before))
	}
	taken := u.entries[:n:n]
	if n > 0 {
		u.before, u.term = taken[n-1].GetIndex(), taken[n-1].GetTerm()
	}
	if u.entries = u.entries[n:]; len(u.entries) == 0 {
		u.entries, u.messages, u.bytes = nil, 0, 0
	}
	u.mustSend = false
	return taken
}

// flush runs at the end of a turn. It sends witnesses the entries up to durableIndex, if a commit
// needs them or a batch is due.
func (w *witnessReplication) flush() {
	if !w.hasBacklog() {
		return
	}
	needed := !w.members.quorum(func(id uint64) bool { return id == w.raft.replica || w.waits(id) })
	due, limit := w.due, w.durableIndex()
	for _, u := range w.queues {
		if !needed && !due && u.messages < maxQueuedAppends && u.bytes < maxQueuedBytes {
			continue
		}
		if !u.mustSend && (len(u.entries) == 0 || u.before >= limit) {
			continue
		}
		m := newMessage(raftpb.MsgApp, w.raft.replica, u.to, w.raft.term)
		m.Index, m.LogTerm, m.Commit = new(u.before), new(u.term), new(w.log.hard.Commit)
		m.Entries = u.take(limit)
		w.retention.attachAge(m)
		w.sentIndex = max(w.sentIndex, u.before)
		w.out.send(m)
		w.due = false
	}
}

// durableIndex returns the highest index that the leader and all required followers have fsynced.
func (w *witnessReplication) durableIndex() uint64 {
	limit := w.log.last
	w.raft.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id == w.raft.replica || w.waits(id) {
			limit = min(limit, pr.Match)
		}
	})
	return limit
}

// hasBacklog reports whether anything is queued for a witness.
func (w *witnessReplication) hasBacklog() bool {
	return slices.ContainsFunc(w.queues, func(u *witnessQueue) bool {
		return u.mustSend || len(u.entries) > 0
	})
}

// lastSent returns the end of the log without the entries that are queued for witnesses.
func (w *witnessReplication) lastSent() uint64 {
	if w.hasBacklog() {
		return w.sentIndex
	}
	return w.log.last
}
