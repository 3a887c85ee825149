package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
)

// BenchmarkRackLoss kills all nodes of rack a under load. It reports the longest time for which a partition
// acknowledged nothing, which includes up to 45 ms between two records. It fails unless the other racks have
// every acknowledged record and a leader of the metadata. Each letter of a layout is the rack of one node.
func BenchmarkRackLoss(b *testing.B) {
	for _, layout := range []string{"aabbcc", "aabc", "aaabc"} {
		b.Run(layout, func(b *testing.B) {
			var longest time.Duration
			for b.Loop() {
				longest = max(longest, loseRack(b, layout))
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(longest.Seconds()*1000, "ms-unavailable")
		})
	}
}

func loseRack(b *testing.B, layout string) time.Duration {
	const partitions, rate = 30, 2000
	c := newCluster(b, lab.Options{Nodes: len(layout)})
	defer c.End()
	for i, n := range c.Nodes {
		n.Env = []string{"CHRONIK_RACK=" + layout[i:i+1]}
	}
	doomed := c.Nodes[:strings.Count(layout, "a")]
	c.StartAll()
	awaitBrokers(c, len(layout))
	awaitMinority(c, doomed)
	c.Create(topic, partitions, 3)
	c.AwaitPreferred(lab.Patience, topic)
	o := options(c, partitions, rate, loadBytes)
	o.Seeds, o.Tick = o.Seeds[len(o.Seeds)-3:], 0
	l := startLoad(b, o)
	awaitAcked(c, l, 2*rate)

	killed := l.Now()
	var kills sync.WaitGroup
	for _, n := range doomed {
		kills.Go(n.Kill)
	}
	kills.Wait()
	awaitAcked(c, l, rate)
	gap := l.Gap(l.Partitions(), load.Window{From: killed, To: l.Now()})
	c.Create("after-the-loss", 1, 1)
	verifyThrough(b, c.Running()[0], l)
	return gap
}

// awaitMinority returns when the nodes hold less than half of the metadata votes.
func awaitMinority(c *lab.Cluster, nodes []*lab.Node) {
	c.Until(lab.Patience, "the metadata voters are spread over the racks", func(ctx context.Context) error {
		quorum, err := c.Node(1).Quorum(ctx)
		votes := 0
		for _, n := range nodes {
			if slices.Contains(quorum.Voters, n.ID) {
				votes++
			}
		}
		if err == nil && 2*votes >= len(quorum.Voters) {
			return fmt.Errorf("the voters are %d", quorum.Voters)
		}
		return err
	})
}

// verifyThrough stops a load and checks through one node that every acknowledged record is there.
func verifyThrough(b *testing.B, n *lab.Node, l *load.Load) {
	ctx, cancel := context.WithTimeout(b.Context(), lab.Patience)
	defer cancel()
	if err := l.Stop(ctx); err != nil {
		b.Fatalf("producers must see no error: %v", err)
	}
	if err := load.Verify(ctx, n.Kafka, l); err != nil {
		b.Fatal(err)
	}
}
