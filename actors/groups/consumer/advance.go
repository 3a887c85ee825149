package consumer

import (
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/groups/assignor"
	"github.com/chronik-go/chronik/actors/groups/records"
)

// advance applies what a member has reported, begins the next epoch of the group if that changes anything,
// and brings the member a step closer to its target. It returns the updated member.
//
// A member that has missed an answer has to hear of its epoch before it gets to the next one: the coordinator
// knows the epoch before alone, and after a second answer that is lost the member would be in an older one.
func (g *Group) advance(now time.Time, from admitted, next *member, has said, topics Topics) *member {
	if from.replaces != nil {
		g.replace(from.replaces, from.m)
	}
	if from.isNew {
		g.timers[next.id] = &timers{}
	}
	if from.isNew || !next.saysTheSame(from.m) {
		g.put(next)
		g.write(records.MemberKind, next.id, records.MemberValue(next.record()))
	} else if g.filters(next) && next.stale {
		g.put(next)
	}
	var added *member
	if from.isNew && from.replaces == nil {
		added = next
	}
	g.refresh(now, topics, g.epoch == 0 || !next.readsTheSame(from.m), added)
	next = g.members[next.id]
	if g.epoch > g.targetEpoch && g.aimsIn(now) == 0 {
		g.aim()
		g.aimed = now
	}
	m := next
	if !from.missed {
		m = g.reconcile(next, has)
	}
	if !m.has(next) || from.isNew {
		g.put(m)
		g.write(records.CurrentKind, m.id, records.CurrentValue(m.current()))
	}
	return m
}

// replace gives the place of a static member, and its target, to its successor.
func (g *Group) replace(old, next *member) {
	target := g.target[old.id]
	g.erase(old)
	g.aimAt(next.id, target, true)
	g.put(next)
	g.write(records.TargetKind, next.id, records.TargetValue(target))
}

// erase removes a member with all its records.
func (g *Group) erase(m *member) {
	g.drop(m.id)
	g.aimAt(m.id, nil, false)
	g.write(records.CurrentKind, m.id, nil)
	g.write(records.TargetKind, m.id, nil)
	g.write(records.MemberKind, m.id, nil)
}

// emptyEpoch is that of a group before its first member, as in Kafka.
const emptyEpoch = 1

// A target takes time for each member, and each of them that joins changes it. So a group of more than
// promptSize members makes the next one when aimPause has passed for each member, which is a small part of
// the time: thousands of members that start together would take minutes otherwise. Until then those who join
// have nothing, and are told to come again by then.
const (
	promptSize = 100
	aimPause   = 50 * time.Microsecond
)

// aimsIn returns how long it takes until the next target may be made. Classic members are not told when to
// come again, so that theirs is made at once.
func (g *Group) aimsIn(now time.Time) time.Duration {
	if len(g.members) <= promptSize || g.speakers > 0 {
		return 0
	}
	return max(0, g.aimed.Add(time.Duration(len(g.members))*aimPause).Sub(now))
}

// refresh looks at what the members read, and begins the next epoch if that has changed or bump is set. Where
// all that may have changed is a member that was added, the others are not looked at.
func (g *Group) refresh(now time.Time, topics Topics, bump bool, added *member) {
	looked := g.lookUp(now, topics)
	if g.settings.ACLs && g.searchers > 0 {
		looked = g.authorize(topics, looked || topics.Version() != g.seen, added)
	}
	known := topics.Version() == g.seen && !looked
	if bump = bump || looked; !bump && known {
		return
	}
	var read map[string]records.Topic
	if known && added != nil {
		read = g.subscribedWith(g.members[added.id], topics)
	} else {
		read = g.subscribed(topics)
	}
	if !maps.Equal(read, g.topics) {
		g.touch()
		g.topics, bump = read, true
		g.write(records.TopicsKind, "", records.TopicsValue(inOrder(read)))
	}
	if bump {
		g.touch()
		g.epoch = max(g.epoch, emptyEpoch) + 1
		g.write(records.EpochKind, "", records.EpochValue(g.epoch))
	}
	g.seen = topics.Version() // after touch, so that an undone change checks the topics again
}

// subscribed returns the topics that members subscribe to and that exist.
func (g *Group) subscribed(topics Topics) map[string]records.Topic {
	read := map[string]records.Topic{}
	for _, m := range g.members {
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

// subscribedWith returns the same when a member was added.
func (g *Group) subscribedWith(added *member, topics Topics) map[string]records.Topic {
	read := g.topics
	for _, name := range g.namesOf(added) {
		_, known := read[name]
		topic, exists := topics.Topic(name)
		if known || !exists {
			continue
		}
		if len(read) == len(g.topics) {
			read = maps.Clone(read)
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
	return append(slices.Clone(m.names), g.regexes[m.regex].Topics...)
}

func inOrder(topics map[string]records.Topic) []records.Topic {
	list := make([]records.Topic, 0, len(topics))
	for _, name := range slices.Sorted(maps.Keys(topics)) {
		list = append(list, topics[name])
	}
	return list
}

// lookUp updates the matches of the members' expressions, and tells whether that has changed their
// subscriptions. Expressions whose matches are unknown at the moment keep those from the log.
func (g *Group) lookUp(now time.Time, topics Topics) bool {
	if g.searchers == 0 && len(g.regexes) == 0 {
		return false
	}
	wanted := map[string]bool{}
	for _, m := range g.members {
		if m.regex != "" {
			wanted[m.regex] = true
		}
	}
	changed := g.forget(wanted)
	for _, expression := range slices.Sorted(maps.Keys(wanted)) {
		before, known := g.regexes[expression]
		found, looked := topics.Matching(expression)
		if !looked {
			continue
		}
		if known && same(found, before.Topics) {
			before.Topics = found // so that the next look finds one list
			g.regexes[expression] = before
			continue
		}
		g.touch()
		x := records.Regex{Topics: found, Version: int64(topics.Version()), Time: now.UnixMilli()}
		g.regexes[expression], changed = x, true
		g.write(records.RegexKind, expression, records.RegexValue(&x))
	}
	return changed
}

// same compares two lists that never change. Mostly they are one.
func same(a, b []string) bool {
	return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0] || slices.Equal(a, b))
}

// Refresh begins the next epoch if the matches of expressions have changed; heartbeats lead the members
// there.
func (g *Group) Refresh(now time.Time, topics Topics) {
	if len(g.members) > 0 && g.downgraded == nil {
		g.refresh(now, topics, false, nil)
	}
}

// Expressions are the regular expressions that members subscribe by, in order.
func (g *Group) Expressions() []string {
	if g.searchers == 0 {
		return nil
	}
	wanted := map[string]bool{}
	for _, m := range g.members {
		if m.regex != "" {
			wanted[m.regex] = true
		}
	}
	return slices.Sorted(maps.Keys(wanted))
}

// Knows tells whether the group has looked up an expression before.
func (g *Group) Knows(expression string) bool {
	_, known := g.regexes[expression]
	return known
}

// forget drops the expressions that no member has any more.
func (g *Group) forget(wanted map[string]bool) bool {
	changed := false
	for _, expression := range slices.Sorted(maps.Keys(g.regexes)) {
		if !wanted[expression] {
			g.touch()
			delete(g.regexes, expression)
			g.write(records.RegexKind, expression, nil)
			changed = true
		}
	}
	return changed
}

// assign returns what the assignor makes of the members, their topics and the present target.
func (g *Group) assign() map[string]records.Partitions {
	in := assignor.Group{Partitions: map[records.TopicID]int32{}}
	for _, topic := range g.topics {
		in.Partitions[topic.ID] = topic.Partitions
	}
	for id, m := range g.members {
		one := assignor.Member{ID: id, Instance: m.instance, Had: g.target[id]}
		for _, name := range g.namesOf(m) {
			if topic, reads := g.topics[name]; reads {
				one.Topics = append(one.Topics, topic.ID)
			}
		}
		in.Members = append(in.Members, one)
	}
	return assignor.ByName(g.Assignor())(in)
}

// aim makes the target assignment of the present epoch.
func (g *Group) aim() {
	g.touch()
	target := g.assign()
	for _, id := range slices.Sorted(maps.Keys(g.members)) {
		before, known := g.target[id]
		if known && before.Equal(target[id]) {
			continue
		}
		g.aimAt(id, target[id], true)
		g.write(records.TargetKind, id, records.TargetValue(target[id]))
	}
	g.targetEpoch = g.epoch
	g.write(records.TargetEpochKind, "", records.EpochValue(g.epoch))
}

// Assignor returns the name of the assignor that most members ask for, the default one if none does.
func (g *Group) Assignor() string {
	votes := map[string]int{}
	for _, m := range g.members {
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
