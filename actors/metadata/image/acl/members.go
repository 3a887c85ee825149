package acl

import (
	"iter"
	"strings"
	"unicode/utf8"
)

// maxMemberBytes bounds the name of a group, and the principal of a member.
const maxMemberBytes = 1024

// Member says that a user belongs to a group.
type Member struct {
	Group     string `json:"group"`     // Without a type: "payments".
	Principal string `json:"principal"` // With its type: "User:ann".
}

// Check returns why a membership cannot be stored: INVALID_REQUEST.
func (m Member) Check() error {
	user, isUser := strings.CutPrefix(m.Principal, UserPrefix)
	switch {
	case max(len(m.Group), len(m.Principal)) > maxMemberBytes,
		!utf8.ValidString(m.Group), !utf8.ValidString(m.Principal):
		return invalid("Groups and their members have names of up to %d bytes in UTF-8", maxMemberBytes)
	case m.Group == "" || m.Group == wildcard:
		return invalid("%q cannot be the name of a group", m.Group)
	case !isUser || user == "" || user == wildcard:
		return invalid("%q cannot be a member: the members of a group are single users", m.Principal)
	}
	return nil
}

// MemberCount returns the number of memberships.
func (s Set) MemberCount() int { return s.memberCount }

// Members iterates over the memberships in the order of users and groups.
func (s Set) Members() iter.Seq[Member] {
	return func(yield func(Member) bool) {
		treesOf(s).groups.walk(func(ofUser *radix[Member]) bool { return ofUser.walk(yield) })
	}
}

// HasMember reports whether a membership is in the set.
func (s Set) HasMember(m Member) bool {
	return treesOf(s).groups.get(m.Principal).get(m.Group) != Member{}
}

// WithMember returns the set with one more membership, the same set if it has it.
func (s Set) WithMember(m Member) Set { return s.putMember(m, true) }

// WithoutMember returns the set without a membership, the same set if it does not have it.
func (s Set) WithoutMember(m Member) Set { return s.putMember(m, false) }

func (s Set) putMember(m Member, present bool) Set {
	if s.HasMember(m) == present {
		return s
	}
	next := treesOf(s)
	before := next.groups.get(m.Principal)
	after := before.put(m.Group, m, present)
	next.groups = next.groups.put(m.Principal, after, after != nil)
	s.memberCount += after.len() - before.len()
	s.trees, s.cache = &next, new(cache)
	return s
}
