package downgrade

import (
	"fmt"
	"slices"
	"strings"
)

// Release is the number of a release, such as "0.3.0".
type Release string

// reader describes what a release reads.
type reader struct {
	release Release
	format  int32  // the newest features.Format
	backups string // those of later releases that it cannot restore
}

// releases is in ascending order, and ends with the release that these sources lead to.
var releases = []reader{
	{"0.1.0", 1, "any backup"},
	{"0.2.0", 5, "backups with records, and newer ones with a tiered topic or an open transaction"},
	{"0.3.0", 9, "newer backups with a tiered topic or an open transaction"},
	{"0.4.0", 11, ""},
	{"0.5.0", 12, ""},
	{"0.6.0", 12, ""},
}

// Parse accepts a known release in the forms 0.3.0, v0.3.0 and 0.3.
func Parse(text string) (Release, error) {
	number := Release(strings.TrimPrefix(text, "v"))
	var known []string
	for _, r := range releases {
		if r.release == number || r.release == number+".0" {
			return r.release, nil
		}
		known = append(known, string(r.release))
	}
	return "", fmt.Errorf("%q is not a release that this program knows: %s", text, strings.Join(known, ", "))
}

// Before reports whether r is older than other. An unknown release, which a newer node may name, is newer
// than all known ones.
func (r Release) Before(other Release) bool { return r.rank() < other.rank() }

func (r Release) rank() int {
	if at := slices.IndexFunc(releases, func(known reader) bool { return known.release == r }); at >= 0 {
		return at
	}
	return len(releases)
}

// UnreadableBackups describes the backups that a known release cannot restore, or returns "". They do not
// keep it from starting.
func (r Release) UnreadableBackups() string { return releases[r.rank()].backups }

// RaisesOldest reports whether raising the metadata from one format to another rules out a release.
func RaisesOldest(from, to int32) bool { return firstReader(from).Before(firstReader(to)) }

// firstReader returns the oldest release that reads a metadata format.
func firstReader(format int32) Release {
	for _, r := range releases {
		if r.format >= format {
			return r.release
		}
	}
	return releases[len(releases)-1].release
}

// newestWith returns the newest release that a node may run which has registered with a metadata format.
func newestWith(format int32) Release {
	newest := firstReader(format)
	for _, r := range releases {
		if r.format == format {
			newest = r.release
		}
	}
	return newest
}
