package group

import "go.etcd.io/raft/v3/raftpb"

// offlineReplicas maps each replica that its node has taken offline to the last term that it knew. The node
// is still reachable, so no link event reveals the failure. The map is nil until it has an entry.
type offlineReplicas map[uint64]uint64

// ReplicaLost reports that a replica is offline although its node is reachable. The replica counts as
// unreachable until a message from it arrives, as happens after a restart of its node. A leader sends it a
// heartbeat at once, in case it is already back. The report is ignored if the replica leads a later term.
// term is 0 if the replica never reached a term; then it cannot be the leader, and the report always counts.
func (c *Core) ReplicaLost(replica, term uint64) {
	c.drainReady() // a message of this turn may have changed who leads
	if replica == c.replica || term != 0 && replica == c.raft.leader && c.raft.term > term {
		return
	}
	if c.members.offline == nil {
		c.members.offline = make(offlineReplicas)
	}
	c.members.offline[replica] = term
	c.replicaChanged(replica, false)
	c.updateIgnored()
	if c.raft.leading {
		c.commitNotifier.sendHeartbeat(replica)
	}
}

// ReplicaBack reports that an offline replica runs again. A quiescent leader has to contact it, because only
// a voter on a healthy node is heard when it campaigns.
func (c *Core) ReplicaBack(replica uint64) {
	c.drainReady()
	if _, offline := c.members.offline[replica]; offline {
		delete(c.members.offline, replica)
		c.replicaChanged(replica, c.members.connected(replica))
		c.updateIgnored()
	} else if c.raft.leading {
		c.commitNotifier.sendHeartbeat(replica)
	}
}

// accept reports whether to process m, and if so marks its sender as online. It rejects late messages that an
// offline replica sent as leader, which would make this replica follow a dead leader. A replica that leads
// again does so in a later term.
func (l offlineReplicas) accept(m *raftpb.Message) bool {
	term, is := l[m.GetFrom()]
	if is && m.GetTerm() <= term && fromLeader(m.GetType()) {
		return false
	}
	delete(l, m.GetFrom())
	return true
}
