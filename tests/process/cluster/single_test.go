package cluster

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
	"github.com/chronik-go/chronik/tests/harness/wire"
)

// TestClusterOfOne takes one node, whose list of peers names itself alone, through what is done to the nodes
// of larger clusters: so what fails here fails there for no other reason.
func TestClusterOfOne(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Nodes: 1})
	c.StartAll()
	node := c.Node(1)
	c.Create(topic, loadPartitions, 1)
	c.AwaitInSync(lab.Patience, topic)
	o := options(c, loadPartitions, loadRate, loadBytes)
	o.AnswerTime = answerTime
	l, second := startLoad(t, o), startLibrdkafka(t, c)
	awaitAcked(c, l, warmUp)
	second.finish() // kcat ends when all nodes it knows are down

	node.Freeze()
	acknowledgesNothing(t, l, "frozen")
	node.Thaw()
	awaitServed(c, l, l.Partitions(), l.Now())
	for _, end := range []func(){node.Kill, node.Stop} {
		end()
		node.Start()
		awaitServed(c, l, l.Partitions(), l.Now())
	}
	c.Until(lab.Patience, "ready", node.Ready)
	status, err := node.Status(t.Context())
	if err != nil || status.NodeID != 1 || !status.Ready || status.Leaders < loadPartitions {
		t.Errorf("status: %+v, %v", status, err)
	}
	if elections := c.Elections(lab.MetadataGroup); len(elections) != 3 {
		t.Errorf("%d starts and %d elections", 3, len(elections))
	}
	finish(t, c, l)
	t.Logf("at rest after %d records: %d MiB", l.Acked(), node.RSS()>>20)
}

// acknowledgesNothing lets the load run for a second and fails the test if a record of that second is
// acknowledged.
func acknowledgesNothing(t *testing.T, l *load.Load, state string) {
	t.Helper()
	from := l.Now()
	lab.Pass(t.Context(), time.Second)
	if acked := l.Summarize(load.Window{From: from, To: l.Now()}).Records; acked > 0 {
		t.Errorf("a node that is %s acknowledged %d records", state, acked)
	}
}

// TestALossIsNoticed checks that the load's verification detects a lost disk.
func TestALossIsNoticed(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Nodes: 1})
	c.StartAll()
	c.Create(topic, loadPartitions, 1)
	l := startLoad(t, options(c, loadPartitions, loadRate, loadBytes))
	awaitServed(c, l, l.Partitions(), l.Now())
	ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
	defer cancel()
	if err := errors.Join(l.Stop(ctx), load.Verify(ctx, c.Seeds()[0], l)); err != nil {
		t.Fatal(err)
	}
	node := c.Node(1)
	node.Kill()
	node.Wipe()
	node.Start()
	c.Create(topic, loadPartitions, 1)
	if err := load.Verify(ctx, c.Seeds()[0], l); err == nil {
		t.Error("all records are lost and the verification passes")
	}
}

// TestClusterOfOneBehindAWire does the same for the network that can be broken.
func TestClusterOfOneBehindAWire(t *testing.T) {
	parallel(t)
	network := broken(t)
	c := newCluster(t, lab.Options{Nodes: 1, Network: network})
	c.StartAll()
	c.Create(topic, loadPartitions, 1)
	o := options(c, loadPartitions, loadRate, loadBytes)
	o.AnswerTime = answerTime
	l := startLoad(t, o)
	awaitServed(c, l, l.Partitions(), l.Now())
	network.SetBoth(0, 1, wire.Fault{Cut: true})
	acknowledgesNothing(t, l, "cut off")
	network.Heal()
	awaitServed(c, l, l.Partitions(), l.Now())
	finish(t, c, l)
}
