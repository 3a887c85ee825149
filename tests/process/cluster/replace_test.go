package cluster

import (
	"context"
	"fmt"
	"os"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/lab"
)

// Disks that are replaced before the others have what was on them.

// awaitVoters returns when so many nodes vote in the metadata log and no node waits for its vote.
func awaitVoters(c *lab.Cluster, count int) {
	c.Until(lab.Patience, "all vote in the metadata log", func(ctx context.Context) error {
		for _, n := range c.Running() {
			status, err := n.Status(ctx)
			if err != nil {
				return err
			}
			for _, other := range status.Nodes {
				if other.Voteless {
					return fmt.Errorf("node %d says that node %d has no vote", n.ID, other.ID)
				}
			}
		}
		quorum, err := c.Node(1).Quorum(ctx)
		if err == nil && len(quorum.Voters) != count {
			err = fmt.Errorf("got the quorum %+v", quorum)
		}
		return err
	})
}

// TestLastWholeCopyIsNotReplaced gives two nodes new disks, the second one before the first has copied what it needs.
// Then the third node has the last whole copy. It must not be taken in without it, and goes on with it.
func TestLastWholeCopyIsNotReplaced(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Warnings: []string{heldUp, linkLost, controllerLost, refounded, notStarted}})
	c.StartAll()
	c.CreateAssigned("three", [][]int32{{1, 2, 3}})
	c.AwaitInSync(lab.Patience, "three")
	keep(t, c, "three", 0, 12, large)
	release := holdCopies(c, "three")
	for _, id := range []int32{2, 3} {
		c.Node(id).Kill()
		c.Node(id).Wipe()
		c.Node(id).Start()
		awaitVoters(c, 3) // of the metadata
	}
	last := c.Node(1)
	last.Kill()
	rename(t, last.Data, last.Data+".disk")
	last.Launch()
	last.AwaitEnd()
	last.Wipe()
	rename(t, last.Data+".disk", last.Data)
	last.Start()
	release()
	c.AwaitInSync(lab.Patience, "three")
	kept(t, c, "three", 12)
}

// TestTwoOfThreeDisksAreLost: each of the two nodes is put off until the other one is back, since nobody knows whether
// the third one has everything. They are taken out, as their logs say, one after the other, and join again.
func TestTwoOfThreeDisksAreLost(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Nodes: 5, Warnings: []string{
		heldUp, linkLost, controllerLost, refounded, removed, refused, notStarted,
		"broker could not register with the cluster; retrying",
	}})
	c.StartAll()
	c.CreateAssigned("three", [][]int32{{2, 3, 4}})
	c.AwaitInSync(lab.Patience, "three")
	keep(t, c, "three", 0, 10, "")
	lost := []*lab.Node{c.Node(3), c.Node(4)}
	for _, n := range lost {
		n.Kill()
		n.Wipe()
	}
	for _, n := range lost {
		n.Launch()
	}
	for _, n := range lost {
		awaitLogged(c, n, "stop these brokers, run chronik-server cluster remove-node ID --force for each")
		n.Kill()
	}
	if _, err := c.Node(1).Command("cluster", "remove-node", "3", "--force", "--yes", "--within", "3s"); err == nil {
		t.Error("the records were given up while node 4 might still have them")
	}
	for _, id := range []string{"4", "3"} {
		command(t, c.Node(1), "cluster", "remove-node", id, "--force", "--yes", "--within", "3s")
	}
	for _, n := range lost {
		n.Wipe()
		n.Start()
	}
	c.AwaitInSync(lab.Patience, "three")
	kept(t, c, "three", 10)
}

// TestOlderCopyOfOneNodeIsRefused restores one of three nodes from a copy of its directory. The node has promised
// things since then that it would not know of, so it does not start, and says what to do.
func TestOlderCopyOfOneNodeIsRefused(t *testing.T) {
	parallel(t)
	c := running(t, lab.Options{Warnings: []string{linkLost, controllerLost, notStarted, removed, refused}}, 1)
	keep(t, c, topic, 0, 5, "")
	n := c.Node(3)
	n.Stop()
	if err := os.CopyFS(n.Data+".monday", os.DirFS(n.Data)); err != nil {
		t.Fatal(err)
	}
	n.Start()
	keep(t, c, topic, 5, 10, "")
	c.AwaitInSync(lab.Patience, topic)
	n.Stop()
	n.Wipe()
	rename(t, n.Data+".monday", n.Data)
	n.Launch()
	n.AwaitEnd()
	if ended := n.Ended(); ended != "exit status 1" || !hasLogged(n, "is an older copy: node ") {
		t.Errorf("the node ended with %q, or did not say why", ended)
	}
	n.Wipe()
	n.Start()
	c.AwaitInSync(lab.Patience, topic)
	kept(t, c, topic, 10)
}
