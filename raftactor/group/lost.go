package group

import "go.etcd.io/raft/v3/raftpb"

// lost are replicas that their nodes have given up, with the last term that each of them knew. Their nodes
// can be reached as before, so no link tells that they are gone. nil until there is one.
type lost map[uint64]uint64

// ReplicaLost says that a replica is gone though its node can be reached. It counts as unreachable until it
// sends something again, as it does when its node has been restarted: it asks for votes, or answers the
// leader, which asks at once, in case it is back already. If it leads a later term, it is certainly back. The
// term is 0 if the replica never reached any: then it does not lead, whatever is believed here.
func (c *Core) ReplicaLost(replica, term uint64) {
	c.settle() // a message of this turn may have changed who leads
	if replica == c.replica || term != 0 && replica == c.leader && c.term > term {
		return
	}
	if c.lost == nil {
		c.lost = make(lost)
	}
	c.lost[replica] = term
	c.replicaChanged(replica, false)
	if c.leading {
		c.reassure(replica)
	}
}

// hear notes a message of a replica, and tells whether to accept it. A message that it sent as a leader
// before it was given up may arrive late, and would make the others follow a leader that is gone. If it leads
// again, it does so in a later term.
func (l lost) hear(m *raftpb.Message) bool {
	term, is := l[m.GetFrom()]
	if is && m.GetTerm() <= term && fromLeader(m.GetType()) {
		return false
	}
	delete(l, m.GetFrom())
	return true
}

func fromLeader(t raftpb.MessageType) bool {
	switch t {
	case raftpb.MsgApp, raftpb.MsgHeartbeat, raftpb.MsgSnap, raftpb.MsgTimeoutNow:
		return true
	}
	return false
}
