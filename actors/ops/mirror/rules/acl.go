package rules

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// ACL is an ACL of either cluster, which may have values that Chronik does not know.
type ACL struct {
	Kind      kmsg.ACLResourceType
	Name      string
	Pattern   kmsg.ACLResourcePatternType
	Principal string
	Host      string
	Operation kmsg.ACLOperation
	Effect    kmsg.ACLPermissionType
}

// ACLsOf returns the ACLs of a response.
func ACLsOf(response *kmsg.DescribeACLsResponse) (all []ACL) {
	for _, resource := range response.Resources {
		for _, entry := range resource.ACLs {
			all = append(all, ACL{resource.ResourceType, resource.ResourceName, resource.ResourcePatternType,
				entry.Principal, entry.Host, entry.Operation, entry.PermissionType})
		}
	}
	return all
}

// ACLOf returns the ACL of a binding.
func ACLOf(b acl.Binding) ACL {
	return ACL{b.Type, b.Name, b.Kind, b.Principal, b.Host, b.Operation, b.Permission}
}

// Binding returns the ACL as Chronik stores it.
func (a ACL) Binding() acl.Binding {
	return acl.Binding{
		Pattern: acl.Pattern{Resource: acl.Resource{Type: a.Kind, Name: a.Name}, Kind: a.Pattern},
		Entry:   acl.Entry{Principal: a.Principal, Host: a.Host, Operation: a.Operation, Permission: a.Effect},
	}
}

// fields returns the elements of the JSON array that stands for an ACL. Enums are the protocol's numbers,
// because kmsg cannot read back the name of a value that it does not know.
func (a *ACL) fields() []any {
	return []any{
		(*int8)(&a.Kind), &a.Name, (*int8)(&a.Pattern), &a.Principal, &a.Host,
		(*int8)(&a.Operation), (*int8)(&a.Effect),
	}
}

// MarshalJSON implements json.Marshaler.
func (a ACL) MarshalJSON() ([]byte, error) { return json.Marshal(a.fields()) }

// UnmarshalJSON implements json.Unmarshaler.
func (a *ACL) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, new(a.fields())) }

// String describes the ACL in one line.
func (a ACL) String() string {
	return fmt.Sprintf("%s %s from %s %s on %s %s %s",
		a.Effect, a.Principal, a.Host, a.Operation, a.Pattern, a.Kind, a.Name)
}

// Allows reports whether the ACL is an ALLOW.
func (a ACL) Allows() bool { return a.Effect == kmsg.ACLPermissionTypeAllow }

// Denies reports whether the ACL is anything else.
func (a ACL) Denies() bool { return !a.Allows() }

// Check returns why Chronik refuses to create the ACL.
func (a ACL) Check() error { return a.Binding().CheckUsable() }

// NamesGroup reports whether the principal is a role.
func (a ACL) NamesGroup() bool { return strings.HasPrefix(a.Principal, acl.GroupPrefix) }

// NamesTopic reports whether the ACL is for a topic, and no prefix.
func (a ACL) NamesTopic() bool {
	return a.Kind == kmsg.ACLResourceTypeTopic && a.Pattern == kmsg.ACLResourcePatternTypeLiteral
}

func (a ACL) isWildcard() bool {
	return a.Name == "*" && a.Pattern == kmsg.ACLResourcePatternTypeLiteral
}

// Concerns reports whether the ACL applies to the resource of its type with this name.
func (a ACL) Concerns(name string) bool {
	return a.isWildcard() || a.Name == name ||
		a.Pattern == kmsg.ACLResourcePatternTypePrefixed && strings.HasPrefix(name, a.Name)
}

// Overlaps reports whether two ACLs can apply to the same resource.
func (a ACL) Overlaps(other ACL) bool {
	return a.Kind == other.Kind && (a.Concerns(other.Name) || other.Concerns(a.Name))
}

// Without returns the ACLs that are not among others.
func Without(all, others []ACL) []ACL {
	known := make(map[ACL]bool, len(others))
	for _, rule := range others {
		known[rule] = true
	}
	return Filter(all, func(rule ACL) bool { return !known[rule] })
}

// Filter returns the elements for which keep is true.
func Filter[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(element T) bool { return !keep(element) })
}
