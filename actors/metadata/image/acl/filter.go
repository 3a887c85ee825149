package acl

import (
	"iter"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Filter selects ACLs. ANY and nil match everything. The pattern kind MATCH selects the ACLs that apply to
// the named resource: its own, those of "*" and those of its prefixes (KIP-290).
type Filter struct {
	Type       ResourceType
	Name       *string
	Kind       kmsg.ACLResourcePatternType
	Principal  *string
	Host       *string
	Operation  Operation
	Permission kmsg.ACLPermissionType
}

// Check returns the error of an invalid filter: INVALID_REQUEST for an unknown value.
func (f Filter) Check() error {
	switch {
	case f.Type < kmsg.ACLResourceTypeAny || f.Type > kmsg.ACLResourceTypeUser,
		f.Kind < kmsg.ACLResourcePatternTypeAny || f.Kind > kmsg.ACLResourcePatternTypePrefixed:
		return invalid("Unknown patternFilter.")
	case f.Operation < kmsg.ACLOperationAny || f.Operation > kmsg.ACLOperationDescribeTokens,
		f.Permission < kmsg.ACLPermissionTypeAny || f.Permission > kmsg.ACLPermissionTypeAllow:
		return invalid("Unknown entryFilter.")
	}
	return nil
}

// Passes reports whether the filter picks an ACL.
func (f Filter) Passes(b Binding) bool {
	return f.passesPattern(b.Pattern) &&
		passes(f.Principal, b.Principal) && passes(f.Host, b.Host) &&
		(f.Operation == kmsg.ACLOperationAny || f.Operation == b.Operation) &&
		(f.Permission == kmsg.ACLPermissionTypeAny || f.Permission == b.Permission)
}

func (f Filter) passesPattern(p Pattern) bool {
	matching := f.Kind == kmsg.ACLResourcePatternTypeMatch
	switch {
	case f.Type != kmsg.ACLResourceTypeAny && f.Type != p.Type:
		return false
	case f.Kind != kmsg.ACLResourcePatternTypeAny && !matching && f.Kind != p.Kind:
		return false
	case !matching || f.Name == nil:
		return passes(f.Name, p.Name)
	}
	return p.covers(*f.Name)
}

func passes(wanted *string, value string) bool { return wanted == nil || *wanted == value }

// covers reports whether the pattern is about the resource of that name.
func (p Pattern) covers(name string) bool {
	if p.Kind == kmsg.ACLResourcePatternTypePrefixed {
		return strings.HasPrefix(name, p.Name)
	}
	return p.Name == name || p.Name == wildcard
}

// Matching iterates over the ACLs that a filter picks, in the order of their patterns and entries. It
// looks up the resource, the principal and the host if the filter names them.
func (s Set) Matching(f Filter) iter.Seq[Binding] {
	var resource, host *string
	if f.Name != nil && f.Type != kmsg.ACLResourceTypeAny && f.Kind != kmsg.ACLResourcePatternTypeMatch {
		resource = new(Resource{f.Type, *f.Name}.key())
	}
	if f.Host != nil {
		host = new(hostKey(*f.Host))
	}
	return func(yield func(Binding) bool) {
		var found []*Binding
		ofPrincipal := func(own principalRules) bool {
			found = found[:0]
			pick(own.byHost, host, func(list []*Binding) bool {
				found = append(found, list...)
				return true
			})
			slices.SortFunc(found, byEntry)
			for _, b := range found {
				if f.Passes(*b) && !yield(*b) {
					return false
				}
			}
			return true
		}
		pick(treesOf(s).byResource, resource, func(rules resourceRules) bool {
			return pick(rules.literal, f.Principal, ofPrincipal) && pick(rules.prefixed, f.Principal, ofPrincipal)
		})
	}
}

// pick calls fn with the value of a key, or with all values if key is nil, until fn returns false.
func pick[V any](t *radix[V], key *string, fn func(V) bool) bool {
	if key == nil {
		return t.walk(fn)
	}
	return fn(t.get(*key))
}
