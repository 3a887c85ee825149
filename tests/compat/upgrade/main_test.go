package upgrade

import (
	"bytes"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// current is the path of the server of the working tree.
var current string

func TestMain(m *testing.M) { os.Exit(node.Main(&current, m.Run)) }

// releases returns the numbers in the table of releases, oldest first and without pre-releases.
func releases(t *testing.T) (numbers []string) {
	table, err := os.ReadFile("../released/releases.txt")
	must(t, err)
	for _, row := range regexp.MustCompile(`(?m)^([\d.]+) `).FindAllSubmatch(table, -1) {
		numbers = append(numbers, string(row[1]))
	}
	return numbers
}

func latestRelease(t *testing.T) string {
	all := releases(t)
	return all[len(all)-1]
}

// building keeps parallel tests from building the same server.
var building sync.Mutex

// serverOf returns the path of the server of a release, which build.sh builds when it is first needed.
func serverOf(t testing.TB, release string) string {
	t.Helper()
	building.Lock()
	defer building.Unlock()
	var messages bytes.Buffer
	command := exec.Command("bash", "build.sh", release)
	command.Stderr = &messages
	path, err := command.Output()
	if err != nil {
		t.Fatalf("build the server of %s: %v\n%s", release, err, &messages)
	}
	return strings.TrimSpace(string(path))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
