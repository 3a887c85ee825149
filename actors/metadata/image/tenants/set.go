package tenants

import (
	"slices"
	"sort"
	"strings"
)

// Set has the tenants of a cluster in the order of their prefixes. Neither it nor its tenants may be changed.
type Set []*Tenant

// Named returns the tenant with a name, or nil.
func (s Set) Named(name string) *Tenant {
	for _, t := range s {
		if t.Name == name {
			return t
		}
	}
	return nil
}

// Owner returns the tenant of a group, a transactional id or a subject, or nil.
func (s Set) Owner(name string) *Tenant {
	if at := s.after(name); at > 0 && strings.HasPrefix(name, s[at-1].Prefix) {
		return s[at-1]
	}
	return nil
}

// OfTopic returns the tenant of a topic, or nil.
func (s Set) OfTopic(name string) *Tenant { return s.Owner(strings.TrimPrefix(name, DeadLetterPrefix)) }

// Overlapping returns another tenant whose prefix has names in common with that of t, or nil.
func (s Set) Overlapping(t *Tenant) *Tenant {
	for _, other := range s {
		if other.Name != t.Name && overlap(other.Prefix, t.Prefix) {
			return other
		}
	}
	return nil
}

// With returns the set with a tenant, in place of any with the same name.
func (s Set) With(t *Tenant) Set {
	s = s.Without(t.Name)
	return slices.Insert(s, s.after(t.Prefix), t)
}

// Without returns a copy of the set that lacks a tenant.
func (s Set) Without(name string) (rest Set) {
	for _, t := range s {
		if t.Name != name {
			rest = append(rest, t)
		}
	}
	return rest
}

// after returns the position of the first tenant whose prefix sorts after a name.
func (s Set) after(name string) int {
	return sort.Search(len(s), func(i int) bool { return s[i].Prefix > name })
}
