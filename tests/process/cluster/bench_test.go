package cluster

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/lab"
)

// BenchmarkFailover kills the leader of a partition under load and reports for how long its partitions
// acknowledged nothing, which includes up to 5 ms between two records.
func BenchmarkFailover(b *testing.B) {
	c := running(b, lab.Options{}, loadPartitions)
	o := options(c, loadPartitions, 1200, loadBytes)
	o.Tick = 0
	l := startLoad(b, o)
	var gaps []time.Duration
	for b.Loop() {
		awaitAcked(c, l, o.Rate)
		partitions := c.AwaitInSync(lab.Patience, topic)[topic]
		leader := c.Node(partitions[0].Leader)
		gaps = append(gaps, killLeader(c, l, leader, lab.LedBy(leader.ID, partitions)))
		leader.Start()
	}
	finish(b, c, l)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(gaps).Seconds()*1000, "ms-unavailable")
}

// BenchmarkIdleCluster reports the processor use of the busiest of three idle nodes with 300 partitions, over
// ten seconds.
func BenchmarkIdleCluster(b *testing.B) {
	c, names := idleCluster(b, 300)
	c.AwaitPreferred(lab.Patience, names...)
	lab.Pass(b.Context(), settling)
	var percent float64
	for b.Loop() {
		percent = max(percent, busiestNode(b.Context(), c, 10*time.Second))
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(percent, "%-of-a-core")
}
