package group

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"

	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/wal"
)

// snapshotTransfer is the core's state of a snapshot transfer, which a follower needs when the leader has
// trimmed entries that the follower lacks (Raft paper, section 7).
//
// Raft's MsgSnap is only the trigger: it names an index and carries no data. The follower then pulls the
// missing state in chunks from the leader's state machine (package catchup). That state may be at a later
// index, so the follower finally gives raft a MsgSnap of exactly the index that it got.
//
//	leader              follower's core         catchup                  applier
//	MsgSnap(index) ───► CatchUp ──────────────► fetches chunks ────────► Restore, Restore, ...
//	                                            end of the stream ─────► Restored: fsync
//	                    Installed ◄──────────── Done(index, membership)
//	                    raft restores; a WAL checkpoint replaces the old entries
//	◄────────────────── MsgAppResp(index), once the checkpoint is durable
//
// If the follower restarts before the checkpoint is in the WAL, it finds its old state plus as much of the
// snapshot as the janitor has made durable (janitor.Copied), and the next transfer resumes there. The leader
// repeats MsgSnap every snapshotRetryTicks; a follower with a running transfer ignores that.
type snapshotTransfer struct {
	running bool // the catchup actor is fetching a snapshot
	ready   *Installed
	ticks   int // on a leader: paces the repetition of MsgSnap

	voters     []uint64 // as of the last MsgSnap; a joining replica knows no others
	installing int      // checkpoints of snapshots that are on their way to the WAL
}

// Installed describes a snapshot that the state machine has restored and made durable.
type Installed struct {
	Index, Term uint64
	ConfState   []byte // the membership as of Index, as the leader's applier has it
	Machine     []byte // data with which the machine is opened after a restart
}

// CatchUp asks the actor to fetch a snapshot from the replica From.
type CatchUp struct{ From uint64 }

// snapshotRetryTicks is the interval at which a leader repeats MsgSnap. The leader cannot know whether the
// follower's transfer is still running.
const snapshotRetryTicks = 30

// snapshot returns the metadata of a snapshot at the applied index, or nil if none is available now. A
// witness installs this metadata as its whole state, so the membership must be that of exactly this index.
func (c *Core) snapshot() *raftpb.Snapshot {
	term, err := c.tail.Term(c.applied)
	if err != nil || c.applied == 0 || c.applied < c.members.Index {
		return nil // not durable here yet, or the members are those of a later state
	}
	return &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
		Index: new(c.applied), Term: &term, ConfState: c.members.conf(),
	}}
}

// stepSnapshot handles a leader's MsgSnap, and starts a snapshot transfer if this replica needs the data.
func (c *Core) stepSnapshot(m *raftpb.Message) {
	if m.GetTerm() < c.term || raft.IsEmptySnap(m.GetSnapshot()) {
		return
	}
	// The message proves that the leader is alive, even if raft does not get to see it.
	c.stepRaft(&raftpb.Message{
		Type: raftpb.MsgHeartbeat.Enum(), From: m.From, To: m.To, Term: m.Term, Commit: new(uint64(0)),
	})
	c.drainReady()
	meta := m.GetSnapshot().GetMetadata()
	known, err := c.tail.Term(meta.GetIndex())
	switch {
	case meta.GetIndex() <= c.hard.Commit, err == nil && known == meta.GetTerm():
		m.Snapshot.Metadata.ConfState = raftpb.EnsureConfState(meta.GetConfState())
		c.stepRaft(m) // raft answers, and has no need of data
	case c.isWitness():
		c.installWitnessSnapshot(meta)
	case c.snapshotTransfer.running || c.snapshotTransfer.ready != nil:
	default:
		c.lowDisk.holdsUp = false
		c.snapshotTransfer.running, c.snapshotTransfer.voters = true, meta.GetConfState().GetVoters()
		c.effects().CatchUps = append(c.effects().CatchUps, CatchUp{From: m.GetFrom()})
	}
	c.awaitCommit(m.GetTerm(), meta.GetIndex())
}

// CatchUpFailed reports that the snapshot transfer has failed. The leader is told, and sends MsgSnap again.
func (c *Core) CatchUpFailed() {
	c.snapshotTransfer.running = false
	c.wake()
	if c.leader != raft.None && !c.leading {
		c.effects().Send = append(c.effects().Send, &raftpb.Message{
			Type: raftpb.MsgSnapStatus.Enum(), From: new(c.replica), To: new(c.leader), Term: new(c.term),
			Reject: new(true),
		})
	}
}

// Installed gives raft the snapshot that the state machine has restored, unless raft has reached that index
// by itself. The snapshot is committed state, so it does not matter who leads by now. But raft accepts it
// only from a leader, so without one this replica waits for the next MsgSnap, whose transfer resumes from the
// restored state.
//
// It also waits if the snapshot ends in a term that this replica has not seen, because then the leader that
// it knows is deposed:
//
//	this replica                      the replica it fetches from
//	hears of the leader of term 5
//	fetches                           follows a new leader, applies entries of term 6
//	is cut off from the new leader    answers with a state that ends in term 6
//
// If raft got that snapshot as from the leader of term 5, the durable term would be older than the last
// entry, which a restart rejects. Raft would also acknowledge entries to that leader which it never sent.
func (c *Core) Installed(state Installed) {
	c.snapshotTransfer.running = false
	c.wake()
	c.drainReady()
	if c.leading || c.leader == raft.None || state.Term > c.term || state.Index <= c.hard.Commit {
		return
	}
	conf := new(raftpb.ConfState)
	if err := proto.Unmarshal(state.ConfState, conf); err != nil {
		panic(fmt.Sprintf("BUG: got a membership at %d that cannot be read: %v", state.Index, err))
	}
	c.snapshotTransfer.ready = &state
	c.stepRaft(&raftpb.Message{
		Type: raftpb.MsgSnap.Enum(), From: new(c.leader), To: new(c.replica), Term: new(c.term),
		Snapshot: &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
			Index: &state.Index, Term: &state.Term, ConfState: raftpb.EnsureConfState(conf),
		}},
	})
	c.drainReady()
	c.snapshotTransfer.ready = nil
}

// appendInstalled adds the checkpoint of a snapshot that raft has accepted to a WAL update.
func (c *Core) appendInstalled(u *wal.Update, snapshot *raftpb.Snapshot) *Installed {
	state, meta := c.snapshotTransfer.ready, snapshot.GetMetadata()
	if state == nil || meta.GetIndex() != state.Index || meta.GetTerm() != state.Term {
		panic(fmt.Sprintf("BUG: got a snapshot at %d, want none but that of a state installed", meta.GetIndex()))
	}
	c.snapshotTransfer.installing++
	u.ConfState = state.ConfState
	u.Checkpoint = &wal.Checkpoint{
		Index: state.Index, Term: state.Term, ConfState: state.ConfState, Machine: state.Machine,
	}
	c.last, c.election.lastTerm = state.Index, state.Term
	return state
}

// installed restarts the log after a snapshot whose checkpoint has become durable.
func (c *Core) installed(state *Installed) {
	conf := new(raftpb.ConfState)
	if err := proto.Unmarshal(state.ConfState, conf); err != nil {
		panic("BUG: " + err.Error())
	}
	c.snapshotTransfer.installing--
	c.tail.Restart(state.Index, state.Term)
	c.handed = max(c.handed, state.Index)
	c.noteApplied(state.Index, state.Term)
	c.changedMembers(state.Index, conf)
	c.effects().Installs = append(c.effects().Installs, janitor.Checkpointed{
		Group: c.group, Index: state.Index, Machine: state.Machine,
	})
	c.effects().Positions = append(c.effects().Positions, *state)
}

// tickSnapshotTransfer makes a leader repeat MsgSnap to the followers that still need a snapshot.
func (c *Core) tickSnapshotTransfer() {
	if !c.leading {
		return
	}
	if c.snapshotTransfer.ticks++; c.snapshotTransfer.ticks%snapshotRetryTicks != 0 {
		return
	}
	var waiting []uint64
	c.node.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if pr.State == tracker.StateSnapshot {
			waiting = append(waiting, id)
		}
	})
	for _, id := range waiting {
		c.node.ReportSnapshot(id, raft.SnapshotFailure)
	}
}

// caughtUp tracks whether this replica has applied everything that was committed before it started.
type caughtUp struct {
	announced   bool
	opened      bool   // the state machine is open, so the applied state is visible
	term, index uint64 // committed when this replica first heard of the leader of a term
	appliedTerm uint64 // term of the last entry applied
}

// noteCommit records the commit index in the first MsgApp of each term.
func (c *Core) noteCommit(m *raftpb.Message) {
	if m.GetType() == raftpb.MsgApp {
		c.awaitCommit(m.GetTerm(), m.GetCommit())
	}
}

func (c *Core) awaitCommit(term, index uint64) {
	if up := &c.caughtUp; term > up.term {
		up.term, up.index = term, index
	}
}

// announceCaughtUp reports, once, that this replica has everything that was committed when it started. Two
// conditions make that certain. A new leader may not know yet what its predecessors have committed, but its
// own first entry comes after all of that; and a leader that has led for long had committed this much when it
// was first heard of. The machine must be open, too: the content of a checkpoint counts as applied from the
// start, but is visible only when the machine has read it.
func (c *Core) announceCaughtUp() {
	up := &c.caughtUp
	follows := up.term == c.term && up.appliedTerm == c.term && c.applied >= up.index
	if !up.announced && up.opened && !c.unreadable && (c.preparer != nil || follows) {
		up.announced, c.effects().CaughtUp = true, true
	}
}
