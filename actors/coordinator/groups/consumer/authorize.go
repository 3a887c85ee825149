package consumer

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// regexAccess says which matches of its regular expression a member may be assigned while ACLs are enforced.
//
// Kafka filters the matches once for the whole group, for whichever member's heartbeat has caused the lookup.
// Here each member has its own list, because a Java consumer that is assigned one topic whose name it cannot
// look up stops reading, and the members of a group may have different permissions.
//
// None of this is in the log. Until a member's first heartbeat reaches a new coordinator, the member is
// eligible only for the topics of its target, which the previous coordinator has authorized.
type regexAccess struct {
	access    classic.TopicAccess // of the latest heartbeat; nil if this coordinator has had none
	permitted []string            // the matches that the member may describe, sorted
	stale     bool                // access or the expression has changed since permitted was computed
	restored  bool                // permitted was taken from the member's target
}

// filters reports whether the member's subscription depends on its permissions.
func (g *Group) filters(m *member) bool { return g.settings.ACLs && m.regex != "" }

// forbids reports whether a member with a regular expression is known to lack Describe on a topic.
func (g *Group) forbids(m *member, topic string) bool {
	return g.filters(m) && m.access != nil && !m.access.MayDescribe(topic)
}

// restoreAccess sets the permitted topics of a member that is being read from the log.
func (g *Group) restoreAccess(m *member) {
	if !g.filters(m) {
		return
	}
	m.restored = true
	m.permitted = filtered(g.regexes.Get(m.regex).Topics, func(name string) bool {
		return len(g.Target.Get(m.ID)[g.topics[name].ID]) > 0
	})
}

// authorize recomputes the permitted topics of the stale members, or of all members, and reports whether that
// calls for a new target. The member that was just added, which may be nil, gets a new target in any case.
func (g *Group) authorize(topics Topics, all bool, added *member) (changed bool) {
	var due []*member
	unchecked := 0
	for _, m := range g.Members.All() {
		switch {
		case !g.filters(m):
		case m.access == nil:
			unchecked++
		case all || m.stale:
			due = append(due, m)
		}
	}
	firstHeard := false
	for _, m := range due {
		permitted := filtered(g.regexes.Get(m.regex).Topics, m.access.MayDescribe)
		differs := !same(permitted, m.permitted)
		if differs || m.stale {
			next := *m
			next.regexAccess = regexAccess{access: m.access, permitted: permitted}
			g.Put(&next)
		}
		if m.restored {
			firstHeard, differs = true, g.changedSinceRestore(m, permitted, topics)
		}
		changed = changed || differs && m != added
	}
	if firstHeard && unchecked == 0 && !changed {
		// The target may be unbalanced: it may be older than a grant, or was made before all had a heartbeat.
		changed = !g.hasTarget(g.assign())
	}
	if changed {
		g.assignedAt = time.Time{} // A large group must replace a target with forbidden topics at once.
	}
	return changed
}

// changedSinceRestore reports whether a restored member has lost a topic of its target, or may describe a
// topic that no member reads. Other differences are expected, since a target need not contain every topic.
func (g *Group) changedSinceRestore(m *member, permitted []string, topics Topics) bool {
	lost := func(name string) bool {
		_, kept := slices.BinarySearch(permitted, name)
		return !kept
	}
	unread := func(name string) bool {
		_, exists := topics.Topic(name)
		return exists && !g.SubscribesTo(name)
	}
	return slices.ContainsFunc(m.permitted, lost) || slices.ContainsFunc(permitted, unread)
}

// hasTarget reports whether an assignment gives each member the partitions of its present target.
func (g *Group) hasTarget(assignment map[string]records.Partitions) bool {
	for id := range g.Members.All() {
		if !g.Target.Get(id).Equal(assignment[id]) {
			return false
		}
	}
	return true
}

// filtered returns the names that keep accepts. If it accepts all of them, the result shares their memory.
func filtered(names []string, keep func(string) bool) []string {
	first := slices.IndexFunc(names, func(name string) bool { return !keep(name) })
	if first < 0 {
		return names
	}
	kept := slices.Clone(names[:first])
	for _, name := range names[first+1:] {
		if keep(name) {
			kept = append(kept, name)
		}
	}
	return kept
}
