package group

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"
)

// The old voters commit a change of the voters, and from then on every commit needs a majority of the new
// ones. If the new voters have no majority, the group stops and cannot even take the change back. This file
// decides when the leader may propose such a change.
//
// What the leader knows of a replica's log does not show that the replica still exists:
//
//	1 (the only voter)                   2 (a learner)
//	knows that 2 has the whole log       loses its disk, and its node comes back with an empty one
//	promotes 2, and commits that alone
//	needs 2 for every further commit
//
// So the leader first appends an empty entry, the probe, and counts only the replicas that acknowledge it.
// A link that goes down or comes up, a replica that goes offline, and a new Want each require a new probe.
// The change is proposed when the probe is acknowledged by
//
//   - a majority of the old voters, so that the change commits at once;
//   - every learner that the change promotes;
//   - a majority of the new voters, even without one of the promoted learners.
//
// By the last rule a learner may also lose its disk after it has acknowledged the probe. So one voter grows
// to three in one step, and three voters of which one is down do not grow to four. A plain majority of the
// new voters is enough in three cases:
//
//   - all wanted voters have acknowledged, so there is nobody to wait for (one voter grows to two);
//   - the only voter cannot reach the others that are wanted: a second copy of what is acknowledged is worth
//     more than the risk of a stop;
//   - a voter is to leave, which must be possible while another one is down.
//
// In those cases, losing the learner's disk between its acknowledgement and the commit stops the group, as it
// would at any later time. No protocol avoids that, because the disk can be lost right after the learner's
// last message. A joint membership that could be abandoned would only move that moment to the entry that
// ends it.

// voterChange is the effect of a membership change on the voters.
type voterChange struct {
	after    Membership // only the voters are set
	promoted []uint64   // learners that become voters
}

// voterChangeOf returns the effect of changes on some voters, and whether there is any.
func voterChangeOf(voters []uint64, changes []MemberChange) (v voterChange, differs bool) {
	after := slices.Clone(voters)
	for _, one := range changes {
		id := one.Replica
		after = slices.DeleteFunc(after, func(voter uint64) bool { return voter == id })
		if one.Kind == AddVoter {
			v.promoted = append(v.promoted, id)
		}
	}
	v.after.Voters = append(after, v.promoted...)
	return v, len(v.promoted) > 0 || len(after) < len(voters)
}

// mayPropose reports whether the leader may propose membership changes now. If they lack only a probe,
// it appends one.
func (c *Core) mayPropose(changes []MemberChange) bool {
	change, differs := voterChangeOf(c.members.Voters, changes)
	switch {
	case !differs:
		return true
	case !c.keepsQuorum(change, c.available):
		return false
	case c.want.probe == 0:
		c.appendProbe()
		return false
	}
	confirmed := func(id uint64) bool { return c.available(id) && c.hasProbe(id) }
	return c.members.quorum(c.hasProbe) && c.keepsQuorum(change, confirmed)
}

// keepsQuorum reports whether the replicas for which has is true are enough for a change of the voters.
func (c *Core) keepsQuorum(change voterChange, has func(replica uint64) bool) bool {
	if slices.ContainsFunc(change.promoted, func(id uint64) bool { return !has(id) }) {
		return false
	}
	leaves := func(id uint64) bool { return !slices.Contains(c.want.Voters, id) }
	awaited := func(id uint64) bool { return !has(id) && (len(c.members.Voters) > 1 || c.reachable(id)) }
	if len(change.promoted) == 0 || slices.ContainsFunc(c.members.Voters, leaves) ||
		!slices.ContainsFunc(c.want.Voters, awaited) {
		return change.after.quorum(has)
	}
	return change.after.quorum(func(id uint64) bool { return has(id) && id != change.promoted[0] })
}

// available reports whether a replica keeps up with the leader, as far as the leader knows.
func (c *Core) available(replica uint64) bool {
	return c.isr.has(replica) || IsWitness(replica) && c.reachable(replica)
}

// appendProbe appends the probe. If raft drops it, because the leadership is ending, there is none.
func (c *Core) appendProbe() {
	if c.node.Propose(nil) != nil {
		return
	}
	c.dirty = true
	c.drainReady()
	c.want.probe = c.last
}

// hasProbe reports whether a replica has the probe on disk.
func (c *Core) hasProbe(replica uint64) (has bool) {
	c.node.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id == replica {
			has = pr.Match >= c.want.probe
		}
	})
	return has
}
