package cluster

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// createTwoCopies makes the topic as tools do it that ask for two replicas and nothing else.
func createTwoCopies(c *lab.Cluster) {
	c.CreateWith(func(ctx context.Context, client *kgo.Client) error {
		return topics.CreateReplicated(ctx, client, topic, loadPartitions, 2, map[string]string{"min.insync.replicas": "1"})
	})
	c.AwaitInSync(lab.Patience, topic)
}

// TestTwoCopiesAndOneNodeKilled kills one node after the other: be it the leader of a partition, the other
// replica or the witness, the two that are left go on.
func TestTwoCopiesAndOneNodeKilled(t *testing.T) {
	parallel(t)
	random := seeded(t)
	c := newCluster(t, lab.Options{Warnings: []string{linkLost, controllerLost}})
	c.StartAll()
	createTwoCopies(c)
	l := startLoad(t, options(c, loadPartitions, loadRate, loadBytes))
	awaitAcked(c, l, warmUp)
	var gaps []time.Duration
	for range form(4, 20) {
		node, _ := victim(c, c.AwaitInSync(lab.Patience, topic), random)
		gaps = append(gaps, killLeader(c, l, node, l.Partitions()))
		node.Start()
		awaitAcked(c, l, warmUp)
	}
	c.AwaitInSync(lab.Patience, topic)
	lost := finish(t, c, l)
	timeRow(t, "two copies and one node killed: unavailable, longest", 500*time.Millisecond, gaps...)
	row(t, "two copies and one node killed: records lost, repeated or out of order", "0", lost == nil, "%s",
		outcome(lost, l))
}
