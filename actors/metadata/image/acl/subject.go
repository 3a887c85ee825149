package acl

import (
	"slices"
	"strings"
)

// subject is a client in the terms of ACLs.
type subject struct {
	principals []string // Its user, "User:*" and its groups, in order.
	hostKey    string
	denyKey    string // The host key for DENY rules. It differs from hostKey only with ForwardedPrefix.
}

func (s Set) newSubject(q Question) *subject {
	principals := []string{q.Principal, everybody}
	for member := range treesOf(s).groups.get(q.Principal).values {
		principals = append(principals, GroupPrefix+member.Group)
	}
	for group := range q.Groups.All() {
		if group != wildcard {
			principals = append(principals, GroupPrefix+group)
		}
	}
	slices.Sort(principals)
	who := &subject{principals: slices.Compact(principals), hostKey: clientKey(q.Host)}
	who.denyKey = who.hostKey
	if proxy, forwarded := strings.CutPrefix(q.Host, ForwardedPrefix); forwarded {
		who.denyKey = clientKey(proxy)
	}
	return who
}

func (who *subject) is(principal string) bool {
	_, found := slices.BinarySearch(who.principals, principal)
	return found
}

// eachOwn calls fn with the ACLs of a pattern that name one of the subject's principals. It walks the
// shorter of the two lists and searches the longer one.
func eachOwn(who *subject, rules patternRules, fn func(principalRules)) {
	if rules.len() < len(who.principals) {
		for one := range rules.values {
			if who.is(one.principal) {
				fn(one)
			}
		}
		return
	}
	for _, principal := range who.principals {
		fn(rules.get(principal))
	}
}

// Identifies reports whether a principal is the user of a question, or one of that user's groups.
func (s Set) Identifies(principal string, q Question) bool {
	return principal == q.Principal ||
		strings.HasPrefix(principal, GroupPrefix) && s.cachedSubject(q).is(principal)
}

// GroupsOf returns the names of the stored and the claimed groups of the user of a question, in order.
func (s Set) GroupsOf(q Question) []string {
	groups := []string{}
	for _, principal := range s.cachedSubject(q).principals {
		if name, isGroup := strings.CutPrefix(principal, GroupPrefix); isGroup {
			groups = append(groups, name)
		}
	}
	return groups
}
