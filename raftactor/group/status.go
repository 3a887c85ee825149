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
	return StatusView{
		Leader: s.leader.Load(), Term: s.term.Load(), Ready: s.ready.Load(),
		Commit: s.commit.Load(), Applied: s.applied.Load(), Last: s.last.Load(),
		Checkpoint: s.checkpoint.Load(), TailBytes: s.tailBytes.Load(),
		Leads: s.leads.Load(), Peers: int(s.peers.Load()), CaughtUp: s.caughtUp.Load(),
	}
}

// publish writes the status of a core.
func (s *Status) publish(c *Core) {
	s.leader.Store(c.leader)
	s.term.Store(c.term)
	s.ready.Store(c.preparer != nil)
	s.commit.Store(c.hard.Commit)
	s.applied.Store(c.applied)
	s.last.Store(c.last)
	s.tailBytes.Store(c.tail.Bytes())
	s.leads.Store(c.leading)
	s.peers.Store(c.members.peers())
}

// stopped clears the fields that hold only for a running replica.
func (s *Status) stopped() {
	s.leader.Store(0)
	s.ready.Store(false)
	s.leads.Store(false)
	s.caughtUp.Store(false)
	s.tailBytes.Store(0)
}
