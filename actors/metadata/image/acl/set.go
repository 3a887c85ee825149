package acl

import (
	"iter"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
)

// Set is the ACLs of a cluster and the members of its groups. It never changes; any goroutine may read it.
// The zero value is empty. A change takes time by the length of the names, not by the size of the set.
type Set struct {
	// trees is a *trees. If a field or a method of Set named that type, each of the dozens of packages that
	// reach a Set would compile the generic radix trees again.
	trees any
	cache *cache // Every change replaces it. It is nil in the zero value.

	count, memberCount int
	bytes              int64 // of the ACLs and the memberships
}

// trees are the indexes of a Set.
type trees struct {
	byResource *radix[resourceRules]    // All ACLs, by Resource.key.
	allowing   *radix[*radix[*Binding]] // The ALLOWs, by allowKey and then by Binding.key.
	unusable   *radix[*Binding]         // The ACLs that fail CheckUsable, by Binding.key.
	groups     *radix[*radix[Member]]   // The memberships, by user and then by group.
	orphaned   *radix[Member]           // The orphaned memberships, by Member.key.
	tenants    tenants.Set
}

// treesOf returns a copy of the roots of the set's indexes.
func treesOf(s Set) trees {
	if s.trees == nil {
		return trees{}
	}
	return *s.trees.(*trees)
}

// resourceRules are the ACLs of the two patterns that have the same resource type and name.
type resourceRules struct{ literal, prefixed patternRules }

// patternRules are the ACLs of one pattern, by principal.
type patternRules = *radix[principalRules]

// principalRules are the ACLs of one pattern and one principal.
type principalRules struct {
	principal string
	byHost    *radix[[]*Binding] // By host key. Each list is in the order of Entry.compare.
}

func (r *resourceRules) of(kind kmsg.ACLResourcePatternType) *patternRules {
	if kind == kmsg.ACLResourcePatternTypePrefixed {
		return &r.prefixed
	}
	return &r.literal
}

// separator ends a text within a key. It does not occur in UTF-8.
const separator = "\xff"

func (r Resource) key() string { return string([]byte{byte(r.Type)}) + r.Name }

func (b *Binding) key() string {
	enums := []byte{byte(b.Permission), byte(b.Type), byte(b.Kind), byte(b.Operation)}
	return string(enums) + b.Name + separator + b.Principal + separator + b.Host
}

func allowKey(kind ResourceType, operation Operation, principal, hostKey string) string {
	return string([]byte{byte(kind), byte(operation)}) + principal + separator + hostKey
}

// Len returns the number of ACLs.
func (s Set) Len() int { return s.count }

// Bytes returns the memory of the ACLs and the memberships.
func (s Set) Bytes() int64 { return s.bytes }

// bytes returns the memory of an ACL. The keys of the indexes repeat its texts.
func (b *Binding) bytes() int64 { return int64(600 + 3*(len(b.Name)+len(b.Principal)+len(b.Host))) }

// All iterates over the ACLs in the order of their patterns.
func (s Set) All() iter.Seq[Binding] {
	return s.Matching(Filter{
		Type: kmsg.ACLResourceTypeAny, Kind: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, Permission: kmsg.ACLPermissionTypeAny,
	})
}

// Unusable returns the first few of the ACLs that fail CheckUsable, DENYs first, and how many there are.
func (s Set) Unusable(limit int) (first []Binding, total int) {
	for b := range treesOf(s).unusable.values {
		if len(first) == limit {
			break
		}
		first = append(first, *b)
	}
	return first, treesOf(s).unusable.len()
}

// Has reports whether an ACL is in the set.
func (s Set) Has(b Binding) bool {
	rules := treesOf(s).byResource.get(b.Resource.key())
	list := (*rules.of(b.Kind)).get(b.Principal).byHost.get(hostKey(b.Host))
	_, has := slices.BinarySearchFunc(list, &b, byEntry)
	return has
}

func byEntry(a, b *Binding) int { return a.Entry.compare(b.Entry) }

// With returns the set with one more ACL, the same set if it has it.
func (s Set) With(b Binding) Set { return s.put(&b, true) }

// Without returns the set without an ACL, the same set if it does not have it.
func (s Set) Without(b Binding) Set { return s.put(&b, false) }

func (s Set) put(b *Binding, present bool) Set {
	resource, host := b.Resource.key(), hostKey(b.Host)
	next := treesOf(s)
	rules := next.byResource.get(resource)
	pattern := rules.of(b.Kind)
	byHost := (*pattern).get(b.Principal).byHost
	list := byHost.get(host)
	switch at, has := slices.BinarySearchFunc(list, b, byEntry); {
	case has == present:
		return s
	case present:
		list, s.count = slices.Concat(list[:at], []*Binding{b}, list[at:]), s.count+1
		s.bytes += b.bytes()
	default:
		list, s.count = slices.Concat(list[:at], list[at+1:]), s.count-1
		s.bytes -= b.bytes()
	}
	byHost = byHost.put(host, list, len(list) > 0)
	*pattern = (*pattern).put(b.Principal, principalRules{b.Principal, byHost}, byHost != nil)
	next.byResource = next.byResource.put(resource, rules, rules != resourceRules{})

	if host == noHostKey || checkPrincipal(b.Principal) != nil {
		next.unusable = next.unusable.put(b.key(), b, present)
	} else if !b.denies() {
		key := allowKey(b.Type, b.Operation, b.Principal, host)
		allowed := next.allowing.get(key).put(b.key(), b, present)
		next.allowing = next.allowing.put(key, allowed, allowed != nil)
	}
	s.trees, s.cache = &next, new(cache)
	return s
}
