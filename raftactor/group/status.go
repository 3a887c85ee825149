package group

import "sync/atomic"

// Status is the published state of a core, which can be read without asking 10,000 actors. The core writes it
// at the end of its turns; any goroutine reads it. The fields may be from different moments.
type Status struct {
	leader, term, commit, applied, last, checkpoint atomic.Uint64

	tailBytes atomic.Int64
	ready     atomic.Bool
	leads     atomic.Bool
	peers     atomic.Int32
	caughtUp  atomic.Bool
	stall     atomic.Uint32

	timer    timer
	progress atomic.Pointer[atomic.Uint64] // of the present applier, which may be ahead of applied; or nil

	// These fields outlive a restart of the group or of its owner.
	awake     atomic.Bool
	announced atomic.Pointer[LeaderChanged]
	members   atomic.Pointer[MembersChanged]
	want      atomic.Pointer[Want]
	offline   atomic.Pointer[Offline]
	recopy    atomic.Pointer[RecopyStatus]
}

// StatusView is a copy of the values in a Status.
type StatusView struct {
	Leader, Term          uint64 // Leader is a replica id, 0 if none is known
	Ready                 bool   // this replica leads and accepts proposals
	Commit, Applied, Last uint64 // indexes of the log
	Checkpoint            uint64 // a restart begins after this index
	TailBytes             int64  // of entries kept in memory
	Leads                 bool   // this replica leads, whether it accepts proposals yet or not
	Peers                 int    // other members
	CaughtUp              bool   // the CaughtUp event has been sent
}

// View reads a status.
func (s *Status) View() StatusView {
	applied := s.applied.Load()
	if progress := s.progress.Load(); progress != nil {
		applied = max(applied, progress.Load())
	}
	return StatusView{
		Leader: s.leader.Load(), Term: s.term.Load(), Ready: s.ready.Load(),
		Commit: s.commit.Load(), Applied: applied, Last: s.last.Load(),
		Checkpoint: s.checkpoint.Load(), TailBytes: s.tailBytes.Load(),
		Leads: s.leads.Load(), Peers: int(s.peers.Load()), CaughtUp: s.caughtUp.Load(),
	}
}

// Events has the newest event of each kind for the owner of a replica. Each is published before it is sent.
// The values are immutable, so two Events are equal if no event lies between them.
type Events struct {
	Leader   LeaderChanged
	Members  *MembersChanged // nil if the replica has never led
	Offline  *Offline        // nil while the replica is online
	CaughtUp bool
}

// Events returns the newest events.
func (s *Status) Events() Events {
	events := Events{Members: s.members.Load(), Offline: s.offline.Load(), CaughtUp: s.caughtUp.Load()}
	if leader := s.announced.Load(); leader != nil {
		events.Leader = *leader
	}
	return events
}

// SetOffline publishes Events.Offline. Only the host calls it.
func (s *Status) SetOffline(event *Offline) { s.offline.Store(event) }

// Awake reports whether the group gets every tick.
func (s *Status) Awake() bool { return s.awake.Load() }

// Want returns the target membership, which survives a rebuild of the actor, or nil.
func (s *Status) Want() *Want { return s.want.Load() }

// Lacks reports whether a target membership would change the group's.
func (s *Status) Lacks(want Want) bool {
	known := s.Want()
	return known == nil || known.Epoch <= want.Epoch && !known.Equal(want)
}

// SetWant stores a target membership, unless it is outdated. Once the group runs, only the group calls it.
func (s *Status) SetWant(want Want) {
	if s.Lacks(want) {
		s.want.Store(&want)
	}
}

// publish writes the status of a core.
func (s *Status) publish(c *Core) {
	s.leader.Store(c.raft.leader)
	s.term.Store(c.raft.term)
	s.ready.Store(c.proposals.preparer != nil)
	s.commit.Store(c.log.hard.Commit)
	s.applied.Store(c.log.applied)
	s.last.Store(c.log.last)
	s.tailBytes.Store(c.log.tail.Bytes())
	s.leads.Store(c.raft.leading)
	s.peers.Store(c.members.peers())
	s.awake.Store(c.Awake())
}

// stopped clears the fields that hold only for a running replica.
func (s *Status) stopped() {
	s.leader.Store(0)
	s.ready.Store(false)
	s.leads.Store(false)
	s.caughtUp.Store(false)
	s.tailBytes.Store(0)
	s.awake.Store(false)
	s.timer.due.Store(0)
	s.recopy.Store(nil)
	s.stall.Store(0)
}
