package upgrade

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
)

const closingNote = "can no longer go back to 0.3.0, only to 0.4.0"

// TestTheOldestReleaseOpensTheNode also checks that the note, the status and storage sort --for agree.
func TestTheOldestReleaseOpensTheNode(t *testing.T) {
	t.Parallel()
	const user, role = "user set ann --new-password-file FILE", "role add staff ann"
	for name, one := range map[string]struct {
		shards         int
		commands       []string
		oldest, reason string
	}{
		"roles":        {1, []string{user, role}, "0.3.0", "format 8"},
		"deleted user": {1, []string{user, role, "user delete ann --yes"}, "0.4.0", "roles"},
		"removed role": {1, []string{user, role, "user delete ann --yes", "role remove staff ann --yes"}, "0.4.0", "roles"},
		"protection":   {1, []string{"topic set orders deletion.protection=true"}, "0.4.0", "format 10"},
		"setting":      {1, []string{"config set access.disconnect_revoked true --yes"}, "0.4.0", "format 10"},
		"shards":       {2, nil, "0.4.0", "further disk or shard"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCurrent(t, 1)
			n, file := c.Node(1), filepath.Join(t.TempDir(), "line")
			n.Env = []string{fmt.Sprint("CHRONIK_STORAGE_SHARDS=", one.shards)}
			must(t, os.WriteFile(file, []byte("a-line-that-is-kept\n"), 0o600))
			c.StartAll()
			output, closes := "", one.oldest != "0.3.0"
			for _, line := range append([]string{"topic create orders -p 4", "write orders FILE"}, one.commands...) {
				output += outputOf(t, n, strings.ReplaceAll(line, "FILE", file))
			}
			if notes := strings.Count(output, closingNote); notes > 1 || (notes == 1) != closes {
				t.Errorf("got %d notes in:\n%s", notes, output)
			}
			awaitParts(c, n, "cluster status", "can go back to "+one.oldest+" and no further", one.reason)
			if n.Stop(); name == "removed role" { // The snapshot of the stop has replaced the deletion in the log.
				one.oldest, one.reason, closes = "0.3.0", "format 8", false
			}

			before, tooOld := contentsOf(t, n.Data), map[bool]string{false: "0.2", true: "0.3"}[closes]
			for version, want := range map[string]string{tooOld: one.reason, "0.3.7": "is not a release"} {
				if output, err := n.Command("storage", "sort", "--for", version); err == nil || !strings.Contains(output, want) {
					t.Errorf("sort for %s: got %v: %s", version, err, output)
				}
			}
			if !maps.Equal(contentsOf(t, n.Data), before) {
				t.Error("a refusal has changed the directory")
			}
			outputOf(t, n, "storage sort --for v"+one.oldest)
			n.Binary, n.Env = serverOf(t, one.oldest), nil
			n.Start()
			awaitParts(c, n, "read orders", "a-line-that-is-kept")
		})
	}
}

func TestTheOldestReleaseCoversTheOtherNodes(t *testing.T) {
	t.Parallel()
	c := newCurrent(t, 3)
	c.StartAll()
	asked, other := c.Node(1), c.Node(3)
	awaitParts(c, asked, "cluster status --json", `"oldest_release"`, `"0.3.0"`)
	other.Stop()
	awaitParts(c, asked, "cluster status", "can go back to 0.4.0, and it is unknown", "node 3 has not reported")
	other.Env = []string{"CHRONIK_STORAGE_SHARDS=2"}
	other.Start()
	create(t, c, c.Client(asked), "orders", 4, 3)
	awaitParts(c, asked, "cluster status", "can go back to 0.4.0 and no further: node 3 has had a replica")
}

func newCurrent(t *testing.T, nodes int) *lab.Cluster {
	c := lab.New(t, lab.Options{Binary: current, Nodes: nodes, Warnings: expectedWarnings, Env: []string{
		"CHRONIK_STORAGE_RESERVE_BYTES=0", "CHRONIK_STORAGE_WAL_FILE_BYTES=4MiB", "CHRONIK_LIMITS_HOLD_TIME=unlimited",
		"CHRONIK_ACCESS_ACLS=true", "CHRONIK_ACCESS_SUPER_USERS=User:ANONYMOUS",
	}})
	c.Expect(`^logins are on, but`)
	for _, n := range c.Members() {
		n.Env = []string{"CHRONIK_STORAGE_SHARDS=1"}
	}
	return c
}

func outputOf(t *testing.T, n *lab.Node, line string) string {
	t.Helper()
	output, err := n.Command(strings.Fields(line)...)
	if err != nil {
		t.Fatalf("%s: %v\n%s", line, err, output)
	}
	return output
}

// awaitParts repeats a command until it prints all parts, whatever its exit status.
func awaitParts(c *lab.Cluster, n *lab.Node, line string, parts ...string) {
	c.Until(node.Deadline, line, func(context.Context) error {
		output, err := n.Command(strings.Fields(line)...)
		for _, part := range parts {
			if !strings.Contains(output, part) {
				return fmt.Errorf("got %v and no %q in:\n%s", err, part, output)
			}
		}
		return nil
	})
}
