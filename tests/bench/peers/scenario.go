//go:build linux

package main

import (
	"context"
	"fmt"
	"slices"
)

// figures are what one run gave, by name.
type figures map[string]float64

// line is one figure of a scenario as it is reported.
type line struct {
	figure string
	unit   string
	more   bool               // more is better
	gross  map[string]float64 // bounds of Chronik's figure as a multiple of others'; the short form fails beyond
}

// scenario is something that every system does in turn.
type scenario struct {
	name  string
	about string
	on    bed
	lines []line
	// others are the systems that take part beside Chronik and Kafka: those that can do the same.
	others []string
	// cold scenarios come before the systems have been warmed up.
	cold bool
	// fixture, if set, makes what all rounds use, once for each system; it returns what takes it away.
	fixture fixture
	run     runs
	// long scenarios run three times at most.
	long bool
	// needs, if set, says why the scenario cannot run here: it is left out then, with a word.
	needs func(ctx context.Context, b *bench) error
}

type (
	fixture func(ctx context.Context, b *bench, s *system) (undo, error)
	runs    func(ctx context.Context, b *bench, s *system) (figures, error)
)

// undo takes away what a fixture has made.
type undo func(context.Context) error

func (sc *scenario) takes(s *system) bool {
	always := []string{chronikName, beforeName, kafkaName}
	return slices.Contains(always, s.name) || slices.Contains(sc.others, s.name)
}

const (
	chronikName = "chronik"
	beforeName  = "before" // another build of it, to see what a change has brought
	kafkaName   = "kafka"
	flushName   = "kafka-flush"
	floorName   = "floor"
)

// Beyond these the short form fails. On two cores that thirty other processes were using too, the medians of
// five short forms were 0.38 to 1.25 times the floor's rates, and 0.67 to 2.53 times its costs.
const (
	grossRate = 0.15
	grossCost = 4
)

// against is a set of bounds, by system.
type against = map[string]float64

var (
	fsyncing = []string{flushName, "nats", "nats-always"}
	everyone = append(fsyncing[:len(fsyncing):len(fsyncing)], floorName)
)

const diskBytes = "disk bytes written per byte"

// produceLines are what a produce scenario reports.
var produceLines = []line{
	{figure: "throughput", unit: "MiB/s", more: true, gross: against{floorName: grossRate}},
	{figure: "broker CPU", unit: "ms/MiB", gross: against{floorName: grossCost}},
	{figure: "client CPU", unit: "ms/MiB"},
	{figure: "peak RSS", unit: "MiB", gross: against{floorName: grossCost}},
	{figure: diskBytes, unit: ""},
}

// smallLines are what a scenario of small requests one by one reports.
var smallLines = []line{
	{figure: "rate", unit: "records/s", more: true, gross: against{floorName: grossRate}},
	{figure: "p50", unit: "µs"}, {figure: "p99", unit: "µs"},
}

var latencyLines = []line{
	{figure: "p50", unit: "ms"}, {figure: "p99", unit: "ms"}, {figure: "p99.9", unit: "ms"},
	{figure: "max", unit: "ms"}, {figure: "records lost or refused", unit: ""},
}

// scenarios in the order in which they run.
var scenarios = slices.Concat(idleScenarios(), []scenario{startScenario}, produceScenarios(),
	readScenarios(), tlsScenarios(), paceScenarios(), shareScenarios(), officialScenarios(), clusterScenarios(),
	slowScenarios())

// base is the case that the other floods differ from in one thing.
var base = flood{record: 1024, partitions: 6, acks: "all", compression: "none"}

// produceScenarios are the floods of one node.
func produceScenarios() []scenario {
	with := func(change func(*flood)) flood { f := base; change(&f); return f }
	of := func(name string, f flood, others ...string) scenario {
		return scenario{name: name, about: f.String(), on: single, lines: produceLines, others: others, run: f.run}
	}
	long := of("produce-1k-long", with(func(f *flood) { f.stretch = longer }))
	long.long, long.needs = true, roomForLong
	memory := of("produce-1k-memory", base)
	memory.on = inMemory
	all := []scenario{
		of("produce-1k", base, everyone...), long, memory,
		of("produce-100b", with(func(f *flood) { f.record = 100 }), fsyncing...),
		of("produce-10k", with(func(f *flood) { f.record = 10 << 10 }), fsyncing...),
		of("produce-acks1", with(func(f *flood) { f.acks = "1" })),
		of("produce-lz4", with(func(f *flood) { f.compression = "lz4" })),
	}
	for _, partitions := range []int{1, 10, 100, 1000, crowd} {
		one := of(fmt.Sprintf("produce-p%d", partitions),
			with(func(f *flood) { f.partitions, f.spread = partitions, true }))
		one.on, one.long = holding(partitions), partitions >= crowd
		all = append(all, one)
	}
	// Ten thousand partitions share the 64 MiB that the client buffers. With batches as small as theirs, ten
	// partitions show what comes from their number and what from the size of batches.
	return append(all, of("produce-p10-small",
		with(func(f *flood) { f.partitions, f.spread, f.batch = 10, true, 6<<10 })))
}

// readScenarios are consumers of one node.
func readScenarios() []scenario {
	lines := []line{
		{figure: "throughput", unit: "MiB/s", more: true},
		{figure: "broker CPU", unit: "ms/MiB", gross: against{floorName: grossCost}},
		{figure: "client CPU", unit: "ms/MiB"},
		{figure: "peak RSS", unit: "MiB"},
	}
	return []scenario{
		{
			name: "consume", about: "all records from the start, in the page cache", on: single, lines: lines,
			others: []string{floorName}, fixture: readFixture, run: consume,
		},
		{
			name: "consume-cold", about: "the same from the disk", on: single, lines: lines,
			others: []string{floorName}, fixture: readFixture, run: consumeCold,
		},
		{
			name: "consume-groups", about: "ten groups read it at the same time", on: single, lines: lines,
			fixture: readFixture, run: consumeGroups,
		},
		{name: "consume-tail", about: "read while it is flooded", on: single, lines: lines, run: consumeTail},
	}
}

// paceScenarios are about time on one node.
func paceScenarios() []scenario {
	return []scenario{
		{
			name: "serial", about: "one acks=all record of 100 B in flight", on: single, lines: smallLines,
			others: everyone, run: serial(1, 1),
		},
		{
			name: "connections-500", about: "the same on each of 500 connections", on: single, lines: smallLines,
			others: []string{flushName, floorName}, run: serial(500, 6),
		},
		{
			name: "latency-1000", about: "from due to received at 1,000 records of 1 KiB a second", on: single,
			lines: latencyLines, others: fsyncing, run: pace(1000),
		},
		{
			name: "latency-half", about: "the same at half of what the slower of the two takes", on: single,
			lines: latencyLines, run: paceHalf,
		},
	}
}

// slowScenarios show what waiting together for the disk gains where waiting costs something.
func slowScenarios() []scenario {
	var all []scenario
	for _, connections := range []int{64, 1000} {
		all = append(all, scenario{
			name: fmt.Sprintf("slow-disk-%d", connections), on: slowDisk, lines: smallLines,
			about: fmt.Sprintf("one acks=all record of 100 B in flight on each of %d connections, each sync %v longer",
				connections, slowDisk.slower),
			others: []string{flushName, floorName}, run: serial(connections, 6),
		})
	}
	return all
}

// clusterScenarios need three nodes.
func clusterScenarios() []scenario {
	wide := base
	wide.partitions, wide.spread, wide.stretch = 1000, true, longer
	return []scenario{
		{
			name: "produce-1k-rf3", about: base.String(), on: threeNodes, lines: produceLines, others: fsyncing,
			run: base.run,
		},
		{
			name: "produce-p1000-rf3", about: wide.String(), on: threeNodes, lines: produceLines, run: wide.run,
			long: true, needs: roomForLong,
		},
		{
			name: "serial-rf3", about: "one acks=all record of 100 B in flight", on: threeNodes, lines: smallLines,
			others: fsyncing, run: serial(1, 1),
		},
		{
			name: "latency-10000-rf3", about: "from due to received at 10,000 records of 1 KiB a second",
			on: threeNodes, lines: latencyLines, others: fsyncing, run: pace(10_000),
		},
		{
			name: "restart-rf3", about: "the same at 5,000 a second on one partition; a follower is killed",
			on: threeNodes, lines: latencyLines, run: paceRestart,
		},
		{
			name: "failover-rf3", about: "kill -9 of the leader to the next acknowledged write", on: threeNodes,
			lines: []line{{figure: "time", unit: "ms"}}, run: failover,
		},
	}
}
