package cluster

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
)

// The cluster of BenchmarkAddNode has a topic that is only stored, and one that producers write to.
const (
	storedTopic                      = "history"
	storedPartitions, livePartitions = 24, 24
)

var addNodeEnv = flag.String("env", "", "CHRONIK_...=... for the nodes of BenchmarkAddNode, separated by spaces")

// BenchmarkAddNode adds a fourth node to three loaded ones, and lets the cluster balance itself. It reports how
// far the most uneven node is from the mean in bytes and in leader traffic, and the producers' p99 during the
// moves over that before them. It fails if an acknowledged record is lost.
func BenchmarkAddNode(b *testing.B) {
	for b.Loop() {
		c := newCluster(b, lab.Options{Spare: 1, Env: strings.Fields(*addNodeEnv)})
		o := fillUnevenly(b, c)
		l := startLoad(b, o)
		added := c.Node(4)
		out, err := c.Node(1).Command("cluster", "add-node", "4", "--kafka", added.Kafka, "--raft", added.Raft)
		if err != nil {
			b.Fatalf("add-node: %v\n%s", err, out)
		}
		added.Start()
		// The reconciler gives a new node no replica for half a minute. That is the time before the moves.
		warm := awaitAcked(c, l, 5*o.Rate).To
		moves := awaitMoves(c, l, added)
		before, during := l.Summarize(load.Window{From: warm, To: moves.From}), l.Summarize(moves)
		b.Logf("before: %s; during the moves: %s; after them: %s",
			before, during, l.Summarize(load.Window{From: moves.To, To: l.Now()}))
		b.ReportMetric((moves.To - moves.From).Seconds(), "s-of-moves")
		b.ReportMetric(float64(during.P99)/float64(before.P99), "p99-during/before")
		b.ReportMetric(offEven(b, "MiB", storedMiB(b, c)), "bytes-%-off-even")
		b.ReportMetric(offEven(b, "records/s led", ledRates(c, o)), "traffic-%-off-even")
		verifyThrough(b, added, l)
		c.End()
	}
	b.ReportMetric(0, "ns/op")
}

// fillUnevenly starts the cluster and stores 480 MiB in partitions of 8 to 32 MiB. It returns the options of a
// load whose busiest partitions get four times the records of the calmest.
func fillUnevenly(b *testing.B, c *lab.Cluster) load.Options {
	c.StartAll()
	c.Create(storedTopic, storedPartitions, 3)
	c.Create(topic, livePartitions, 3)
	c.AwaitPreferred(lab.Patience, storedTopic, topic)
	o := options(c, livePartitions, 600, 2000)
	o.Tick = 0
	ctx, cancel := context.WithTimeout(b.Context(), lab.Patience)
	defer cancel()
	for quarters := int32(1); quarters <= 4; quarters++ {
		fill := o
		fill.Topic, fill.Partitions = storedTopic, storedPartitions*quarters/4
		if err := load.Fill(ctx, fill, int64(fill.Partitions)*8<<20); err != nil {
			b.Fatal(err)
		}
		for p := range livePartitions * quarters / 4 {
			o.Cycle = append(o.Cycle, p)
		}
	}
	// The reconciler would count the filling as traffic for many minutes, unless it starts anew.
	for _, n := range c.Members() {
		n.Kill()
	}
	syscall.Sync()
	c.StartAll()
	c.AwaitPreferred(lab.Patience, storedTopic, topic)
	return o
}

// awaitMoves returns the window from the first replica of an added node to the last change of a replica or a
// leader. The moves count as over when preferred replicas lead and nothing has changed for five seconds.
func awaitMoves(c *lab.Cluster, l *load.Load, added *lab.Node) (moves load.Window) {
	var last string
	moves.From = l.Now()
	c.Until(2*lab.Patience, "the cluster balances itself", func(ctx context.Context) error {
		lab.Pass(ctx, 200*time.Millisecond) // Frequent requests would add to the load.
		view, err := c.Node(1).View(ctx, storedTopic, topic)
		if err != nil {
			return err
		}
		all := slices.Concat(view[storedTopic], view[topic])
		if !slices.ContainsFunc(all, func(p lab.Partition) bool { return slices.Contains(p.Replicas, added.ID) }) {
			moves.From = l.Now()
			return errors.New("the new node has no replica")
		}
		if now := fmt.Sprint(all); now != last {
			last, moves.To = now, l.Now()
		}
		moving := func(p lab.Partition) bool { return len(p.Replicas) > 3 || p.Leader != p.Replicas[0] }
		if slices.ContainsFunc(all, moving) || l.Now()-moves.To < 5*time.Second {
			return fmt.Errorf("partitions are still moving: %s", last)
		}
		return nil
	})
	return moves
}

// storedMiB returns the size of the replicas of each node.
func storedMiB(b *testing.B, c *lab.Cluster) []float64 {
	stored := make([]float64, len(c.Nodes))
	for i, n := range c.Nodes {
		for _, name := range []string{storedTopic, topic} {
			sizes, err := n.Sizes(b.Context(), name)
			if err != nil {
				b.Fatal(err)
			}
			for _, size := range sizes {
				stored[i] += float64(size) / (1 << 20)
			}
		}
	}
	return stored
}

// ledRates returns the records per second that a load sends to each node.
func ledRates(c *lab.Cluster, o load.Options) []float64 {
	rates, partitions := make([]float64, len(c.Nodes)), c.AwaitInSync(lab.Patience, topic)[topic]
	for _, p := range o.Cycle {
		rates[partitions[p].Leader-1] += float64(o.Rate) / float64(len(o.Cycle))
	}
	return rates
}

// offEven logs a figure of each node, and returns the greatest difference from the mean in percent.
func offEven(b *testing.B, unit string, figures []float64) (percent float64) {
	var mean float64
	for _, figure := range figures {
		mean += figure / float64(len(figures))
	}
	for _, figure := range figures {
		percent = max(percent, 100*math.Abs(figure-mean)/mean)
	}
	b.Logf("%s by node: %.0f; even: %.0f", unit, figures, mean)
	return percent
}
