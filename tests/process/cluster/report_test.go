package cluster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/lab"
)

// TestInSyncIsMeasured looks at what clients are told of a follower that dies, freezes and comes back.
func TestInSyncIsMeasured(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Env: linksTimeOut, Warnings: []string{linkLost, controllerLost}})
	c.StartAll()
	follower := followerOf(c, loadPartitions)
	c.AwaitInSync(lab.Patience, topic)

	frozen := time.Now()
	follower.Freeze()
	awaitOut(c, follower)
	silent := time.Since(frozen)
	follower.Thaw()
	c.AwaitInSync(lab.Patience, topic)

	killed := time.Now()
	follower.Kill()
	awaitOut(c, follower)
	closed := time.Since(killed)
	follower.Start()
	c.AwaitInSync(lab.Patience, topic)
	// A silent link is given up after half a second; the rest is for telling everybody and for asking.
	timeRow(t, "follower frozen: told to be out of sync and offline by all others", time.Second, silent)
	timeRow(t, "follower killed: the same", 300*time.Millisecond, closed)
}

// awaitOut returns when all running nodes tell clients that a node's replicas are neither in sync nor online.
func awaitOut(c *lab.Cluster, out *lab.Node) {
	c.Until(lab.Patience, "the follower is out of sync", func(ctx context.Context) error {
		for _, n := range c.Running() {
			view, err := n.View(ctx, topic)
			if err != nil {
				return err
			}
			for p, partition := range view[topic] {
				if slices.Contains(partition.InSync, out.ID) || !slices.Equal(partition.Offline, []int32{out.ID}) {
					return fmt.Errorf("node %d says of partition %d: in sync %d, offline %d", n.ID, p, partition.InSync, partition.Offline)
				}
			}
		}
		return nil
	})
}

// TestNodeOfAnotherClusterIsRefused gives a node the disk of a node that belongs to another cluster.
func TestNodeOfAnotherClusterIsRefused(t *testing.T) {
	parallel(t)
	other := newCluster(t, lab.Options{})
	other.StartAll()
	other.End()
	c := newCluster(t, lab.Options{Warnings: []string{linkLost, controllerLost, refused}})
	c.StartAll()
	c.Create(topic, loadPartitions, 3)
	c.AwaitInSync(lab.Patience, topic)
	foreignNode := c.Node(2)
	foreignNode.Kill()
	foreignNode.Wipe()
	if err := os.Rename(other.Node(2).Data, foreignNode.Data); err != nil {
		t.Fatal(err)
	}
	foreignNode.Launch()
	c.Until(lab.Patience, "both sides say why they do not talk", func(context.Context) error {
		for _, n := range c.Members() {
			if !slices.ContainsFunc(n.Entries(), func(e lab.Entry) bool {
				return e.Level == "error" && strings.Contains(e.Line, "cluster")
			}) {
				return fmt.Errorf("node %d says nothing", n.ID)
			}
		}
		return nil
	})
	if _, err := os.Stat(filepath.Join(foreignNode.Data)); err != nil {
		t.Errorf("the data of the other cluster: %v", err)
	}
	c.Until(lab.Patience, "the stranger is in no ISR", func(ctx context.Context) error {
		for _, n := range []*lab.Node{c.Node(1), c.Node(3)} {
			view, err := n.View(ctx, topic)
			if err != nil {
				return err
			}
			for p, partition := range view[topic] {
				if slices.Contains(partition.InSync, foreignNode.ID) {
					return fmt.Errorf("node %d says of partition %d: %+v", n.ID, p, partition)
				}
			}
		}
		return nil
	})
	foreignNode.Kill()
}
