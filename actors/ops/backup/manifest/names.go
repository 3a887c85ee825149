package manifest

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// Name names a backup in its folder.
type Name struct {
	Owner    uint32
	Sequence uint64
}

// String returns the name as it is stored and shown: 1-00000042.
func (n Name) String() string { return fmt.Sprintf("%d-%08d", n.Owner, n.Sequence) }

// ParseName reads a name, with or without its zeros; false if it is none.
func ParseName(text string) (Name, bool) {
	before, after, _ := strings.Cut(text, "-")
	owner, noOwner := strconv.ParseUint(before, 10, 32)
	sequence, noSequence := strconv.ParseUint(after, 10, 63)
	return Name{uint32(owner), sequence}, noOwner == nil && noSequence == nil
}

// Compare orders backups from old to new. The owner counts first: a cluster that has lost the bucket may
// finish one more backup before it notices.
func (n Name) Compare(other Name) int {
	return cmp.Or(cmp.Compare(n.Owner, other.Owner), cmp.Compare(n.Sequence, other.Sequence))
}
