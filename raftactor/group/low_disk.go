package group

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// Refuses reports whether a follower has no disk space for the data of an entry. For nil it reports whether
// it still refuses any.
type Refuses func(data []byte) bool

// lowDisk is the state of a follower that refuses entries. It goes on voting and answering heartbeats, and
// falls out of the ISR. For the leader this is the same as lost messages.
//
// The command that would free space may lie behind the refused entries. So the follower starts snapshot
// transfers on its own, from which its state machine learns what it may delete (applier.ErrLowDisk).
type lowDisk struct {
	refuses Refuses // nil: takes all entries
	term    uint64  // of the leader whose entry was refused; 0 while entries are taken
	ticks   int     // since the last snapshot transfer
	// holdsUp says that the running snapshot transfer has lacked space, so it will only wait and fail.
	holdsUp    bool
	checkTicks uint8 // paces cancelsTransfer
}

// limitAppend returns the part of a MsgApp that this replica has space for, or nil to drop the message.
// Appends beyond a refused entry are dropped, since a rejection would have the leader send it again at once.
func (c *Core) limitAppend(m *raftpb.Message) *raftpb.Message {
	d := &c.lowDisk
	if d.refuses == nil || m.GetTerm() < c.raft.term {
		return m
	}
	if d.goesOnRefusing(m.GetTerm()) {
		if c.drainReady(); m.GetIndex() > c.log.last {
			c.quiescence.wake()
			return nil
		}
	}
	limited := d.limit(m)
	if limited != m {
		c.quiescence.wake()
	}
	return limited
}

// goesOnRefusing reports whether an entry of the leader of a term was refused, and there is still no space.
func (d *lowDisk) goesOnRefusing(term uint64) bool {
	if d.term == term && d.refuses(nil) {
		return true
	}
	d.term, d.ticks = 0, 0
	return false
}

// limit returns m, or a copy that ends before the first entry for which there is no space.
func (d *lowDisk) limit(m *raftpb.Message) *raftpb.Message {
	refused := slices.IndexFunc(m.GetEntries(), func(e *raftpb.Entry) bool {
		return e.GetType() == raftpb.EntryNormal && len(e.GetData()) > 0 && d.refuses(e.GetData())
	})
	if refused < 0 {
		return m
	}
	d.term = m.GetTerm()
	return &raftpb.Message{
		Type: m.Type, From: m.From, To: m.To, Term: m.Term, LogTerm: m.LogTerm, Index: m.Index, Commit: m.Commit,
		Entries: m.Entries[:refused:refused],
	}
}

// tickLowDisk starts a snapshot transfer from time to time while entries are refused.
func (c *Core) tickLowDisk() {
	if c.snapshotTransfer.running {
		if c.lowDisk.cancelsTransfer() {
			c.out.effects().StopFetch = true
			c.CatchUpFailed()
		}
	} else if c.raft.hasLeader() && c.lowDisk.startsTransfer(c.raft.term) {
		c.snapshotTransfer.running = true
		c.out.effects().CatchUps = append(c.out.effects().CatchUps, CatchUp{From: c.raft.leader})
	}
}

// startsTransfer counts a tick in a term, and reports whether a snapshot transfer is due.
func (d *lowDisk) startsTransfer(term uint64) bool {
	if d.term == 0 || d.term != term {
		return false
	}
	d.ticks++
	isDue := d.ticks%snapshotRetryTicks == 0 && d.refuses(nil)
	d.holdsUp = d.holdsUp || isDue
	return isDue
}

// spaceCheckTicks is well below the election timeout. Each check may ask the file system.
const spaceCheckTicks = electionTicks / 2

// cancelsTransfer counts a tick of a snapshot transfer, and reports whether that has lacked space, and there
// is some now. It would keep this follower awake after that has caught up by appends, and the follower would
// then time out on its quiescent leader.
func (d *lowDisk) cancelsTransfer() bool {
	if d.checkTicks++; d.refuses == nil || d.checkTicks%spaceCheckTicks != 0 {
		return false
	}
	isFull := d.refuses(nil)
	d.holdsUp = d.holdsUp || isFull
	return d.holdsUp && !isFull
}
