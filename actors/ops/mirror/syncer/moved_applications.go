package syncer

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
)

// Invariant: clearing up the source does not change what an application may do that has moved here. For
// example, its topic is promoted, and the operator revokes its Write on the prefix of that topic at the
// source, so that it cannot write there by mistake. If the mirror followed, it would be locked out of both
// clusters.

// movedApplications says which ACLs the applications of promoted topics may use. Its lists are sorted.
type movedApplications struct {
	topics      []string
	groups      []string // that have an offset of one of the topics, or whose offsets are unknown
	otherGroups []string // that have offsets only of other topics
	knowsGroups bool
	principals  map[string]bool // that are allowed something on one of the topics
}

// movedApplications takes the ACLs and the groups of this cluster. groups is nil if they are unknown.
func (r *round) movedApplications(here []rules.ACL, groups site.Groups) *movedApplications {
	m := &movedApplications{knowsGroups: groups != nil, principals: map[string]bool{}}
	if len(r.promoted) == 0 {
		return m
	}
	for _, topic := range r.promoted {
		m.topics = append(m.topics, topic.Name)
	}
	slices.Sort(m.topics)
	for name, group := range kit.InOrder(groups) {
		hasMoved := group.Err != nil
		for place := range group.Offsets {
			hasMoved = hasMoved || has(m.topics, place.Topic)
		}
		if hasMoved {
			m.groups = append(m.groups, name)
		} else if len(group.Offsets) > 0 {
			m.otherGroups = append(m.otherGroups, name)
		}
	}
	for _, rule := range here {
		if rule.Allows() && rule.Kind == kmsg.ACLResourceTypeTopic && concernsAny(rule, m.topics) {
			m.principals[rule.Principal] = true
		}
	}
	for _, member := range image.LoginsOf(r.local.Image()).Members {
		if m.principals[acl.GroupPrefix+member.Group] {
			m.principals[member.Principal] = true
		}
	}
	return m
}

func has(sorted []string, name string) bool {
	_, found := slices.BinarySearch(sorted, name)
	return found
}

// concernsAny reports whether an ACL applies to one of some sorted names.
func concernsAny(rule rules.ACL, sorted []string) bool {
	at, _ := slices.BinarySearch(sorted, rule.Name)
	return len(sorted) > 0 && (rule.Concerns(sorted[0]) || at < len(sorted) && rule.Concerns(sorted[at]))
}

// use reports whether an ACL applies to a promoted topic or to one of its groups. Nothing ties a
// transactional id or a group without offsets to a topic, so those go by the principal.
func (m *movedApplications) use(rule rules.ACL) bool {
	isOfPrincipal := m.principals[rule.Principal] || m.principals[acl.UserPrefix+"*"]
	switch rule.Kind {
	case kmsg.ACLResourceTypeTopic:
		return concernsAny(rule, m.topics)
	case kmsg.ACLResourceTypeGroup:
		return len(m.topics) > 0 && !m.knowsGroups || concernsAny(rule, m.groups) ||
			isOfPrincipal && !concernsAny(rule, m.otherGroups)
	case kmsg.ACLResourceTypeTransactionalId:
		return isOfPrincipal
	}
	return rule.Operation == kmsg.ACLOperationIdempotentWrite && isOfPrincipal
}
