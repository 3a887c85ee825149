package upgrade

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
)

// tooOld is the part of a refusal that names its cause and the remedy.
const tooOld = "is more than one release older than node 1"

// TestFullStop upgrades clusters that are too old for a rolling upgrade, while clients write. The operator
// tries one node first, which refuses its peers and leaves them serving.
func TestFullStop(t *testing.T) {
	t.Parallel()
	all := releases(t)
	for _, release := range []string{withoutPolicy, all[len(all)-2]} {
		t.Run("from "+release, func(t *testing.T) { stopAndUpgrade(t, release) })
	}
}

func stopAndUpgrade(t *testing.T, release string) {
	t.Parallel()
	c := startReleased(t, release)
	c.Expect("^node does not accept the link$", "^refused a connection from another node$")
	loads := startLoads(t, c)
	c.Until(node.Deadline, "witnesses for two replicas", func(context.Context) error { return witnesses(c) })
	first := c.Node(1)
	first.Stop()
	first.Binary = current
	first.Launch()
	for _, n := range c.Members() {
		c.Until(node.Deadline, fmt.Sprint("the refusal in the log of node ", n.ID), func(context.Context) error {
			if lines := n.Logged("^node does not accept the link$", time.Time{}); !strings.Contains(fmt.Sprint(lines), tooOld) {
				return fmt.Errorf("got %q", lines)
			}
			return nil
		})
	}
	await(c, loads)
	if lines := first.Logged("^link is up$", time.Time{}); len(lines) != 2 {
		t.Errorf("got the links %q, want only the two from before the upgrade", lines)
	}

	c.Node(2).Stop()
	c.Node(3).Kill()
	for _, n := range c.Members()[1:] {
		n.Binary = current
		n.Launch()
	}
	for _, n := range c.Members() {
		n.AwaitReady()
	}
	c.AwaitInSync(node.Deadline, loadedTopics...)
	await(c, loads)
	verifyLoads(t, c, loads)
	c.Until(node.Deadline, "the builds of the peers", func(context.Context) error {
		output, _ := first.Command("cluster", "status", "--json")
		var status admin.Status
		if err := json.Unmarshal([]byte(output), &status); err != nil || len(status.Links) != 2 || status.Links[0].Build == "" {
			return fmt.Errorf("got %s", output)
		}
		return nil
	})
}

// TestAFormatIsRaisedWhenItIsNeeded takes the real program of a release that lacks the feature, which has to
// refuse the data afterwards.
func TestAFormatIsRaisedWhenItIsNeeded(t *testing.T) {
	t.Parallel()
	const line = "a-line-that-is-kept"
	c := lab.New(t, lab.Options{Binary: serverOf(t, withoutPolicy), Nodes: 1, Warnings: expectedWarnings, Env: []string{
		"CHRONIK_STORAGE_RESERVE_BYTES=0", "CHRONIK_STORAGE_WAL_FILE_BYTES=4MiB", "CHRONIK_LIMITS_HOLD_TIME=unlimited",
	}})
	n, file := c.Node(1), filepath.Join(t.TempDir(), "line")
	must(t, os.WriteFile(file, []byte(line+"\n"), 0o600))
	n.Start()
	outputOf(t, n, "topic create orders")
	outputOf(t, n, "write orders "+file)
	n.Stop()
	n.Binary = current
	for _, one := range []struct {
		command string
		format  int
	}{{"topic create others", 8}, {"topic set orders deletion.protection=true", 10}} {
		n.Start()
		outputOf(t, n, one.command)
		n.Stop()
		var sorted struct {
			Format int `json:"metadata_format"`
		}
		must(t, json.Unmarshal([]byte(outputOf(t, n, "storage sort --json")), &sorted))
		if sorted.Format != one.format {
			t.Errorf("after %s: got the format %d, want %d", one.command, sorted.Format, one.format)
		}
	}

	c.Expect(".")
	n.Binary = serverOf(t, withoutPolicy)
	n.Launch()
	n.AwaitEnd()
	if log := fmt.Sprint(n.Logged(".", time.Time{})); !strings.Contains(log, "upgrade") {
		t.Errorf("got no refusal in %s", log)
	}
	n.Binary = current
	n.Start()
	if output := outputOf(t, n, "read orders"); !strings.Contains(output, line) {
		t.Errorf("got %q after the refusal, want the record", output)
	}
}

func outputOf(t *testing.T, n *lab.Node, line string) string {
	t.Helper()
	output, err := n.Command(strings.Fields(line)...)
	if err != nil {
		t.Fatalf("%s: %v\n%s", line, err, output)
	}
	return output
}
