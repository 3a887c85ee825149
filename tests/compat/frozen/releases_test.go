package frozen

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	module      = "github.com/chronik-go/chronik/"
	workingTree = "../../.."
)

// furtherPackages have types that the supported packages expose, or test those packages from outside.
var furtherPackages = []string{
	"actors/local/pull", "actors/kafkaclient", "tests/inprocess/embedding", "tests/inprocess/globals",
}

// movedPackages has the present paths of the suites of releases, and of the internal packages that they import.
var movedPackages = map[string]string{
	"actors/admin":                    "actors/ops/admin",
	"actors/cleaner":                  "actors/partition/cleaner",
	"actors/conn":                     "actors/frontend/conn",
	"actors/listener":                 "actors/frontend/listener",
	"actors/transactions/transaction": "actors/coordinator/transactions/transaction",
	"actors/tunnel":                   "actors/frontend/tunnel",
	"tests/certs/authority":           "tests/harness/authority",
	"tests/embedding":                 "tests/inprocess/embedding",
}

// packages returns the supported packages, as the manual lists them, and furtherPackages.
func packages(t *testing.T) (dirs []string) {
	_, table, _ := strings.Cut(readFile(t, workingTree+"/docs/use/embedding.md"), "\n| package | for |\n")
	table, _, _ = strings.Cut(table, "\n\n")
	for _, row := range regexp.MustCompile("(?m)^\\| `([^`]+)`").FindAllStringSubmatch(table, -1) {
		dirs = append(dirs, row[1])
	}
	if len(dirs) == 0 {
		t.Fatal("docs/use/embedding.md has no table of supported packages")
	}
	return append(dirs, furtherPackages...)
}

type release struct{ number, commit string }

// readReleases returns the newest first.
func readReleases(t *testing.T) (all []release) {
	rows := regexp.MustCompile(`(?m)^(\d\S+) +([0-9a-f]{40})$`)
	for _, row := range slices.Backward(rows.FindAllStringSubmatch(readFile(t, "../released/releases.txt"), -1)) {
		all = append(all, release{row[1], row[2]})
	}
	if len(all) == 0 {
		t.Fatal("releases.txt has no release")
	}
	return all
}

// covers reports whether the release promises anything about a package. A pre-release does only for chroniktest.
func (r release) covers(dir string) bool {
	return dir == "chroniktest" || !strings.Contains(r.number, "-")
}

// suite extracts the tests that the release had for the package that is in dir today.
func (r release) suite(t *testing.T, dir string) *suite {
	paths, root := []string{dir}, t.TempDir()
	for former, present := range movedPackages {
		if present == dir {
			paths = append(paths, former)
		}
	}
	for _, path := range paths {
		if len(output(t, nil, "git", "ls-tree", r.commit, path)) > 0 {
			output(t, output(t, nil, "git", "archive", r.commit, path), "tar", "-xf", "-", "-C", root)
			return readSuite(t, filepath.Join(root, path))
		}
	}
	return readSuite(t, root) // The package is newer than the release.
}

func output(t *testing.T, input []byte, program string, args ...string) []byte {
	t.Helper()
	var messages bytes.Buffer
	command := exec.CommandContext(t.Context(), program, args...)
	command.Dir, command.Stdin, command.Stderr = workingTree, bytes.NewReader(input), &messages
	printed, err := command.Output()
	if err != nil {
		t.Fatalf("%v: %v; this suite needs the whole git history\n%s", command.Args, err, &messages)
	}
	return printed
}
