package cluster

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// What a node warns of that is started while partitions on it have lost their majority.
const leaderless = `^serving clients before all partitions have a leader$`

// TestTheLastOfTwoNodesGoesOnAlone loses one of two nodes for good. The other one has all records, and no majority for
// anything until somebody says so. Later it gets a new companion.
func TestTheLastOfTwoNodesGoesOnAlone(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Nodes: 2, Warnings: []string{heldUp, linkLost, controllerLost, refounded, removed, leaderless}})
	c.StartAll()
	left, lost := c.Node(1), c.Node(2)
	c.CreateWith(func(ctx context.Context, client *kgo.Client) error {
		return topics.CreateAssigned(ctx, client, "pair", [][]int32{{2, 1}}, nil)
	})
	c.AwaitInSync(lab.Patience, "pair")
	keep(t, c, "pair", 0, 20, "")
	lost.Kill()
	lost.Wipe()
	refuses := func(why string, arguments ...string) {
		t.Helper()
		if out, err := left.Command(append([]string{"recover", "--yes"}, arguments...)...); err == nil || !strings.Contains(out, why) {
			t.Errorf("got %s, %v, want %q", out, err, why)
		}
	}
	refuses("is in use by", "--without", "2")
	left.Kill()
	refuses("other nodes vote on the metadata too (2)", "--without", "3")
	command(t, left, "recover", "--yes", "--without", "2")
	refuses("is the only voter already", "--without", "2")
	if recopy(t, left.Data) { // now it would wait for node 2
		command(t, left, "recover", "--yes", "--without", "2")
	}
	left.Start()
	command(t, left, "cluster", "remove-node", "2", "--force", "--yes", "--within", "1s")
	keep(t, c, "pair", 20, 21, "")
	lost.Start()
	awaitBrokers(c, 2)
	command(t, left, "cluster", "raise-copies")
	c.AwaitInSync(lab.Patience, "pair")
	left.Kill()
	left.Start()
	kept(t, c, "pair", 21)
}

// recopy has a data directory look like a copy. It returns false if the file system cannot tell one.
func recopy(t *testing.T, dir string) bool {
	t.Helper()
	name := filepath.Join(dir, "meta.properties")
	fresh := name + ".new" // An existing file would keep its creation time, which may equal that of the original.
	card, err := os.ReadFile(name)
	if err == nil {
		err = os.WriteFile(fresh, card, 0o600)
	}
	if err == nil {
		err = os.Rename(fresh, name)
	}
	if err != nil {
		t.Fatal(err)
	}
	return strings.Contains(string(card), "birth=")
}

// TestTheLastOfThreeNodesRemovesTheOthers does what `recover` says to do.
func TestTheLastOfThreeNodesRemovesTheOthers(t *testing.T) {
	parallel(t)
	warnings := []string{heldUp, linkLost, controllerLost, refounded, removed, leaderless}
	c := newCluster(t, lab.Options{Nodes: 3, Warnings: warnings})
	c.StartAll()
	left := c.Node(1)
	c.CreateWith(func(ctx context.Context, client *kgo.Client) error {
		return topics.CreateAssigned(ctx, client, "gone", [][]int32{{2}}, nil)
	})
	keep(t, c, "gone", 0, 1, "")
	command(t, left, "cluster", "status", "--wait", lab.Patience.String())
	c.Node(3).Kill()
	c.Node(2).Kill()
	left.Kill()
	command(t, left, "recover", "--yes", "--without", "2,3")
	left.Start()
	for _, id := range []string{"2", "3"} {
		command(t, left, "cluster", "remove-node", id, "--force", "--yes", "--within", "10s")
	}
	if out, err := left.Command("cluster", "acknowledge"); err != nil || !strings.Contains(out, "only metadata voter") {
		t.Errorf("got %q and %v, want the report of the recovery", out, err)
	}
	command(t, left, "cluster", "status", "--wait", lab.Patience.String())
	// The lost voters may have recovered the partition before, and given out the offsets after one skip.
	client := c.Client(left, kgo.UnknownTopicRetries(-1))
	defer client.Close()
	record, err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "gone"}).First()
	if err != nil || record.Offset < 2*partition.SkippedOffsets {
		t.Errorf("got the offset %d and %v", record.Offset, err)
	}
}
