package history

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/console/history/internal/store"
	"github.com/chronik-go/chronik/actors/frontend/conn"
)

const (
	// maxDelay is by how many seconds the nodes may differ in their first and their latest samples.
	maxDelay = 30
	// shareTolerance is the rounding error of fractions that add up to 1.
	shareTolerance = 1e-6
)

const (
	notePartial = "Some points lack a node that was down or has restarted since. History is kept only in memory."
	noteDropped = "Some of this history was dropped to bound memory. The busiest topics and groups keep theirs."
	noteLag     = "The lag is unknown at the moment: a coordinator or a partition leader has not reported."
)

// mergeChart adds up the reports. The notes are those about nodes without a report.
func mergeChart(q Query, finest int, now int64, reports []*report, notes []string) Chart {
	chart := Chart{Values: map[Metric][]float64{}, Notes: notes}
	since, end := chart.commonSpan(now, reports)
	seconds := min(int64(q.Range.Seconds()), end-since)
	index := tierFor(finest, seconds)
	tier := store.Tiers[index]
	chart.Step = time.Duration(tier.Step) * time.Second
	new(point).values(q.Scope, func(metric Metric, _ float64) { chart.Values[metric] = []float64{} })
	if seconds <= 0 {
		return chart
	}
	// A node that is one sample ahead of the others has already expired the oldest bucket of the tier.
	last := tier.Bucket(end)
	var points []point
	for bucket := max(tier.Bucket(end-seconds+1), last-tier.Buckets()+2); bucket <= last; bucket++ {
		p := mergeBucket(q.Scope, index, bucket, reports)
		p.time = min((bucket+1)*tier.Step, end)
		// A bucket that has just begun has one commit or none, so the bucket before stands in for the rest of it.
		if rest := float64((bucket+1)*tier.Step-p.time) / float64(tier.Step); rest > 0 && len(points) > 0 {
			p.consumed += rest * (points[len(points)-1].consumed - p.consumed)
		}
		points = append(points, p)
	}
	// The nodes of a new cluster begin to sample at slightly different times, which is not worth a note.
	whole := slices.IndexFunc(points, func(p point) bool { return !p.partial })
	if whole > 0 && points[whole-1].time <= since+maxDelay+tier.Step {
		points = points[whole:]
	}
	for i := range points {
		chart.add(q.Scope, &points[i])
	}
	chart.explain(q.Scope, slices.ContainsFunc(reports, func(r *report) bool { return r.Rows[index].Dropped }))
	return chart
}

// commonSpan returns when the first node began to sample, and the time up to which all nodes have samples. A
// node that is far from now does not hold the others back, and gets a note.
func (c *Chart) commonSpan(now int64, reports []*report) (since, end int64) {
	since, end = now, now
	for _, r := range reports {
		if r.Latest == 0 {
			continue
		}
		since = min(since, r.Since)
		if max(r.Latest-now, now-r.Latest) <= maxDelay {
			end = min(end, r.Latest)
		} else {
			c.Notes = append(c.Notes, fmt.Sprintf("Node %d has no current samples. Check the nodes' clocks.", r.node))
		}
	}
	return since, end
}

func (c *Chart) add(scope Scope, p *point) {
	c.Times, c.Partial = append(c.Times, p.time), append(c.Partial, p.partial)
	p.values(scope, func(metric Metric, value float64) {
		if !p.known {
			value = unknown
		}
		c.Values[metric] = append(c.Values[metric], value)
	})
}

// explain adds notes for what those about missing nodes do not explain.
func (c *Chart) explain(scope Scope, dropped bool) {
	lag := c.Values[Lag]
	if len(c.Notes) == 0 && slices.Contains(c.Partial, true) {
		c.Notes = append(c.Notes, notePartial)
	}
	if dropped && slices.ContainsFunc(lag, math.IsNaN) {
		c.Notes = append(c.Notes, noteDropped)
	}
	if len(c.Notes) == 0 && scope != Group && len(lag) > 0 && math.IsNaN(lag[len(lag)-1]) {
		c.Notes = append(c.Notes, noteLag)
	}
}

// point is the sum of the nodes' rows in one bucket.
type point struct {
	time           int64
	known, partial bool
	node           [store.NodeColumns]float64
	topic          [store.TopicColumns]float64
	lag, consumed  float64 // of a group
}

// coverage returns the fraction of a bucket, as far as it has passed, for which the node has samples.
func (r *report) coverage(tier int, bucket int64) float64 {
	row, step := r.NodeRows[tier].At(bucket, store.NodeColumns), store.Tiers[tier].Step
	if row == nil || row[store.Covered] == 0 {
		return 0
	}
	return float64(row[store.Covered]) / float64(min(step, r.Latest-bucket*step))
}

// mergeBucket weights each node's rates by its coverage. While a node was down the others had its load, so
// its mean over the rest of the bucket would count that load twice.
func mergeBucket(scope Scope, tier int, bucket int64, reports []*report) point {
	p := point{lag: unknown, consumed: unknown}
	var best, weights, clusterSize float64
	for _, r := range reports {
		best = max(best, r.coverage(tier, bucket))
	}
	for _, r := range reports {
		coverage := r.coverage(tier, bucket)
		if coverage == 0 {
			continue
		}
		node, weight := r.NodeRows[tier].At(bucket, store.NodeColumns), coverage/best
		p.known, weights, clusterSize = true, weights+weight, max(clusterSize, float64(node[store.ClusterSize]))
		addRow(p.node[:], node, store.DiskUsed, weight)
		switch scope {
		case Topic:
			addRow(p.topic[:], r.Rows[tier].At(bucket, store.TopicColumns), store.TrafficColumns, weight)
		case Group: // While a group moves, two nodes may have it, and one of them is enough.
			if row := r.Rows[tier].At(bucket, store.GroupColumns); row != nil && math.IsNaN(p.lag) {
				p.lag, p.consumed = float64(row[store.GroupLag]), float64(row[store.Consumed])
			}
		}
	}
	p.partial = weights < clusterSize-shareTolerance && scope != Node && math.IsNaN(p.lag)
	return p
}

func addRow(sum []float64, row []float32, rates int, weight float64) {
	for column, value := range row {
		if column == rates {
			weight = 1
		}
		sum[column] += weight * float64(value)
	}
}

// values calls yield for each metric of a scope.
func (p *point) values(scope Scope, yield func(Metric, float64)) {
	traffic := p.node[:]
	switch scope {
	case Group:
		yield(Lag, p.lag)
		yield(Consumed, p.consumed)
		return
	case Topic:
		traffic = p.topic[:]
		yield(Size, ifWhole(p.topic[store.LeaderShare], p.topic[store.TopicSize]))
		yield(Lag, ifWhole(p.node[store.CoordinatorShare], p.topic[store.TopicLag]))
	case Cluster:
		yield(Lag, ifWhole(p.node[store.CoordinatorShare], p.node[store.NodeLag]))
		fallthrough
	case Node:
		yield(Requests, p.node[store.Requests])
		yield(ProduceP99, quantile(0.99, p.node[store.Latencies:][:store.LatencyColumns]))
		yield(DiskUsed, p.node[store.DiskUsed])
		yield(DiskFree, p.node[store.DiskFree])
	}
	yield(BytesIn, traffic[store.BytesIn])
	yield(BytesOut, traffic[store.BytesOut])
	yield(RecordsIn, traffic[store.RecordsIn])
	yield(RecordsOut, traffic[store.RecordsOut])
	yield(ProduceMean, traffic[store.ProduceSeconds]/traffic[store.Produces])
}

// ifWhole returns a sum if the shares of its terms add up to 1, so that none is missing or counted twice.
func ifWhole(shares, sum float64) float64 {
	if math.Abs(shares-1) < shareTolerance {
		return sum
	}
	return unknown
}

// quantile interpolates a quantile of a latency histogram in seconds. It returns NaN for an empty histogram.
func quantile(q float64, histogram []float64) float64 {
	var rank float64
	for _, count := range histogram {
		rank += q * count
	}
	for bucket, count := range histogram {
		if count > 0 && rank <= count {
			low, high := conn.LatencyBound(bucket).Seconds(), conn.LatencyBound(bucket+1).Seconds()
			return low + (high-low)*rank/count
		}
		rank -= count
	}
	return unknown
}
