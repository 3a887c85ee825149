package frozen

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

const (
	correctedFile = "corrected.txt"
	leftOutFile   = "left_out.txt"
)

// A list has names of tests by "RELEASE PACKAGE".
type list map[string][]string

// readList reads lines of the form "RELEASE PACKAGE TEST[,TEST...]". In correctedFile a reason follows.
func readList(t *testing.T, file string) list {
	l, releases, dirs := list{}, readReleases(t), packages(t)
	for line := range strings.Lines(readFile(t, file)) {
		fields := strings.Fields(line)
		switch {
		case len(fields) == 0 || fields[0] == "#":
		case len(fields) < 3 || (len(fields) > 3) != (file == correctedFile):
			t.Fatalf("%s has a malformed line: %s", file, line)
		case !slices.Contains(dirs, fields[1]),
			!slices.ContainsFunc(releases, func(r release) bool { return r.number == fields[0] && r.covers(fields[1]) }):
			t.Fatalf("%s names an unknown release or package: %s", file, line)
		default:
			key := fields[0] + " " + fields[1]
			l[key] = append(l[key], strings.Split(fields[2], ",")...)
		}
	}
	return l
}

func writeLeftOut(t *testing.T, l list) {
	lines := []string{"# Tests of releases that use internals which have changed since. The flag -update writes this file."}
	for _, key := range slices.Sorted(maps.Keys(l)) {
		for _, test := range l[key] {
			lines = append(lines, key+" "+test)
		}
	}
	must(t, os.WriteFile(leftOutFile, []byte(strings.Join(lines, "\n")+"\n"), 0o644))
}
