package cluster

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// TestAsManyCopiesAsAskedFor: where min.insync.replicas asks for more than a majority, that is not enough for a
// record to be acknowledged.
func TestAsManyCopiesAsAskedFor(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Env: linksTimeOut, Warnings: []string{linkLost, controllerLost}})
	c.StartAll()
	follower := c.AwaitQuorum().Leader%3 + 1
	first, second := follower%3+1, (follower+1)%3+1
	c.CreateWith(func(ctx context.Context, client *kgo.Client) error {
		return topics.CreateAssigned(ctx, client, topic, [][]int32{{first, second, follower}},
			map[string]string{"min.insync.replicas": "3"})
	})
	c.AwaitInSync(lab.Patience, topic)
	writer := func(timeout time.Duration) func(context.Context) error {
		client := c.Client(c.Node(first), kgo.DefaultProduceTopic(topic), kgo.DisableIdempotentWrite(),
			kgo.RecordRetries(0), kgo.ProduceRequestTimeout(timeout))
		return func(ctx context.Context) error {
			return client.ProduceSync(ctx, kgo.StringRecord("on three disks")).FirstErr()
		}
	}
	// Writes that must fail get less time than the leader takes to notice that a node is gone.
	write, writeBriefly := writer(lab.Patience), writer(200*time.Millisecond)
	ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
	defer cancel()
	c.Until(lab.Patience, "a record is on three disks", write)
	t.Logf("a brief write that opens the connection: %v", writeBriefly(ctx))

	c.Node(follower).Freeze()
	for _, when := range []string{"at once", "when that is known"} {
		if writeBriefly(ctx) == nil {
			t.Errorf("a record was acknowledged with one of three copies missing, %s", when)
		}
		c.Until(lab.Patience, "the others miss the node", func(ctx context.Context) error {
			view, err := c.Node(first).View(ctx, topic)
			if err == nil && len(view[topic][0].InSync) == 3 {
				err = errors.New("it counts as in sync")
			}
			return err
		})
	}
	c.Node(follower).Thaw()
	c.Until(lab.Patience, "a record is on three disks again", write)
}
