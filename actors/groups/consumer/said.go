package consumer

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/records"
)

// said tracks which partitions a member has reported.
//
// A member sends heartbeats while it takes over newly assigned partitions. If it does not report a partition,
// it may have given it back, or it may still be taking it over:
//
//  1. it is given a partition, and begins to take it
//  2. the partition is to go to another member, and it is told to give it back
//  3. after an error it sends all that it has, without the partition
//  4. it has taken it
//
// So a member is told to give back only partitions that it has reported, which it does as soon as it has
// taken them over. From then on a partition that is missing from its report has been given back.
//
// The next coordinator does not know these reports. If it needs to, and the member has not noticed the new
// coordinator, it is told to rejoin: after an error members report everything.
type said struct {
	owned records.Partitions // nil: it does not say
	idle  bool               // it takes nothing at the moment: it begins, or is a classic member that joins
	had   records.Partitions // partitions of its own that it has reported, now or earlier
}

// keeps tells whether the member may still have one of the partitions that it was told to give back.
func (s said) keeps(some records.Partitions) bool {
	return s.owned == nil && len(some) > 0 || s.owned.And(some).Len() > 0
}

// saidIn returns the partitions that a member reports in a heartbeat, and remembers them.
func (g *Group) saidIn(r *kmsg.ConsumerGroupHeartbeatRequest, m *member) said {
	timers, owned := g.timersOf(m.id), ownedBy(r.Topics)
	switch {
	case r.MemberEpoch == 0:
		timers.had = nil
	case owned != nil && timers.assumed:
		timers.had = owned
	case owned != nil:
		timers.had = timers.had.Plus(owned)
	}
	if r.MemberEpoch == 0 || owned != nil {
		timers.unheard, timers.assumed = false, false
	}
	// This heartbeat may complete a revocation and assign the same partition again. The member then has to
	// report that partition again, so partitions pending revocation are forgotten here.
	timers.had = timers.had.And(m.assigned)
	return said{owned: owned, idle: r.MemberEpoch == 0, had: timers.had}
}

// hasToSay tells whether a member has to report its partitions before any can be taken from it. It is asked
// once. If it does not report them then, it counts as having everything that it was given.
func (g *Group) hasToSay(r *kmsg.ConsumerGroupHeartbeatRequest, m *member) bool {
	timers := g.timersOf(m.id)
	if !timers.unheard || r.MemberEpoch == 0 || r.Topics != nil || len(g.untaken(m, timers.had)) == 0 {
		return false
	}
	timers.unheard, timers.assumed = false, true
	timers.had = m.assigned
	return true
}

// untaken returns the partitions that a member has to give back but has not reported. Partitions of deleted
// topics, and of topics that its regular expression may not match, are ignored: the member may never have
// found them.
func (g *Group) untaken(m *member, had records.Partitions) records.Partitions {
	missing := m.assigned.Minus(g.target[m.id]).Minus(had)
	return missing.Keep(func(topic records.TopicID, _ int32) bool {
		name, read := g.topicName(topic)
		return read && !g.forbids(m, name)
	})
}

// reads tells whether a topic exists that some member reads.
func (g *Group) reads(id records.TopicID) bool {
	_, read := g.topicName(id)
	return read
}

// topicName returns the name of a topic that some member reads, or false for any other topic.
func (g *Group) topicName(id records.TopicID) (string, bool) {
	for _, topic := range g.topics {
		if topic.ID == id {
			return topic.Name, true
		}
	}
	return "", false
}
