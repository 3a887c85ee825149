package acl

import (
	"iter"
	"slices"
	"strings"
	"unique"
)

// Groups is an immutable set of names of user groups, without the principal type "Group:". Equal sets compare
// equal with ==, and the zero value is the empty set.
type Groups struct {
	// names has the names in order, each followed by separator. It is interned, so hashing and comparing a set
	// takes the same time whatever its size.
	names unique.Handle[string]
}

// NewGroups returns the set of the given names. It leaves out the names that no ACL can contain: the empty
// name, and names with the byte 0xff.
func NewGroups(names ...string) Groups {
	var joined strings.Builder
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if name != "" && !strings.Contains(name, separator) {
			joined.WriteString(name + separator)
		}
	}
	if joined.Len() == 0 {
		return Groups{}
	}
	return Groups{unique.Make(joined.String())}
}

func (g Groups) joined() string {
	if g == (Groups{}) {
		return ""
	}
	return g.names.Value()
}

// String lists the names.
func (g Groups) String() string { return strings.Join(slices.Collect(g.All()), ", ") }

// All iterates over the names in order.
func (g Groups) All() iter.Seq[string] {
	return func(yield func(string) bool) {
		for name := range strings.SplitSeq(g.joined(), separator) {
			if name == "" || !yield(name) {
				return
			}
		}
	}
}
