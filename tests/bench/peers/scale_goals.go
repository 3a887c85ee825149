//go:build linux

package main

import "slices"

// scaleGoals say that a node holds its speed while it sorts and compacts, and gains from cores and disks.
// Those beside the build of -before assume that it is release 0.3.0.
var scaleGoals = slices.Concat([]goal{
	{"sustained, 6 partitions: throughput / Kafka's", "sustained-p6", "throughput", kafkaName, "", 1},
	{"sustained, 100 partitions: throughput / Kafka's", "sustained-p100", "throughput", kafkaName, "", 1},
	{"sustained, 1,000 partitions: throughput / Kafka's", "sustained-p1000", "throughput", kafkaName, "", 1},
	{"sustained, 6 partitions: broker CPU / Kafka's", "sustained-p6", "broker CPU", kafkaName, "", 0.7},
	{"sustained, 100 partitions: broker CPU / Kafka's", "sustained-p100", "broker CPU", kafkaName, "", 0.7},
	{"sustained, 1,000 partitions: broker CPU / Kafka's", "sustained-p1000", "broker CPU", kafkaName, "", 0.7},
	{"sustained, compacted: throughput / Kafka's", "sustained-compacted", "throughput", kafkaName, "", 1},
	{"three nodes, batches of 4 KiB: messages for a batch", "small-batches-rf3", coreMessages, "", "", 13},
	{"three nodes, batches of 4 KiB: CPU / before", "small-batches-rf3", "broker CPU", beforeName, "", 0.7},
	{"three nodes: throughput / Kafka's", "produce-1k-rf3", "throughput", kafkaName, "", 1.5},
	{"three nodes: peak memory / Kafka's", "produce-1k-rf3", "peak RSS", kafkaName, "", 0.3},
	{"keyed small batches: CPU / before", "keyed", requestCPU, beforeName, "", 0.9},
	{"one record in flight: p50 / the floor's", "serial", "p50", floorName, "", 1.2},
	{"four disks of limited speed: throughput / one's", "four-disks", diskSpeedup, "", "", 3.5},
	{"grown from one disk to four: producing / before", "grown-disks", grownProducing, "", "", 3.3},
	{"grown from one disk to four: cold consuming / before", "grown-disks", grownConsuming, "", "", 3.3},
	{"four shards: busiest serial stage / the WAL before", "stage-shards4", busiestStage, beforeName, "", 0.35},
}, unchangedGoals())

// unchangedGoals say that a node with one shard has 0.95 times its earlier speed, or 1/0.95 times its cost,
// in the rows that were published for the earlier build, and in cold reads.
func unchangedGoals() (all []goal) {
	const rate, cost = 0.95, 1.053
	for _, figures := range [][]string{ // Each begins with its scenario.
		{"produce-1k", "throughput", "broker CPU"}, {"produce-p100", "throughput", "broker CPU"},
		{"produce-p1000", "throughput", "broker CPU", diskBytes}, {"produce-1k-rf3", "throughput", "peak RSS"},
		{"sustained-p100", "throughput", peakDiskUse}, {"consume", "throughput", "broker CPU"},
		{"consume-cold", "throughput"}, {"consume-cold-p1000", "throughput"},
		{"consume-cold-aged-p1000", "throughput"}, {"serial", "p50"}, {"latency-1000", "p50", "p99"},
		{"latency-half", "p50", "p99"}, {"latency-10000-rf3", "p50", "p99"}, {"start", "time"},
		{"failover-rf3", "time"}, {"hung-disk-rf3", "time"}, {"idle-1", "RSS"},
	} {
		for _, figure := range figures[1:] {
			what := "one shard, " + figures[0] + ": " + figure + " / before"
			g := goal{what, figures[0], figure, beforeName, "", cost}
			if figure == "throughput" {
				g.bound = rate
			}
			all = append(all, g)
		}
	}
	return all
}
