package group

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// A witness is a voter that stores the terms and indexes of the log but none of its data. Two data replicas
// and a witness tolerate one failure, like three replicas, at the storage cost of two. For raft the witness
// is an ordinary follower whose votes and acknowledgements count, so Raft's safety proofs hold. The
// differences are:
//
//   - It never campaigns, accepts no leadership transfer, and serves no snapshot.
//   - It is never in the ISR, and AwaitMinISR does not count it.
//   - It receives entries late; see witnessReplication.
//   - It installs a snapshot from the metadata in MsgSnap alone.
//
// A bit in the replica id marks a witness, so no member can mistake it for a data replica because of stale
// membership information.
//
// A witness rejects a candidate with a shorter log than its own. That is correct: the candidate lacks
// committed entries, and the group has to wait for a replica that has them.

// witnessBit marks the id of a witness.
const witnessBit = 1 << 63

// IsWitness reports whether the id of a replica is that of a witness.
func IsWitness(replica uint64) bool { return replica&witnessBit != 0 }

// WitnessID returns the id that marks a replica as a witness.
func WitnessID(replica uint64) uint64 { return replica | witnessBit }

// WithoutWitnesses returns the replicas that hold data, in their order; the list itself if all do.
func WithoutWitnesses(replicas []uint64) []uint64 {
	if !slices.ContainsFunc(replicas, IsWitness) {
		return replicas
	}
	return slices.DeleteFunc(slices.Clone(replicas), IsWitness)
}

// hasWitness reports whether there is a witness among the members.
func (m *Membership) hasWitness() bool {
	return slices.ContainsFunc(m.Voters, IsWitness) || slices.ContainsFunc(m.Learners, IsWitness) ||
		slices.ContainsFunc(m.Outgoing, IsWitness)
}

// tickWitness replaces raft's Tick, which would make the witness a candidate. A witness needs time only to
// expire the lease of a silent leader, after which it may vote for a candidate.
//
// The leader may merely be quiescent, and the witness awake because of a candidate that cannot reach the
// leader. An ordinary follower would then campaign and get a heartbeat in response (stepVote). To the same
// end the witness sends a PreVote to the leader alone, halfway through the lease.
func (c *Core) tickWitness() {
	c.election.tickDeferredVote()
	if !c.raft.hasLeader() {
		return
	}
	switch c.quiescence.silence++; c.quiescence.silence {
	case electionTicks / 2:
		c.election.sendPreVote(c.raft.leader)
	case electionTicks:
		c.quiescence.silence = 0
		c.forgetLeader()
	}
}

// installWitnessSnapshot installs the metadata of a MsgSnap, which is the whole state of a witness.
func (c *Core) installWitnessSnapshot(meta *raftpb.SnapshotMetadata) {
	conf, err := marshalConf(raftpb.EnsureConfState(meta.GetConfState()))
	if err != nil {
		panic(fmt.Sprintf("BUG: got a membership at %d that cannot be written: %v", meta.GetIndex(), err))
	}
	c.Installed(Installed{
		Index: meta.GetIndex(), Term: meta.GetTerm(), ConfState: conf, Machine: witnessCheckpoint,
	})
}
