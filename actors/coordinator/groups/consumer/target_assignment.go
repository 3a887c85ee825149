package consumer

import (
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/assignor"
	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/evidence"
)

// advance applies a member's heartbeat, bumps the group epoch if necessary, and reconciles the member one
// step towards its target assignment. It returns the updated member.
//
// A member that has missed a response is not reconciled until it has learned its current epoch. The
// coordinator accepts only the current and the previous epoch, so a second lost response would get the member
// fenced.
func (g *Group) advance(now time.Time, from admitted, next *member, has ownedPartitions, topics Topics,
) *member {
	g.Update(from, next, !next.sameMetadata(from.Member))
	if g.filters(next) && next.stale { // Its access has changed, which is not in its record.
		g.Put(next)
	}
	var added *member
	if from.IsNew && from.Replaces == nil {
		added = next
		g.NoteCause(g.GroupEpoch, next.Identify(), evidence.Joined, nil)
	} else if !next.sameSubscription(from.Member) {
		g.NoteCause(g.GroupEpoch, next.Identify(), evidence.Rejoined, nil)
	}
	g.refresh(now, topics, g.GroupEpoch == 0 || !next.sameSubscription(from.Member), added)
	next = g.Members.Get(next.ID)
	if g.GroupEpoch > g.TargetEpoch && g.assignmentDelay(now) == 0 {
		g.UpdateTarget(g.assign())
		g.Write(records.TargetEpochKind, "", records.EpochValue(g.GroupEpoch))
		g.assignedAt = now
	}
	m := next
	if !from.Missed {
		m = g.reconcile(next, has)
	}
	g.UpdateAssignment(next, m, from.IsNew)
	return m
}

// The cost of a target assignment grows with the number of members, and every join invalidates the target. A
// group with more than smallGroupSize members therefore waits assignDelayPerMember for each member between
// two computations. Without that, thousands of members that start together would take minutes. Until the next
// target, new members have no partitions and get a shorter heartbeat interval.
const (
	smallGroupSize       = 100
	assignDelayPerMember = 50 * time.Microsecond
)

// assignmentDelay returns the time until the next target assignment may be computed. A group with classic
// members has no delay, because the coordinator cannot set their heartbeat interval.
func (g *Group) assignmentDelay(now time.Time) time.Duration {
	if g.Size() <= smallGroupSize || g.classicMembers > 0 {
		return 0
	}
	return max(0, g.assignedAt.Add(time.Duration(g.Size())*assignDelayPerMember).Sub(now))
}

// refresh recomputes the subscribed topics, and bumps the group epoch if they have changed or bump is set. If
// the only possible change is the new member added, the other members are not scanned.
func (g *Group) refresh(now time.Time, topics Topics, bump bool, added *member) {
	looked := g.resolveRegexes(now, topics)
	if g.settings.ACLs && g.regexMembers > 0 {
		looked = g.authorize(topics, looked || topics.Version() != g.seen, added)
	}
	known := topics.Version() == g.seen && !looked
	if bump = bump || looked; !bump && known {
		return
	}
	var read map[string]records.Topic
	if known && added != nil {
		read = g.subscribedWith(g.Members.Get(added.ID), topics)
	} else {
		read = g.subscribed(topics)
	}
	if !maps.Equal(read, g.topics) {
		g.topics, bump = read, true
		g.Write(records.TopicsKind, "", records.TopicsValue(inOrder(read)))
	}
	if bump {
		g.GroupEpoch = max(g.GroupEpoch, membership.EmptyEpoch) + 1
		g.Write(records.EpochKind, "", records.EpochValue(g.GroupEpoch))
	}
	g.seen = topics.Version()
}

// subscribed returns the topics that members subscribe to and that exist.
func (g *Group) subscribed(topics Topics) map[string]records.Topic {
	read := map[string]records.Topic{}
	for _, m := range g.Members.All() {
		for _, name := range g.namesOf(m) {
			if _, known := read[name]; known {
				continue
			}
			if topic, exists := topics.Topic(name); exists {
				read[name] = topic
			}
		}
	}
	return read
}

// subscribedWith returns the group's subscribed topics extended by those of a new member.
func (g *Group) subscribedWith(added *member, topics Topics) map[string]records.Topic {
	read := g.topics
	for _, name := range g.namesOf(added) {
		_, known := read[name]
		topic, exists := topics.Topic(name)
		if known || !exists {
			continue
		}
		if len(read) == len(g.topics) {
			read = maps.Collect(maps.All(read)) // Unlike a clone, this is never nil.
		}
		read[name] = topic
	}
	return read
}

// namesOf returns the names of topics that a member subscribes to, some perhaps twice.
func (g *Group) namesOf(m *member) []string {
	if m.regex == "" {
		return m.names
	}
	if g.filters(m) {
		return slices.Concat(m.names, m.permitted)
	}
	return append(slices.Clone(m.names), g.regexes.Get(m.regex).Topics...)
}

func inOrder(topics map[string]records.Topic) []records.Topic {
	list := make([]records.Topic, 0, len(topics))
	for _, name := range slices.Sorted(maps.Keys(topics)) {
		list = append(list, topics[name])
	}
	return list
}

// resolveRegexes updates the matches of the members' expressions, and reports whether that has changed their
// subscriptions. Expressions whose matches are unknown at the moment keep those from the log.
func (g *Group) resolveRegexes(now time.Time, topics Topics) bool {
	if g.regexMembers == 0 && g.regexes.Len() == 0 {
		return false
	}
	wanted := map[string]bool{}
	for _, m := range g.Members.All() {
		if m.regex != "" {
			wanted[m.regex] = true
		}
	}
	changed := g.forget(wanted)
	for _, expression := range slices.Sorted(maps.Keys(wanted)) {
		before, known := g.regexes.Lookup(expression)
		found, looked := topics.Matching(expression)
		if !looked {
			continue
		}
		if known && same(found, before.Topics) {
			if len(found) > 0 && &found[0] != &before.Topics[0] {
				before.Topics = found // Sharing the slice makes the next comparison cheap.
				g.regexes.Set(expression, before)
			}
			continue
		}
		x := records.Regex{Topics: found, Version: int64(topics.Version()), Time: now.UnixMilli()}
		g.regexes.Set(expression, x)
		changed = true
		g.Write(records.RegexKind, expression, records.RegexValue(&x))
	}
	return changed
}

// same compares two immutable lists, with a fast path for a shared slice.
func same(a, b []string) bool {
	return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0] || slices.Equal(a, b))
}

// Refresh bumps the group epoch if the topics that match a regular expression have changed. The members are
// reconciled at their next heartbeats.
func (g *Group) Refresh(now time.Time, topics Topics) {
	if g.Size() > 0 && g.downgraded == nil {
		g.refresh(now, topics, false, nil)
	}
}

// Expressions returns the regular expressions that the members subscribe to, sorted.
func (g *Group) Expressions() []string {
	if g.regexMembers == 0 {
		return nil
	}
	wanted := map[string]bool{}
	for _, m := range g.Members.All() {
		if m.regex != "" {
			wanted[m.regex] = true
		}
	}
	return slices.Sorted(maps.Keys(wanted))
}

// Knows reports whether the group has resolved a regular expression before.
func (g *Group) Knows(expression string) bool {
	_, known := g.regexes.Lookup(expression)
	return known
}

// forget drops the expressions that no member has any more.
func (g *Group) forget(wanted map[string]bool) bool {
	changed := false
	for _, expression := range membership.SortedKeys(&g.regexes) {
		if !wanted[expression] {
			g.regexes.Delete(expression)
			g.Write(records.RegexKind, expression, nil)
			changed = true
		}
	}
	return changed
}

// assign runs the assignor on the members, their subscriptions and the current target assignment.
func (g *Group) assign() map[string]records.Partitions {
	in := assignor.Group{Partitions: map[records.TopicID]int32{}}
	for _, topic := range g.topics {
		in.Partitions[topic.ID] = topic.Partitions
	}
	for id, m := range g.Members.All() {
		one := assignor.Member{ID: id, Instance: m.Instance, Previous: g.Target.Get(id)}
		for _, name := range g.namesOf(m) {
			if topic, reads := g.topics[name]; reads {
				one.Topics = append(one.Topics, topic.ID)
			}
		}
		in.Members = append(in.Members, one)
	}
	return assignor.ByName(g.Assignor())(in)
}

// Assignor returns the name of the assignor that most members ask for, the default one if none does.
func (g *Group) Assignor() string {
	votes := map[string]int{}
	for _, m := range g.Members.All() {
		votes[m.assignor]++
	}
	best := ""
	for _, name := range g.settings.Assignors {
		if votes[name] > 0 && (best == "" || votes[name] > votes[best]) {
			best = name
		}
	}
	if best == "" {
		return g.settings.Assignors[0]
	}
	return best
}
