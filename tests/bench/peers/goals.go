//go:build linux

package main

import (
	"fmt"
	"io"
	"slices"

	stats "github.com/chronik-go/chronik/tests/bench"
)

// goal is a target for one of Chronik's figures: a lower bound if higher is better, otherwise an upper bound.
type goal struct {
	what     string // for people
	scenario string
	figure   string
	system   string // the figure is a multiple of this one's in the same round,
	baseline string // or of Chronik's own in another scenario, or neither
	bound    float64
}

// everyRound names the scenarios whose goals beside Kafka bound the worst round. All other goals bound the
// median.
var everyRound = []string{"latency-10000-rf3"}

// goals lists the goals in the order of the report. The allocation counts are what the code needs plus a
// small margin, so a change that exceeds them needs a reason.
var goals = append([]goal{
	// A node holds its speed while it sorts and compacts, and gains from cores and disks.
	{"sustained, 6 partitions: throughput / Kafka's", "sustained-p6", "throughput", kafkaName, "", 1},
	{"sustained, 100 partitions: throughput / Kafka's", "sustained-p100", "throughput", kafkaName, "", 1},
	{"sustained, 1,000 partitions: throughput / Kafka's", "sustained-p1000", "throughput", kafkaName, "", 1},
	{"sustained, 6 partitions: broker CPU / Kafka's", "sustained-p6", "broker CPU", kafkaName, "", 0.7},
	{"sustained, 100 partitions: broker CPU / Kafka's", "sustained-p100", "broker CPU", kafkaName, "", 0.7},
	{"sustained, 1,000 partitions: broker CPU / Kafka's", "sustained-p1000", "broker CPU", kafkaName, "", 0.7},
	{"sustained, compacted: throughput / Kafka's", "sustained-compacted", "throughput", kafkaName, "", 1},
	{"three nodes, batches of 4 KiB: messages for a batch", "small-batches-rf3", coreMessages, "", "", 13},
	{"three nodes: throughput / Kafka's", "produce-1k-rf3", "throughput", kafkaName, "", 1.5},
	{"four disks of limited speed: throughput / one's", "four-disks", diskSpeedup, "", "", 3.5},
	{"grown from one disk to four: producing / on one", "grown-disks", grownProducing, "", "", 3.3},
	{"grown from one disk to four: cold consuming / on one", "grown-disks", grownConsuming, "", "", 3.3},

	// Each byte is written once and read once.
	{"sustained, 1,000 partitions: disk bytes per byte", "sustained-p1000", diskBytes, "", "", 1.1},
	{"Java's defaults: disk bytes per byte", "java", diskBytes, "", "", 1.5},
	{"Java's defaults: broker CPU / Kafka's", "java", "broker CPU", kafkaName, "", 1},
	{"Java with lz4: broker CPU / Kafka's", "java-lz4", "broker CPU", kafkaName, "", 1},
	{"Java with zstd: broker CPU / Kafka's", "java-zstd", "broker CPU", kafkaName, "", 1},
	{"a cold, unsorted topic: disk reads for a MiB", "consume-small-cold", diskReads, "", "", 4},
	{"999 idle partitions: CPU / without them", "light-idle-p1000", requestCPU, "", "light-p1", 1.15},
	{"keyed small batches: fsyncs for a request", "keyed", requestSyncs, "", "", 1.5},
	{"fsyncs for a transaction", "commits", requestSyncs, "", "", 3},
	{"10 x the unsorted data: heap", "growth-unsorted", "heap ratio", "", "", 1.2},
	{"10 x the unsorted data: start", "growth-unsorted", "start ratio", "", "", 2},

	// Bulk work gives way to writes, and idle groups cost little.
	{"200 consumers catch up from the cache: p99 / Kafka's", "catch-up", "p99", kafkaName, "", 1},
	{"the same from one place: p99 / Kafka's", "catch-up-same", "p99", kafkaName, "", 1},
	{"200 consumers catch up from a limited disk: p99 / Kafka's", "catch-up-disk", "p99", kafkaName, "", 1},
	{"5,000 logins at once: CPU / one by one", "reconnects", stormCost, "", "", 1.5},
	{"100,000 empty groups: bytes of heap each", "empty-groups", "heap per group", "", "", 1000},
	{"100,000 empty groups: % of a core", "empty-groups", "CPU", "", "", 0.5},

	// Order by key, many workers and waiting jobs do not hold up a work queue.
	{"a queue with 10,000 keys: rate ordered / unordered", "queue-rate", orderedRatio, "", "", 0.5},
	{"100 workers, 10 ms for a job: rate / the ideal", "queue-workers", idealShare, "", "", 0.8},
	{"a million jobs wait: ms that a due job is late, p99", "queue-scheduled", "p99", "", "", 100},

	// The cost of writing follows bytes and requests, and not the number of partitions.
	{"6 partitions: throughput / the floor's", "produce-1k", "throughput", floorName, "", 0.9},
	{"6 partitions: broker CPU / Kafka's", "produce-1k", "broker CPU", kafkaName, "", 0.5},
	{"100 partitions: throughput / the floor's", "produce-p100", "throughput", floorName, "", 0.9},
	{"100 partitions: broker CPU / Kafka's", "produce-p100", "broker CPU", kafkaName, "", 0.75},
	{"1,000 partitions: throughput / Kafka's", "produce-p1000", "throughput", kafkaName, "", 1.1},
	{"1,000 partitions: broker CPU / Kafka's", "produce-p1000", "broker CPU", kafkaName, "", 0.75},
	{"steady, 6 partitions: throughput / Kafka's", "steady-p6", "throughput", kafkaName, "", 1},
	{"steady, 6 partitions: broker CPU / Kafka's", "steady-p6", "broker CPU", kafkaName, "", 1},
	{"steady, 6 partitions: peak disk use per live byte", "steady-p6", peakDiskUse, "", "", 1.4},
	{"steady, 100 partitions: throughput / Kafka's", "steady-p100", "throughput", kafkaName, "", 1},
	{"steady, 100 partitions: broker CPU / Kafka's", "steady-p100", "broker CPU", kafkaName, "", 1},
	{"steady, 100 partitions: peak disk use per live byte", "steady-p100", peakDiskUse, "", "", 1.4},
	{"steady, 1,000 partitions: throughput / Kafka's", "steady-p1000", "throughput", kafkaName, "", 1},
	{"steady, 1,000 partitions: broker CPU / Kafka's", "steady-p1000", "broker CPU", kafkaName, "", 1},
	{"steady, 1,000 partitions: peak disk use per live byte", "steady-p1000", peakDiskUse, "", "", 1.4},
	{"three nodes, 1,000 partitions: rate / Kafka's", "produce-p1000-rf3", "throughput", kafkaName, "", 3.5},
	{"three nodes, 1,000 partitions: CPU / Kafka's", "produce-p1000-rf3", "broker CPU", kafkaName, "", 0.2},
	{"three nodes, 1,000 partitions: disk bytes per byte", "produce-p1000-rf3", diskBytes, "", "", 3.3},
	{"three nodes, 10,000 records/s: p50 / Kafka's", "latency-10000-rf3", "p50", kafkaName, "", 0.2},
	{"three nodes, 10,000 records/s: p99 / Kafka's", "latency-10000-rf3", "p99", kafkaName, "", 0.2},
	{"half of the peak rate: p50 / Kafka's", "latency-half", "p50", kafkaName, "", 1.5},
	{"cold read of one partition among 1,000: MiB/s", "consume-cold-p1000", "throughput", "", "", 200},
	{"6 partitions, runs of 30 s: throughput / Kafka's", "produce-1k-long", "throughput", kafkaName, "", 1},
	{"6 partitions, in memory: throughput / Kafka's", "produce-1k-memory", "throughput", kafkaName, "", 1.6},
	{"100 partitions: disk bytes per byte", "produce-p100", diskBytes, "", "", 1.2},
	{"1,000 partitions: disk bytes per byte", "produce-p1000", diskBytes, "", "", 1.5},
	{"10,000 partitions: broker CPU / that of 10", "produce-p10000", "broker CPU", "", "produce-p10", 8},
	{"the same, batches as small in both", "produce-p10000", "broker CPU", "", "produce-p10-small", 2},

	{"one record in flight: p50 / the floor's", "serial", "p50", floorName, "", 1.15},
	{"syncs 2 ms longer, 64 connections: rate / Kafka's that syncs", "slow-disk-64", "rate", flushName, "", 5},
	{"the same, 1,000 connections", "slow-disk-1000", "rate", flushName, "", 5},
	{"three nodes: memory under load / Kafka's", "produce-1k-rf3", "peak RSS", kafkaName, "", 0.25},
	{"three nodes, one record in flight: rate / Kafka's", "serial-rf3", "rate", kafkaName, "", 2},
	{"kill -9 of a leader to the next write: time / Kafka's", "failover-rf3", "time", kafkaName, "", 0.1},
	{"start to the first write: time / Kafka's", "start", "time", kafkaName, "", 0.05},
	{"idle: memory / Kafka's", "idle-1", "RSS", kafkaName, "", 0.1},
	{"idle, 1,000 partitions: CPU / Kafka's", "idle-1000", "CPU", kafkaName, "", 0.2},
	{"share group of 1 consumer: rate / Kafka's", "share-1", "rate", kafkaName, "", 2},
	{"the same, p99 from due to acknowledged", "share-1", "p99", kafkaName, "", 0.3},
	{"share group of 10 consumers: rate / Kafka's", "share-10", "rate", kafkaName, "", 2},
	{"the same, p99 from due to acknowledged", "share-10", "p99", kafkaName, "", 0.3},
	{"share group of 100 consumers: rate / Kafka's", "share-100", "rate", kafkaName, "", 2},
	{"the same, p99 from due to acknowledged", "share-100", "p99", kafkaName, "", 0.3},
	{"1,000 idle share groups: % of a core", "share-idle", "CPU", "", "", 1},
	{"consume: broker CPU / Kafka's", "consume", "broker CPU", kafkaName, "", 0.4},
	{"consume: broker CPU / the floor's", "consume", "broker CPU", floorName, "", 1.3},
	{"produce over TLS: broker CPU / Kafka's", "produce-tls", "broker CPU", kafkaName, "", 0.5},
	{"consume over TLS: broker CPU / Kafka's", "consume-tls", "broker CPU", kafkaName, "", 0.5},
	{"produce: broker CPU / the floor's", "produce-1k", "broker CPU", floorName, "", 1.6},
	{"one produce request: µs beyond an fdatasync", "group-commit", "p50 beyond fdatasync", "", "", 150},
	{"64 connections' rate / one connection's", "group-commit", "speedup", "", "", 20},
	{"the same, each fsync 1 ms longer", "group-commit-slow", "speedup", "", "", 20},
	{"allocations per small produce request", "allocations", "per produce", "", "", 125},
	{"allocations per small fetch request", "allocations", "per fetch", "", "", 30},
	{"start to the first response: ms", "first-request", "time", "", "", 200},
	{"empty node: MiB", "memory-connections", "empty node", "", "", 40},
	{"idle connection: KiB", "memory-connections", "per connection", "", "", 25},
	{"10,000 idle partitions: % of a core", "memory-partitions", "CPU", "", "", 1},
	{"10,000 idle partitions: MiB", "memory-partitions", "RSS", "", "", 150},
	{"idle group: KiB", "memory-groups", "per group", "", "", 8},
	{"recovery of 8 GiB / of 1 GiB", "recovery", "time ratio", "", "", 1.3},
	{"coordinator failover: ms", "coordinator-failover", "time", "", "", 1500},
	{"produce p99 during a compaction / without", "compaction-latency", "p99 ratio", "", "", 1.2},
	{"produce p99 during a scrub / without", "scrub-latency", "p99 ratio", "", "", 1.2},
	// One copy of each live byte, and a tenth for indexes, checkpoints and cleared spare files.
	{"erasure: bytes written per live byte", "erasure-rewrites", rewrittenBytes, "", "", 1.1},
	{"10 x the members: time to join", "growth-members", "time ratio", "", "", maxGrowth},
	{"10 x the groups: ListGroups", "growth-groups", "time ratio", "", "", maxGrowth},
	{"10 x the keys: compaction time", "growth-keys", "time ratio", "", "", maxGrowth},
	{"10 x the keys: bytes moved", "growth-keys", "moved ratio", "", "", maxGrowth},
	{"10 x the partitions: shutdown", "growth-partitions", "shutdown ratio", "", "", maxGrowth},
	{"10 x the partitions: start", "growth-partitions", "start ratio", "", "", maxGrowth},
	{"10 x the partitions: recovery", "growth-partitions", "start after kill ratio", "", "", maxGrowth},
}, append(floodGoals(), notWorseGoals()...)...)

// notWorseGoals bound figures by those of the last release, which -before names, within the tolerance.
func notWorseGoals() (all []goal) {
	for _, figures := range [][]string{ // Each begins with its scenario.
		{"produce-1k", "throughput", "broker CPU"}, {"produce-p100", "throughput", "broker CPU"},
		{"produce-p1000", "throughput", "broker CPU", diskBytes}, {"produce-1k-rf3", "throughput", "peak RSS"},
		{"small-batches-rf3", "broker CPU"}, {"keyed", requestCPU}, {"stage-shards4", busiestStage},
		{"sustained-p100", "throughput", peakDiskUse}, {"consume", "throughput", "broker CPU"},
		{"consume-small", "broker CPU"}, {"consume-behind", "throughput"}, {"consume-cold", "throughput"},
		{"consume-cold-p1000", "throughput"}, {"consume-cold-aged-p1000", "throughput"},
		{"consume-cold-twice", firstRead, secondRead}, {"refill-rf3", "throughput"},
		{"catch-up", "throughput"}, {"catch-up-same", "throughput"}, {"catch-up-disk", "throughput"},
		{"serial", "rate", "p50"}, {"slow-disk-64", "rate"}, {"slow-disk-1000", "rate"},
		{"latency-1000", "p50", "p99"}, {"latency-half", "p50", "p99"}, {"latency-10000-rf3", "p50", "p99"},
		{"start", "time"}, {"start-stored", "time"}, {"failover-rf3", "time"}, {"hung-disk-rf3", "time"},
		{"idle-1", "RSS"}, {"idle-1000", "CPU", "RSS"},
	} {
		for _, figure := range figures[1:] {
			g := goal{figures[0] + ": " + figure + " / before", figures[0], figure, beforeName, "", 1 + tolerance}
			if slices.Contains([]string{"throughput", "rate", firstRead, secondRead}, figure) {
				g.bound = 1 - tolerance
			}
			all = append(all, g)
		}
	}
	return all
}

// goalResult is a goal with its measured value.
type goalResult struct {
	What           string  `json:"what"`
	Scenario       string  `json:"scenario"`
	Figure         string  `json:"figure"`
	System         string  `json:"system,omitempty"`
	Now            spread  `json:"now"`
	Goal           float64 `json:"goal"`
	HigherIsBetter bool    `json:"more_is_better"`
	EveryRound     bool    `json:"every_round,omitempty"`
	Reached        bool    `json:"reached"`
}

// evaluateGoals compares the rows with the goals. It omits goals that were not measured.
func evaluateGoals(goals []goal, rows []row) []goalResult {
	var all []goalResult
	for i := range goals {
		g := &goals[i]
		r := find(rows, g.scenario, g.figure)
		if r == nil {
			continue
		}
		if now, measured := g.now(r, rows); measured {
			reached := r.within(now.Median, g.bound)
			strict := g.system == kafkaName && slices.Contains(everyRound, g.scenario)
			if strict {
				reached = r.within(now.Low, g.bound) && r.within(now.High, g.bound)
			}
			all = append(all, goalResult{
				What: g.what, Scenario: g.scenario, Figure: g.figure, System: g.system,
				Now: now, Goal: g.bound, HigherIsBetter: r.HigherIsBetter, EveryRound: strict, Reached: reached,
			})
		}
	}
	return all
}

func find(rows []row, scenario, figure string) *row {
	at := slices.IndexFunc(rows, func(r row) bool { return r.Scenario == scenario && r.Figure == figure })
	if at < 0 {
		return nil
	}
	return &rows[at]
}

// now returns the measured value that g bounds: the figure in r, or a ratio of it.
func (g *goal) now(r *row, rows []row) (now spread, measured bool) {
	if g.system != "" {
		ratio, measured := r.Ratios[g.system]
		return ratio.spread, measured
	}
	unit := 1.0
	if g.baseline != "" {
		other := find(rows, g.baseline, g.figure)
		if other == nil {
			return spread{}, false
		}
		unit = stats.Median(other.Runs[chronikName])
	}
	own := r.Runs[chronikName]
	if len(own) == 0 || unit == 0 {
		return spread{}, false
	}
	now = spreadOf(own)
	return spread{now.Median / unit, now.Low / unit, now.High / unit}, true
}

// printGoals writes the results as a Markdown table, followed by those of the wanted goals that have none.
func printGoals(w io.Writer, results []goalResult, wanted []goal) {
	if len(results)+len(wanted) == 0 {
		return
	}
	fmt.Fprint(w, "\n| goal | now | wanted | |\n| --- | --- | --- | --- |\n")
	for _, r := range results {
		sign, word := "≤", "missed"
		if r.HigherIsBetter {
			sign = "≥"
		}
		if r.EveryRound {
			sign = "in every round " + sign
		}
		if r.Reached {
			word = "reached"
		}
		fmt.Fprintf(w, "| %s | %s | %s %g | %s |\n", r.What, r.Now, sign, r.Goal, word)
	}
	for _, g := range wanted {
		isItsResult := func(r goalResult) bool { return r.What == g.what && r.Scenario == g.scenario }
		if !slices.ContainsFunc(results, isItsResult) {
			fmt.Fprintf(w, "| %s | | %g | not measured |\n", g.what, g.bound)
		}
	}
}
