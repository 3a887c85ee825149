package acl

import (
	"iter"
	"slices"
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

// MembershipsOf returns the stored memberships of a principal, in the order of their groups.
func (s Set) MembershipsOf(principal string) []Member {
	return slices.Collect(treesOf(s).groups.get(principal).values)
}

// IsOrphaned reports whether a membership was left by a deleted user. It still counts, because certificates,
// tokens and open connections of that name must not escape the DENYs of the group. It ends when the name gets
// a password again.
func (s Set) IsOrphaned(m Member) bool { return treesOf(s).orphaned.get(m.key()) != Member{} }

// WithMember returns the set with a membership that is not orphaned, the same set if it has it.
func (s Set) WithMember(m Member) Set { return s.putMember(m, true, false) }

// WithOrphanedMember returns the set with an orphaned membership, the same set if it has it.
func (s Set) WithOrphanedMember(m Member) Set { return s.putMember(m, true, true) }

// WithoutMember returns the set without a membership, the same set if it does not have it.
func (s Set) WithoutMember(m Member) Set { return s.putMember(m, false, false) }

func (m Member) bytes() int64 { return int64(200 + len(m.Principal) + len(m.Group)) }

func (m Member) key() string { return m.Principal + separator + m.Group }

func (s Set) putMember(m Member, present, orphaned bool) Set {
	if s.HasMember(m) == present && s.IsOrphaned(m) == orphaned {
		return s
	}
	next := treesOf(s)
	if s.IsOrphaned(m) != orphaned {
		next.orphaned = next.orphaned.put(m.key(), m, orphaned)
	}
	before := next.groups.get(m.Principal)
	after := before.put(m.Group, m, present)
	next.groups = next.groups.put(m.Principal, after, after != nil)
	s.memberCount += after.len() - before.len()
	s.bytes += int64(after.len()-before.len()) * m.bytes()
	s.trees, s.cache = &next, new(cache)
	return s
}
