package cluster

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// awaitWitnesses returns when each partition has one witness, and none that is about to leave.
func awaitWitnesses(t *testing.T, c *lab.Cluster, want int) {
	t.Helper()
	c.Until(lab.Patience, fmt.Sprintf("%d witnesses", want), func(ctx context.Context) error {
		status, err := c.Running()[0].Status(ctx)
		have := 0
		for _, node := range status.Nodes {
			have += node.Witnesses
		}
		if err == nil && have != want {
			err = fmt.Errorf("there are %d", have)
		}
		return err
	})
	c.AwaitInSync(lab.Patience, topic)
}

// loseEach kills one node after the other; the partitions have to go on without it.
//
// A new witness joins as a learner, and no interface shows when it becomes a voter. If a partition stalls,
// the node is therefore started and killed again, with twice the time. A witness that never votes fails every
// trial.
func loseEach(t *testing.T, c *lab.Cluster, l *load.Load, nodes ...*lab.Node) {
	t.Helper()
	for _, node := range nodes {
		trial := form(5*time.Second, lab.Patience)
		c.Until(lab.Patience, fmt.Sprintf("the partitions go on without node %d", node.ID), func(ctx context.Context) error {
			awaitAcked(c, l, warmUp)
			l.AwaitInFlight()
			node.Kill()
			err := lab.Poll(ctx, trial, served(l, l.Partitions(), l.Now()))
			trial *= 2
			node.Start()
			c.AwaitInSync(lab.Patience, topic)
			return err
		})
	}
}

// TestWitnessesFollowTheirPartitions has a topic with two replicas from before there was a third node, and does to its
// nodes what people do, under load: one is added, all are restarted, a disk is replaced, replicas are moved, one is
// removed. In between any one may be lost.
func TestWitnessesFollowTheirPartitions(t *testing.T) {
	parallel(t)
	random := seeded(t)
	c := newCluster(t, lab.Options{Nodes: 2, Spare: 1, Warnings: []string{linkLost, controllerLost, removed, heldUp}})
	c.StartAll()
	createTwoCopies(c)
	l := startLoad(t, options(c, loadPartitions, loadRate, loadBytes))
	awaitServed(c, l, l.Partitions(), l.Now())

	added := c.Node(3)
	command(t, c.Node(1), "cluster", "add-node", "3", "--kafka", added.Kafka, "--raft", added.Raft)
	added.Start()
	awaitBrokers(c, 3)
	awaitWitnesses(t, c, loadPartitions)
	loseEach(t, c, l, c.Node(1), c.Node(2), added)

	for _, node := range c.Nodes {
		node.Stop()
		awaitServed(c, l, l.Partitions(), l.Now())
		node.Start()
		c.AwaitInSync(lab.Patience, topic)
	}

	replaced := c.Node(random.Int32N(3) + 1)
	replaced.Kill()
	rename(t, replaced.Data, replaced.Data+".old")
	replaced.Start()
	awaitWitnesses(t, c, loadPartitions)
	loseEach(t, c, l, c.Node(replaced.ID%3+1))

	target := make(map[int32][]int32)
	for p := range int32(loadPartitions) {
		target[p] = []int32{p%3 + 1, (p+1)%3 + 1}
	}
	client := c.Client(c.Node(1))
	if err := c.Reassign(client, topic, target); err != nil {
		t.Fatal(err)
	}
	awaitMoved(c, client)
	awaitWitnesses(t, c, loadPartitions)
	loseEach(t, c, l, c.Node(random.Int32N(3)+1))

	command(t, c.Node(1), "cluster", "remove-node", "3", "--fewer-copies")
	added.AwaitEnd()
	awaitServed(c, l, l.Partitions(), l.Now())
	lost := finish(t, c, l)
	row(t, "two copies: node added, disk replaced, replicas moved, node removed, any node lost in between: records lost", "0",
		lost == nil, "%s", outcome(lost, l))
}

// TestNodeIsRemovedWhenNobodyCountsOnItsWitnesses ends a node as soon as its removal is confirmed, and a replica right
// after it.
func TestNodeIsRemovedWhenNobodyCountsOnItsWitnesses(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Spare: 1, Warnings: []string{linkLost, controllerLost, removed, heldUp}})
	c.StartAll()
	var assignment [][]int32
	for range loadPartitions {
		assignment = append(assignment, []int32{1, 2})
	}
	configs := map[string]string{"min.insync.replicas": "1"}
	c.CreateWith(func(ctx context.Context, client *kgo.Client) error {
		return topics.CreateAssigned(ctx, client, topic, assignment, configs)
	})
	added := c.Node(4)
	command(t, c.Node(1), "cluster", "add-node", "4", "--kafka", added.Kafka, "--raft", added.Raft)
	added.Start()
	awaitBrokers(c, 4)
	awaitWitnesses(t, c, loadPartitions)
	l := startLoad(t, options(c, loadPartitions, loadRate, loadBytes))
	awaitServed(c, l, l.Partitions(), l.Now())
	command(t, c.Node(1), "cluster", "remove-node", "3")
	c.Node(3).Kill()
	c.Node(2).Kill()
	awaitServed(c, l, l.Partitions(), l.Now())
	c.Node(2).Start()
	c.AwaitInSync(lab.Patience, topic)
	lost := finish(t, c, l)
	row(t, "node with witnesses removed, and a replica lost at once: records lost", "0", lost == nil, "%s", outcome(lost, l))
}

// TestSilentNodeWithWitnessesIsTakenOut by force: there is nothing on it that anybody could lose.
func TestSilentNodeWithWitnessesIsTakenOut(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Warnings: []string{linkLost, controllerLost, heldUp, leaderless}})
	c.StartAll()
	c.CreateAssigned(topic, [][]int32{{1, 2}, {2, 1}})
	c.AwaitInSync(lab.Patience, topic)
	awaitWitnesses(t, c, 2)
	keep(t, c, topic, 0, 10, "")
	c.Node(3).Kill()
	command(t, c.Node(1), "cluster", "remove-node", "3", "--force", "--yes", "--within", "1s")
	c.Until(lab.Patience, "the node is out", func(ctx context.Context) error {
		status, err := c.Node(1).Status(ctx)
		if err == nil && len(status.Nodes) != 2 {
			err = fmt.Errorf("there are %+v", status.Nodes)
		}
		return err
	})
	keep(t, c, topic, 10, 11, "")
}
