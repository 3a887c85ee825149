package acl

import (
	"iter"
	"slices"
	"strings"
)

// Groups is an immutable set of names of user groups, without the principal type "Group:". Equal sets compare
// equal with ==, and the zero value is the empty set.
type Groups struct {
	names string // in order, each followed by groupSeparator
}

// groupSeparator is a byte that does not occur in UTF-8.
const groupSeparator = "\xff"

// NewGroups returns the set of the given names. It leaves out the names that no ACL can contain: the empty
// name, and names with the byte 0xff.
func NewGroups(names ...string) Groups {
	var joined strings.Builder
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if name != "" && !strings.Contains(name, groupSeparator) {
			joined.WriteString(name + groupSeparator)
		}
	}
	return Groups{joined.String()}
}

// All visits the names in order.
func (g Groups) All() iter.Seq[string] {
	return func(yield func(string) bool) {
		for name := range strings.SplitSeq(g.names, groupSeparator) {
			if name == "" || !yield(name) {
				return
			}
		}
	}
}
