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
	raft    *raftNode
	log     *replicaLog
	members *members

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
func (s *snapshotTransfer) snapshot() *raftpb.Snapshot {
	term, err := s.log.tail.Term(s.log.applied)
	if err != nil || s.log.applied == 0 || s.log.applied < s.members.Index {
		return nil // not durable here yet, or the members are those of a later state
	}
	return &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
		Index: new(s.log.applied), Term: &term, ConfState: s.members.conf(),
	}}
}

// stepSnapshot handles a leader's MsgSnap, and starts a snapshot transfer if this replica needs the data.
func (c *Core) stepSnapshot(m *raftpb.Message) {
	if m.GetTerm() < c.raft.term || raft.IsEmptySnap(m.GetSnapshot()) {
		return
	}
	// The message proves that the leader is alive, even if raft does not get to see it.
	c.raft.step(&raftpb.Message{
		Type: raftpb.MsgHeartbeat.Enum(), From: m.From, To: m.To, Term: m.Term, Commit: new(uint64(0)),
	})
	c.drainReady()
	meta := m.GetSnapshot().GetMetadata()
	known, err := c.log.tail.Term(meta.GetIndex())
	switch {
	case meta.GetIndex() <= c.log.hard.Commit, err == nil && known == meta.GetTerm():
		m.Snapshot.Metadata.ConfState = raftpb.EnsureConfState(meta.GetConfState())
		c.raft.step(m) // raft answers, and has no need of data
	case c.raft.isWitness():
		c.installWitnessSnapshot(meta)
	case c.snapshotTransfer.running || c.snapshotTransfer.ready != nil:
	default:
		c.lowDisk.holdsUp = false
		c.snapshotTransfer.running, c.snapshotTransfer.voters = true, meta.GetConfState().GetVoters()
		c.out.effects().CatchUps = append(c.out.effects().CatchUps, CatchUp{From: m.GetFrom()})
	}
	c.caughtUp.await(m.GetTerm(), meta.GetIndex())
}

// CatchUpFailed reports that the snapshot transfer has failed. The leader is told, and sends MsgSnap again.
func (c *Core) CatchUpFailed() {
	c.snapshotTransfer.running = false
	c.quiescence.wake()
	if c.raft.hasLeader() && !c.raft.leading {
		c.out.send(&raftpb.Message{
			Type: raftpb.MsgSnapStatus.Enum(), From: new(c.replica), To: new(c.raft.leader), Term: new(c.raft.term),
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
	c.quiescence.wake()
	c.drainReady()
	if c.raft.leading || !c.raft.hasLeader() || state.Term > c.raft.term || state.Index <= c.log.hard.Commit {
		return
	}
	conf := new(raftpb.ConfState)
	if err := proto.Unmarshal(state.ConfState, conf); err != nil {
		panic(fmt.Sprintf("BUG: got a membership at %d that cannot be read: %v", state.Index, err))
	}
	c.snapshotTransfer.ready = &state
	c.raft.step(&raftpb.Message{
		Type: raftpb.MsgSnap.Enum(), From: new(c.raft.leader), To: new(c.replica), Term: new(c.raft.term),
		Snapshot: &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
			Index: &state.Index, Term: &state.Term, ConfState: raftpb.EnsureConfState(conf),
		}},
	})
	c.drainReady()
	c.snapshotTransfer.ready = nil
}

// appendInstalled adds the checkpoint of a snapshot that raft has accepted to a WAL update.
func (s *snapshotTransfer) appendInstalled(u *wal.Update, snapshot *raftpb.Snapshot) *Installed {
	state, meta := s.ready, snapshot.GetMetadata()
	if state == nil || meta.GetIndex() != state.Index || meta.GetTerm() != state.Term {
		panic(fmt.Sprintf("BUG: got a snapshot at %d, want none but that of a state installed", meta.GetIndex()))
	}
	s.installing++
	u.ConfState = state.ConfState
	u.Checkpoint = &wal.Checkpoint{
		Index: state.Index, Term: state.Term, ConfState: state.ConfState, Machine: state.Machine,
	}
	return state
}

// installed restarts the log after a snapshot whose checkpoint has become durable.
func (c *Core) installed(state *Installed) {
	conf := new(raftpb.ConfState)
	if err := proto.Unmarshal(state.ConfState, conf); err != nil {
		panic("BUG: " + err.Error())
	}
	c.snapshotTransfer.installing--
	c.buffers.forget()
	c.log.tail.Restart(state.Index, state.Term)
	c.log.handed = max(c.log.handed, state.Index)
	c.log.noteApplied(state.Index, state.Term)
	c.changedMembers(state.Index, conf)
	c.out.effects().Installs = append(c.out.effects().Installs, janitor.Checkpointed{
		Group: c.group, Index: state.Index, Machine: state.Machine,
	})
	c.out.effects().Positions = append(c.out.effects().Positions, *state)
}

// tick makes a leader repeat MsgSnap to the followers that still need a snapshot.
func (s *snapshotTransfer) tick() {
	if !s.raft.leading {
		return
	}
	if s.ticks++; s.ticks%snapshotRetryTicks != 0 {
		return
	}
	var waiting []uint64
	s.raft.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if pr.State == tracker.StateSnapshot {
			waiting = append(waiting, id)
		}
	})
	for _, id := range waiting {
		s.raft.ReportSnapshot(id, raft.SnapshotFailure)
	}
}
