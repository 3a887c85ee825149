package group

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"
)

// isr is the leader's set of in-sync replicas (ISR), which includes the leader. It is empty on followers.
// Unlike in Kafka, the ISR does not decide what is committed or who may be elected; Raft's quorum does. The
// ISR is published with MembersChanged, and is used for min.insync.replicas, for the target of a leadership
// transfer and for the promotion of learners.
//
//	change          when
//	ISR expansion   a reachable follower has acknowledged the current commit index, and has responded
//	                since its link came up: its node may be back with an empty disk
//	ISR shrinking   at once, if the follower's node is unreachable or its replica is offline
//	ISR shrinking   the follower needs a snapshot
//	ISR shrinking   the follower lags: it lacks entries that were committed one to two seconds ago
//
// For the lag check the leader samples its commit index every isrSampleTicks, and compares the follower's
// match index with the sample before the last. A new leader starts as the only member of its ISR. Only a
// leader that is awake takes samples. A follower that lags wakes it in time, since its acknowledgement is
// overdue.
//
// A witness is never in the ISR. In a group with a witness, stricter rules apply to the other followers; see
// witnessReplication.
type isr struct {
	raft      *raftNode
	log       *replicaLog
	members   *members
	witnesses *witnessReplication
	out       *outbox

	ids       []uint64 // sorted; replaced, never changed
	silent    []uint64 // followers that have not responded since their link went down or came up
	recent    uint64   // commit index at the last sample
	old       uint64   // commit index at the sample before that
	sampledAt uint64   // the time of the last sample
	ticks     int      // since then
	announced bool     // ids and changing have been published
	changing  bool
	since     map[uint64]uint64 // time at which each member fell out of the ISR; nil if none did
}

// isrSampleTicks is the interval between two samples of the commit index. A member of the ISR lags by at most
// two intervals.
const isrSampleTicks = 10

func (s *isr) has(replica uint64) bool { return slices.Contains(s.ids, replica) }

// update shrinks and expands the ISR according to the followers' progress.
func (s *isr) update(now uint64) {
	if !s.raft.leading {
		return
	}
	hasWitnesses := s.witnesses.isNeeded()
	ids := make([]uint64, 0, 3)
	ids = append(ids, s.raft.replica)
	s.raft.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		isInSync := false
		switch {
		case id == s.raft.replica || IsWitness(id):
		case hasWitnesses:
			isInSync = s.witnesses.updateDataFollower(id, &pr, s.old) &&
				(s.has(id) || pr.Match >= s.witnesses.sentIndex)
		case s.has(id):
			isInSync = s.members.reachable(id) && hasReached(&pr, s.old)
		default:
			isInSync = s.members.reachable(id) && hasReached(&pr, s.log.hard.Commit)
		}
		if isInSync {
			ids = append(ids, id)
		}
	})
	ids = slices.DeleteFunc(ids, func(id uint64) bool { return slices.Contains(s.silent, id) })
	slices.Sort(ids)
	if !slices.Equal(ids, s.ids) {
		s.ids, s.announced = ids, false
	}
	s.noteBehind(now)
}

// hasReached reports whether a follower has acknowledged an index, and needs no snapshot.
func hasReached(pr *tracker.Progress, index uint64) bool {
	return pr.Match > 0 && pr.Match >= index && pr.State != tracker.StateSnapshot
}

// noteBehind records since when each member has been out of the ISR.
func (s *isr) noteBehind(now uint64) {
	all := WithoutWitnesses(s.members.all())
	if len(s.ids) >= len(all) {
		s.since = nil
		return
	}
	if s.since == nil {
		s.since = make(map[uint64]uint64)
	}
	for _, id := range all {
		if _, known := s.since[id]; s.has(id) {
			delete(s.since, id)
		} else if !known {
			s.since[id] = now
		}
	}
}

// tick samples the commit index every isrSampleTicks.
func (s *isr) tick(now uint64) {
	s.ticks++
	s.maybeSample(now)
}

// catchUp counts the ticks that a quiescent leader has missed since the last sample.
func (s *isr) catchUp(now uint64) {
	s.ticks = int(min(now-s.sampledAt, isrSampleTicks))
	s.maybeSample(now)
}

func (s *isr) maybeSample(now uint64) {
	if s.ticks >= isrSampleTicks {
		s.old, s.recent, s.sampledAt, s.ticks = s.recent, s.log.hard.Commit, now, 0
	}
}

// awaitResponse keeps a follower whose link has changed out of the ISR until it responds.
func (s *isr) awaitResponse(replica uint64, up bool) {
	if s.raft.leading && !IsWitness(replica) && !(up && s.has(replica)) && !slices.Contains(s.silent, replica) {
		s.silent = append(s.silent, replica)
	}
}

// awaitsResponse reports whether the leader has to keep sending heartbeats, because a reachable member has
// not responded.
func (s *isr) awaitsResponse() bool {
	return slices.ContainsFunc(s.silent, func(id uint64) bool {
		return s.members.reachable(id) && (s.members.votes(id) || slices.Contains(s.members.Learners, id))
	})
}

// noteAcknowledgement updates the ISR when a replica outside it has acknowledged an append, and reports
// whether the replica has joined.
func (s *isr) noteAcknowledgement(from, now uint64) (hasJoined bool) {
	s.silent = slices.DeleteFunc(s.silent, func(id uint64) bool { return id == from })
	if s.has(from) || IsWitness(from) {
		return false
	}
	if s.witnesses.active {
		s.witnesses.peer(from).unheard = false
	}
	s.update(now)
	return s.has(from)
}

// reset leaves a new leader alone in the ISR, and empties the ISR of a follower.
func (s *isr) reset() {
	*s = isr{raft: s.raft, log: s.log, members: s.members, witnesses: s.witnesses, out: s.out}
	if s.raft.leading {
		s.ids = []uint64{s.raft.replica}
	}
}

// TellMembers makes the next Effects include MembersChanged even if nothing has changed.
func (c *Core) TellMembers() { c.isr.announced = false }

// announce publishes the membership and the ISR if they have changed.
func (s *isr) announce(changing bool) {
	if s.announced && s.changing == changing {
		return
	}
	s.announced, s.changing = true, changing
	s.out.effects().Members = append(s.out.effects().Members, MembersChanged{
		Group: s.members.group, Term: s.raft.term, Voters: s.members.Voters, Learners: s.members.Learners,
		InSync: s.ids, Changing: changing, Epoch: s.members.want.Epoch,
	})
}

// Describe returns the members as this replica knows them, and for how many ticks each has been out of the
// ISR. The caller, which has a clock, fills in the timestamps.
func (c *Core) Describe() (described MembersDescribed, behind map[uint64]int) {
	described = MembersDescribed{
		Group: c.group, Leader: c.raft.leader, Term: c.raft.term, Leads: c.raft.leading,
		Commit: c.log.hard.Commit, Last: c.log.last, Settled: c.reconfiguration.isSettled(),
	}
	behind = make(map[uint64]int)
	for _, id := range c.members.all() {
		member := Member{Replica: id, Learner: !c.members.votes(id), InSync: c.isr.has(id)}
		if id == c.replica {
			member.Match = c.log.last
		} else if c.raft.leading {
			member.Match = c.raft.progressOf(id).Match
		}
		described.Members = append(described.Members, member)
		if since, is := c.isr.since[id]; is {
			behind[id] = int(c.now - since)
		}
	}
	return described, behind
}
