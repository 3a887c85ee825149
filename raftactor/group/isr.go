package group

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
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

// updateISR shrinks and expands the ISR according to the followers' progress.
func (c *Core) updateISR() {
	s := &c.isr
	if !c.leading {
		return
	}
	witnesses := c.ensureWitnessReplication()
	ids := make([]uint64, 0, 3)
	ids = append(ids, c.replica)
	c.node.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		switch {
		case id == c.replica || IsWitness(id):
			return
		case witnesses != nil:
			if c.updateDataFollower(witnesses.peer(id), &pr) {
				ids = append(ids, id)
			}
			return
		case !c.reachable(id):
			return
		}
		need := c.hard.Commit
		if s.has(id) {
			need = s.old
		}
		if pr.Match >= need && pr.Match > 0 && pr.State != tracker.StateSnapshot {
			ids = append(ids, id)
		}
	})
	ids = slices.DeleteFunc(ids, func(id uint64) bool { return slices.Contains(s.silent, id) })
	slices.Sort(ids)
	if !slices.Equal(ids, s.ids) {
		s.ids, s.announced = ids, false
	}
	s.noteBehind(&c.members, c.now)
}

// noteBehind records since when each member has been out of the ISR.
func (s *isr) noteBehind(m *Membership, now uint64) {
	all := WithoutWitnesses(m.all())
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
func (s *isr) tick(commit, now uint64) {
	s.ticks++
	s.maybeSample(commit, now)
}

// catchUp counts the ticks that a quiescent leader has missed since the last sample.
func (s *isr) catchUp(commit, now uint64) {
	s.ticks = int(min(now-s.sampledAt, isrSampleTicks))
	s.maybeSample(commit, now)
}

func (s *isr) maybeSample(commit, now uint64) {
	if s.ticks >= isrSampleTicks {
		s.old, s.recent, s.sampledAt, s.ticks = s.recent, commit, now, 0
	}
}

// awaitResponse keeps a follower whose link has changed out of the ISR until it responds.
func (c *Core) awaitResponse(replica uint64, up bool) {
	s := &c.isr
	if c.leading && !IsWitness(replica) && !(up && s.has(replica)) && !slices.Contains(s.silent, replica) {
		s.silent = append(s.silent, replica)
	}
}

// awaitsResponse reports whether the leader has to keep sending heartbeats, because a reachable member has
// not responded.
func (c *Core) awaitsResponse() bool {
	return slices.ContainsFunc(c.isr.silent, func(id uint64) bool {
		return c.reachable(id) && (c.members.votes(id) || slices.Contains(c.members.Learners, id))
	})
}

// noteAcknowledgement updates the ISR when a replica outside it has acknowledged an append. It also continues
// a membership change that waits for this replica to catch up, or for acknowledgements of a probe.
func (c *Core) noteAcknowledgement(m *raftpb.Message) {
	if !c.leading || m.GetType() != raftpb.MsgAppResp {
		return
	}
	from := m.GetFrom()
	if at := slices.Index(c.isr.silent, from); at >= 0 {
		c.isr.silent = slices.Delete(c.isr.silent, at, at+1)
	}
	behind := !c.isr.has(from) && !IsWitness(from)
	if behind {
		if c.witnesses != nil {
			c.witnesses.peer(from).unheard = false
		}
		c.updateISR()
	}
	if c.want.probe != 0 || behind && c.isr.has(from) {
		c.maybeChangeMembers()
	}
}

// lead resets the ISR to the new leader alone, and follow empties it.
func (s *isr) lead(self uint64) { *s = isr{ids: []uint64{self}} }

func (s *isr) follow() { *s = isr{} }

// TellMembers makes the next Effects include MembersChanged even if nothing has changed.
func (c *Core) TellMembers() { c.isr.announced = false }

// announceMembers publishes the membership and the ISR if they have changed.
func (c *Core) announceMembers() {
	if !c.leading || c.preparer == nil {
		return
	}
	changing := c.changing() || c.members.joint() || !c.sealed()
	if c.isr.announced && c.isr.changing == changing {
		return
	}
	c.isr.announced, c.isr.changing = true, changing
	c.effects().Members = append(c.effects().Members, MembersChanged{
		Group: c.group, Term: c.term, Voters: c.members.Voters, Learners: c.members.Learners,
		InSync: c.isr.ids, Changing: changing, Epoch: c.want.Epoch,
	})
}

// Describe returns the members as this replica knows them, and for how many ticks each has been out of the
// ISR. The caller, which has a clock, fills in the timestamps.
func (c *Core) Describe() (described MembersDescribed, behind map[uint64]int) {
	described = MembersDescribed{
		Group: c.group, Leader: c.leader, Term: c.term, Leads: c.leading, Commit: c.hard.Commit, Last: c.last,
		Settled: c.leading && !c.want.open && !c.members.joint() && c.applied >= c.want.proposed && c.sealed(),
	}
	match := map[uint64]uint64{c.replica: c.last}
	if c.leading {
		c.node.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
			if id != c.replica {
				match[id] = pr.Match
			}
		})
	}
	behind = make(map[uint64]int)
	for _, id := range c.members.all() {
		described.Members = append(described.Members, Member{
			Replica: id, Match: match[id], Learner: !c.members.votes(id), InSync: c.isr.has(id),
		})
		if since, is := c.isr.since[id]; is {
			behind[id] = int(c.now - since)
		}
	}
	return described, behind
}
