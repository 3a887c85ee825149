package released

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// releasesFile is the only place that maps the numbers of releases to commits.
const releasesFile = "releases.txt"

var (
	releaseRow       = regexp.MustCompile(`(?m)^(\d\S+) +([0-9a-f]{40})$`)
	changelogHeading = regexp.MustCompile(`(?m)^## \[(\S+)\]`)
)

// column returns what one group of an expression matches in a file.
func column(t *testing.T, file string, expression *regexp.Regexp, group int) (values []string) {
	t.Helper()
	for _, match := range expression.FindAllSubmatch(readFile(t, file), -1) {
		values = append(values, string(match[group]))
	}
	if len(values) == 0 {
		t.Fatalf("%s has nothing that matches %s", file, expression)
	}
	return values
}

// The interfaces are recorded for the last release only, and the data for each release.
func TestEachReleaseIsRecordedUnderItsNumber(t *testing.T) {
	if recording() {
		t.Skip("the records are not complete yet")
	}
	want := []string{filepath.Join(recordDir(t), checksumFile)}
	if got := glob(t, "testdata", "*", checksumFile); !slices.Equal(got, want) {
		t.Errorf("got the records %q, want only %q", got, want)
	}
	headings := column(t, filepath.Join(workingTree, "CHANGELOG.md"), changelogHeading, 1)
	for _, number := range column(t, releasesFile, releaseRow, 1) {
		if len(glob(t, "../upgrade/testdata", number+"-*")) == 0 {
			t.Errorf("the upgrade tests have no recording of %s", number)
		}
		if !slices.Contains(headings, number) {
			t.Errorf("the changelog has no heading for %s", number)
		}
	}
}

// The first heading of the changelog, from which the packages take their version, names the next release.
func TestTheNextReleaseHasOneNumber(t *testing.T) {
	if recording() {
		t.Skip("the sources are those of a release")
	}
	next := column(t, filepath.Join(workingTree, "CHANGELOG.md"), changelogHeading, 1)[0]
	if slices.Contains(column(t, releasesFile, releaseRow, 1), next) {
		t.Errorf("%s is released: add a heading for the next release to the changelog", next)
	}
	if got := string(mustExecute(t, *server, nil, "version")); !strings.HasPrefix(got, "chronik-server v"+next) {
		t.Errorf("the server prints %q, want the version %s", got, next)
	}
	chart := filepath.Join(workingTree, "packaging/helm/chronik/Chart.yaml")
	if got := bytes.Count(readFile(t, chart), []byte(next+"-dev")); got != 2 {
		t.Errorf("%s: want %s-dev as version and as appVersion", chart, next)
	}
}

func TestOnlyTheTableNamesTheCommitsOfReleases(t *testing.T) {
	t.Parallel()
	listed, err := exec.CommandContext(t.Context(), "git", "-C", workingTree, "ls-files", "-z").Output()
	if err != nil {
		t.Skipf("this is no git checkout: %v", err)
	}
	numbers, commits := column(t, releasesFile, releaseRow, 1), column(t, releasesFile, releaseRow, 2)
	for file := range strings.SplitSeq(string(listed), "\x00") {
		if filepath.Base(file) == releasesFile {
			continue
		}
		text, _ := os.ReadFile(filepath.Join(workingTree, file)) // git also lists deleted files.
		for i, commit := range commits {
			if short := commit[:7]; strings.Contains(file, short) || bytes.Contains(text, []byte(short)) {
				t.Errorf("%s names the commit %s: write %s", file, short, numbers[i])
			}
		}
	}
}
