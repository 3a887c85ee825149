package group

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// raftNode is etcd raft, and the role that its latest Ready has shown. A call of raft may change the role, so
// the role is certain only while dirty is false; see Core.drainReady.
type raftNode struct {
	*raft.RawNode
	replica    uint64
	unreadable bool // see CoreConfig

	leader, term uint64
	leading      bool
	dirty        bool // raft may have another Ready
}

func (n *raftNode) hasLeader() bool { return n.leader != raft.None }

func (n *raftNode) isWitness() bool { return IsWitness(n.replica) }

// neverLeads reports whether this replica only votes and stores entries.
func (n *raftNode) neverLeads() bool { return n.isWitness() || n.unreadable }

func (n *raftNode) notLeader() error { return ErrNotLeader{Leader: n.leader, Term: n.term} }

// noteRole takes over role and term from a Ready, and reports whether either has changed.
func (n *raftNode) noteRole(rd *raft.Ready) (hasChanged bool) {
	if rd.HardState != nil {
		hasChanged, n.term = rd.GetTerm() != n.term, rd.GetTerm()
	}
	if rd.SoftState != nil {
		hasChanged, n.leader, n.leading = true, rd.Lead, rd.RaftState == raft.StateLeader
	}
	return hasChanged
}

// step passes a message to raft. The next drainReady processes raft's output.
func (n *raftNode) step(m *raftpb.Message) {
	n.dirty = true
	ignore(n.Step(m))
}

// campaign begins an election with a PreVote, unless this replica never leads.
func (n *raftNode) campaign() {
	if !n.neverLeads() {
		n.dirty = true
		ignore(n.Campaign())
	}
}

// forgetLeader ends the lease of the leader, during which raft ignores vote requests.
func (n *raftNode) forgetLeader() {
	n.dirty = true
	ignore(n.ForgetLeader())
}

// progressOf returns what a leader knows about the log of a replica. It is zero for one that is no member.
func (n *raftNode) progressOf(replica uint64) (found tracker.Progress) {
	n.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id == replica {
			found = pr
		}
	})
	return found
}

// ignore drops raft's error for a message. Raft reports messages that it could not use (a vote when it is not
// promotable, a response of a former member), and treats them as lost.
func ignore(error) {}
