package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
)

// What a node says that must not start on the data directory that it has.
const notStarted = "^chronik could not start$"

// withPeers runs a function while a node's file names no nodes but these.
func withPeers(t *testing.T, n *lab.Node, nodes []int32, do func()) {
	t.Helper()
	file := filepath.Join(filepath.Dir(n.Data), fmt.Sprintf("node%d.toml", n.ID))
	whole, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	const entry = "\n[[peers]]\n"
	entries := strings.Split(string(whole), entry)
	some := entries[0]
	for _, id := range nodes {
		some += entry + entries[id]
	}
	if err := os.WriteFile(file, []byte(some), 0o600); err != nil {
		t.Fatal(err)
	}
	do()
	if err := os.WriteFile(file, whole, 0o600); err != nil {
		t.Fatal(err)
	}
}

// TestOneNodeBecomesThreeAndOneAgain gives a node with data two peers, which start first, and takes them out again.
// Clients write all the while.
func TestOneNodeBecomesThreeAndOneAgain(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Warnings: []string{linkLost, controllerLost, removed, refused}})
	first := c.Node(1)
	withPeers(t, first, []int32{1}, first.Start)
	c.Create(topic, loadPartitions, 1)
	o := options(c, loadPartitions, loadRate, loadBytes)
	o.Seeds = []string{first.Kafka, first.Kafka, first.Kafka}
	l := startLoad(t, o)
	awaitServed(c, l, l.Partitions(), l.Now())
	from := l.Now()
	first.Stop()
	c.Node(2).Launch()
	c.Node(3).Launch()
	first.Start()
	awaitBrokers(c, 3)
	c.AwaitInSync(lab.Patience, topic)
	restarted := load.Window{From: from, To: l.Now()}
	if out := command(t, first, "cluster", "rebalance"); !strings.Contains(out, "fewer replicas than replication_factor") {
		t.Errorf("partitions with one copy are balanced, and nobody says more:\n%s", out)
	}

	from = l.Now()
	command(t, c.Node(2), "cluster", "raise-copies")
	for p, one := range c.AwaitInSync(lab.Patience, topic)[topic] {
		if len(one.Replicas) != 3 {
			t.Errorf("partition %d has the replicas %d, want three", p, one.Replicas)
		}
	}
	for _, gone := range []*lab.Node{c.Node(3), c.Node(2)} {
		command(t, first, "cluster", "remove-node", fmt.Sprint(gone.ID), "--fewer-copies")
		gone.Kill() // it is not needed any more
	}
	awaitServed(c, l, l.Partitions(), l.Now())
	changed := load.Window{From: from, To: l.Now()}
	lost := finish(t, c, l)
	wait := l.Gap(l.Partitions(), changed)
	t.Logf("restarted with peers: longest wait %s", show(l.Gap(l.Partitions(), restarted)))
	row(t, "1 -> 3 -> 1 nodes under load: records lost", "0", lost == nil, "%s", outcome(lost, l))
	timeRow(t, "1 -> 3 -> 1 nodes under load: longest wait while copies are raised and nodes removed", 2*time.Second, wait)
}

// TestDiskReplaced gives a node a new disk under load. Then the old one is back: the node must not go on with it, and
// nothing is lost by that either.
func TestDiskReplaced(t *testing.T) {
	parallel(t)
	random := seeded(t)
	c := running(t, lab.Options{Warnings: []string{linkLost, controllerLost, notStarted}}, loadPartitions)
	l := startLoad(t, options(c, loadPartitions, loadRate, loadBytes))
	awaitServed(c, l, l.Partitions(), l.Now())
	n := c.Node(random.Int32N(3) + 1)
	from := l.Now()
	n.Kill()
	rename(t, n.Data, n.Data+".old")
	n.Start()
	c.AwaitInSync(lab.Patience, topic)
	awaitServed(c, l, l.Partitions(), l.Now())
	replaced := load.Window{From: from, To: l.Now()}

	n.Kill()
	rename(t, n.Data, n.Data+".new")
	rename(t, n.Data+".old", n.Data)
	n.Launch()
	n.AwaitEnd()
	if !hasLogged(n, "went on with another data directory") {
		t.Error("the node does not say what to do with its former disk")
	}
	rename(t, n.Data, n.Data+".old")
	rename(t, n.Data+".new", n.Data)
	n.Start()
	awaitServed(c, l, l.Partitions(), l.Now())
	lost := finish(t, c, l)
	wait := l.Gap(l.Partitions(), replaced)
	row(t, "a disk replaced under load: records lost", "0", lost == nil, "%s", outcome(lost, l))
	speedRow(t, "a disk replaced under load: longest wait; all replicas in sync again", "≤ 1s", wait <= time.Second,
		"%s; %s", show(wait), show(replaced.To-replaced.From))
}

// TestDiskReplacedUnderAnOldFile gives a node a new disk and a configuration file that does not list the
// controller. The node does not know the controller until it has the metadata image, which only the
// controller can send.
func TestDiskReplacedUnderAnOldFile(t *testing.T) {
	parallel(t)
	c := running(t, lab.Options{Warnings: []string{linkLost, controllerLost, refused}}, 1)
	controller := c.AwaitQuorum().Leader
	n, other := c.Node(controller%3+1), c.Node((controller+1)%3+1)
	n.Kill()
	n.Wipe()
	withPeers(t, n, []int32{n.ID, other.ID}, n.Start)
	c.AwaitInSync(lab.Patience, topic)
}

func rename(t *testing.T, from, to string) {
	t.Helper()
	if err := os.Rename(from, to); err != nil {
		t.Fatal(err)
	}
}

// hasLogged reports whether a node has logged a text.
func hasLogged(n *lab.Node, text string) bool {
	for _, entry := range n.Entries() {
		if strings.Contains(entry.Line, text) {
			return true
		}
	}
	return false
}

// awaitLogged returns when a node has logged a text.
func awaitLogged(c *lab.Cluster, n *lab.Node, text string) {
	c.Until(lab.Patience, fmt.Sprintf("node %d logs %q", n.ID, text), func(context.Context) error {
		if !hasLogged(n, text) {
			return errors.New("there is no such line")
		}
		return nil
	})
}

// TestDisksThatAreNotMounted starts two of three nodes on empty folders while the third one is down, as after a power
// loss. They wait, and say for whom; with their disks everything is there again.
func TestDisksThatAreNotMounted(t *testing.T) {
	parallel(t)
	c := running(t, lab.Options{Warnings: []string{linkLost, controllerLost}}, loadPartitions)
	l := startLoad(t, options(c, loadPartitions, loadRate, loadBytes))
	awaitServed(c, l, l.Partitions(), l.Now())
	for _, n := range c.Members() {
		n.Kill()
	}
	unmounted := c.Members()[1:]
	for _, n := range unmounted {
		rename(t, n.Data, n.Data+".disk")
		n.Launch()
	}
	for _, n := range unmounted {
		c.Until(lab.Patience, "the node says for whom it waits", func(ctx context.Context) error {
			status, err := n.Status(ctx)
			if err == nil && (status.ClusterID != "" || !strings.Contains(status.NotReady, "node 1 has not answered")) {
				err = fmt.Errorf("cluster %q, not ready: %q", status.ClusterID, status.NotReady)
			}
			return err
		})
	}
	for _, n := range unmounted {
		n.Kill()
		rename(t, n.Data, n.Data+".folder")
		rename(t, n.Data+".disk", n.Data)
	}
	c.StartAll()
	awaitServed(c, l, l.Partitions(), l.Now())
	lost := finish(t, c, l)
	row(t, "two of three disks not mounted for one start: clusters founded; records lost", "0; 0", lost == nil, "0; %s",
		outcome(lost, l))
}
