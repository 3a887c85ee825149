package group

import "slices"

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

// mayPropose reports whether the leader may propose membership changes now, or lacks only a probe for them.
func (r *reconfiguration) mayPropose(changes []MemberChange) (allowed, needsProbe bool) {
	change, differs := voterChangeOf(r.members.Voters, changes)
	switch {
	case !differs:
		return len(changes) > 0, false
	case !r.keepsQuorum(change, r.isr.available):
		return false, false
	case r.probe == 0:
		return false, true
	}
	hasProbe := func(id uint64) bool { return r.raft.progressOf(id).Match >= r.probe }
	confirmed := func(id uint64) bool { return r.isr.available(id) && hasProbe(id) }
	return r.members.quorum(hasProbe) && r.keepsQuorum(change, confirmed), false
}

// keepsQuorum reports whether the replicas for which has is true are enough for a change of the voters.
func (r *reconfiguration) keepsQuorum(change voterChange, has func(replica uint64) bool) bool {
	if slices.ContainsFunc(change.promoted, func(id uint64) bool { return !has(id) }) {
		return false
	}
	leaves := func(id uint64) bool { return !slices.Contains(r.members.want.Voters, id) }
	awaited := func(id uint64) bool { return !has(id) && (len(r.members.Voters) > 1 || r.members.reachable(id)) }
	if len(change.promoted) == 0 || slices.ContainsFunc(r.members.Voters, leaves) ||
		!slices.ContainsFunc(r.members.want.Voters, awaited) {
		return change.after.quorum(has)
	}
	return change.after.quorum(func(id uint64) bool { return has(id) && id != change.promoted[0] })
}

// available reports whether a replica keeps up with the leader, as far as the leader knows.
func (s *isr) available(replica uint64) bool {
	return s.has(replica) || IsWitness(replica) && s.members.reachable(replica)
}
