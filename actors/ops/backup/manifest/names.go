package manifest

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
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

// How many backups stay: the newest, and the last one of some days.
const (
	KeptNewest = 12
	KeptDays   = 7
)

// Dated is a backup with its time, which is zero if that cannot be read.
type Dated struct {
	Name Name
	Time time.Time
}

// Obsolete returns the backups that may be removed; all is ordered from new to old. KeptDays counts only days
// that have a backup, so neither a long pause nor a wrong clock removes all daily backups.
func Obsolete(all []Dated) []Name {
	var obsolete []Name
	days := map[string]bool{}
	for i, one := range all {
		day := one.Time.UTC().Format(time.DateOnly)
		lastOfDay := !one.Time.IsZero() && !days[day] && len(days) < KeptDays
		if lastOfDay {
			days[day] = true
		}
		if i >= KeptNewest && !lastOfDay {
			obsolete = append(obsolete, one.Name)
		}
	}
	return obsolete
}
