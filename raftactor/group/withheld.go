package group

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// withheld keeps witnesses from knowing more than the replicas that could lead. If a witness got an entry at
// once, as raft does it, it would know the last entries that a leader has written, and refuse its vote to a
// replica that lacks them: for good, if the leader's disk is gone, or if the entry was on no disk at all.
//
// So a witness gets an entry when all data replicas that the group waits for have it on disk. While both are
// available, committed entries are on both, and either may lose its disk in the middle of a write. When the
// other one fails, the witness gets the entries that only the leader has on disk, and that commits them. From
// then on it refuses its vote to the replica that lacks them: that is Kafka's in-sync set of one, enforced by
// Raft.
//
//	data replica  is waited for                          until
//	unheard       from the beginning of a leadership     it has answered, or heardTicks have passed
//	behind        no                                     it has what is committed, and its node can be reached
//	                                                     and stays
//	followed      yes                                    its node is gone or about to stop, it lacks what was
//	                                                     committed markTicks ago, or it has stood still for
//	                                                     that long with something to write
//
// A replica counts as in sync as soon as it has everything that a witness got: see insync. Since witnesses
// wait for it by then, that takes one answer.
//
// A witness is not needed while the others are a majority by themselves. Then it gets many entries at once:
// with the next tick, or when many have collected. None of this applies to a group without witnesses.
type withheld struct {
	peers  []peer // the other data replicas
	untold []*untold
	told   uint64 // the newest entry that a witness got in this term
	ticks  int    // since this replica began to lead
	due    bool   // a tick has passed since witnesses were told
	mark   uint64 // last entry on the leader's disk at the last mark
}

// peer is a data replica as the decisions about witnesses see it.
type peer struct {
	id       uint64
	unheard  bool   // has not answered this leader yet
	followed bool   // witnesses wait for it; so they do while it is unheard
	still    bool   // has stood still at marked
	marked   uint64 // its last entry at the last mark
}

// untold is what raft has said to a witness that has not been told: the entries after before, without data.
type untold struct {
	to           uint64
	before, term uint64 // the entry before the first
	entries      []*raftpb.Entry
	messages     int  // that brought entries
	bytes        int  // that the entries had
	news         bool // there is something to say beside the entries: how much is committed, or a question
}

const (
	// heardTicks is how long a new leader waits for the first answer of a replica whose node can be reached.
	heardTicks = 3
	// The limit for entries that collect for an unneeded witness: less than raft has on the way to a peer,
	// and than the log keeps of young entries anyway.
	mostUntold      = maxInflight / 2
	mostUntoldBytes = keepTailBytes / 2
)

// withhold returns what there is to withhold, nil for a group without witnesses, and on followers.
func (c *Core) withhold() *withheld {
	switch {
	case !c.leading || !c.members.witnessed():
		c.withheld = nil
	case c.withheld == nil:
		c.withheld = &withheld{ticks: heardTicks} // the others have been heard of
	}
	return c.withheld
}

// beginWithholding is called when this replica begins to lead. At first it waits for all reachable replicas,
// or each new leader would have a moment in which a witness knows more than the other replicas.
func (c *Core) beginWithholding() {
	c.withheld = nil
	w := c.withhold()
	if w == nil {
		return
	}
	w.ticks, w.due = 0, true // the leader is announced at once
	for _, id := range WithoutWitnesses(c.members.all()) {
		if id != c.replica {
			w.peers = append(w.peers, peer{id: id, unheard: c.stays(id)})
		}
	}
}

// peer returns the state of a data replica.
func (w *withheld) peer(id uint64) *peer {
	at := slices.IndexFunc(w.peers, func(p peer) bool { return p.id == id })
	if at < 0 {
		at = len(w.peers)
		w.peers = append(w.peers, peer{id: id})
	}
	return &w.peers[at]
}

// waits tells whether witnesses have to wait for a replica.
func (w *withheld) waits(id uint64) bool {
	at := slices.IndexFunc(w.peers, func(p peer) bool { return p.id == id })
	return at >= 0 && (w.peers[at].unheard || w.peers[at].followed)
}

// follow looks again at a data replica of which raft knows this, and tells whether it is in sync.
func (c *Core) follow(p *peer, pr *tracker.Progress) (inSync bool) {
	need := c.hard.Commit
	if p.followed {
		need = c.insync.old
	}
	p.unheard = p.unheard && c.stays(p.id)
	p.still = p.still && pr.Match <= p.marked
	has := pr.Match > 0 && pr.Match >= need && pr.State != tracker.StateSnapshot
	p.followed = has && !p.still && c.stays(p.id)
	return p.followed && (c.insync.has(p.id) || pr.Match >= c.withheld.told)
}

// tickWithheld handles the passing of time: witnesses get the collected entries, and replicas that do not
// answer, or make no progress with their writes, are no longer waited for.
func (c *Core) tickWithheld() {
	w := c.withheld
	if w == nil {
		return
	}
	w.due = true
	if w.ticks++; w.ticks == heardTicks {
		for i := range w.peers {
			w.peers[i].unheard = false
		}
	}
	if w.ticks%markTicks != 0 {
		return
	}
	durable := uint64(0)
	c.node.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		switch {
		case id == c.replica:
			durable = pr.Match
		case !IsWitness(id):
			p := w.peer(id)
			p.still = pr.Match < w.mark && pr.Match == p.marked
			p.marked = pr.Match
		}
	})
	w.mark = durable
}

// sendWitness takes raft's messages to a witness from this leader: entries, which wait, or a state. A state
// need not wait: it is committed, so a replica that lacks some of it must not lead anyway. That may be one in
// sync, if the others were a majority without it. A witness cannot take over the leadership.
func (c *Core) sendWitness(m *raftpb.Message) {
	w := c.withhold()
	if w == nil || m.GetType() == raftpb.MsgTimeoutNow {
		return // messages from before a leader stepped down may be lost
	}
	at := slices.IndexFunc(w.untold, func(u *untold) bool { return u.to == m.GetTo() })
	if at < 0 {
		at = len(w.untold)
		w.untold = append(w.untold, &untold{to: m.GetTo()})
	}
	if m.GetType() == raftpb.MsgSnap {
		*w.untold[at] = untold{to: m.GetTo()}
		w.told = max(w.told, m.GetSnapshot().GetMetadata().GetIndex())
		c.effects().Send = append(c.effects().Send, m)
		return
	}
	w.untold[at].add(m)
}

// add takes over a message. If it does not continue the last one it replaces all earlier ones: raft is
// looking for the position of the witness, or repeats lost entries.
func (u *untold) add(m *raftpb.Message) {
	if index, term := u.end(); index != m.GetIndex() || term != m.GetLogTerm() {
		*u = untold{to: u.to, before: m.GetIndex(), term: m.GetLogTerm(), news: true}
	}
	if len(m.GetEntries()) == 0 {
		u.news = true
		return
	}
	u.messages++
	for _, e := range m.GetEntries() {
		u.bytes += len(e.GetData())
	}
	u.entries = append(u.entries, bare(m.GetEntries())...)
}

// end returns index and term of the last entry.
func (u *untold) end() (index, term uint64) {
	if n := len(u.entries); n > 0 {
		return u.entries[n-1].GetIndex(), u.entries[n-1].GetTerm()
	}
	return u.before, u.term
}

// take removes and returns the entries up to an index.
func (u *untold) take(index uint64) []*raftpb.Entry {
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
	u.news = false
	return taken
}

// tellWitnesses ends a turn: witnesses get the entries that they may know, if it is time for that.
func (c *Core) tellWitnesses() {
	w := c.withheld
	if w == nil || !slices.ContainsFunc(w.untold, func(u *untold) bool { return u.news || len(u.entries) > 0 }) {
		return
	}
	needed := !c.members.quorum(func(id uint64) bool { return id == c.replica || w.waits(id) })
	due, limit := w.due, c.onDisks()
	for _, u := range w.untold {
		if !needed && !due && u.messages < mostUntold && u.bytes < mostUntoldBytes {
			continue
		}
		if !u.news && (len(u.entries) == 0 || u.before >= limit) {
			continue
		}
		m := &raftpb.Message{
			Type: raftpb.MsgApp.Enum(), From: new(c.replica), To: new(u.to), Term: new(c.term),
			Index: new(u.before), LogTerm: new(u.term), Commit: new(c.hard.Commit),
		}
		m.Entries = u.take(limit)
		w.told = max(w.told, u.before)
		c.effects().Send = append(c.effects().Send, m)
		w.due = false
	}
}

// onDisks returns the index up to which the leader, and everybody that witnesses wait for, has the log on
// disk.
func (c *Core) onDisks() uint64 {
	limit := c.last
	c.node.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id == c.replica || c.withheld.waits(id) {
			limit = min(limit, pr.Match)
		}
	})
	return limit
}

// withholds tells whether there is something that a witness has to be told with a tick.
func (c *Core) withholds() bool {
	return c.withheld != nil && slices.ContainsFunc(c.withheld.untold, func(u *untold) bool {
		return u.news || len(u.entries) > 0
	})
}
