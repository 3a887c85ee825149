//go:build linux

package main

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// figures are the values that one run measured, by name.
type figures map[string]float64

// metric describes one figure that a scenario reports.
type metric struct {
	figure         string
	unit           string
	higherIsBetter bool
	limits         map[string]float64 // bounds on the ratio to each system, beyond which -short fails
}

// scenario is a workload that the systems run in turn.
type scenario struct {
	name    string
	about   string
	on      testbed
	metrics []metric
	// others are the systems that run the scenario in addition to Chronik and Kafka.
	others []string
	// only, if set, names all systems that run the scenario.
	only []string
	// cold scenarios come before the systems have been warmed up.
	cold bool
	// fixture, if set, creates the state that all rounds use, once for each system.
	fixture fixture
	// sharesFixture marks neighbours with the same fixture, which their runs do not change.
	sharesFixture bool
	// keepFixture says that the next scenario that runs is such a neighbour.
	keepFixture bool
	run         runFunc
	// newChronik says that each run starts a new node of Chronik, and uses the shared nodes of other systems.
	newChronik bool
	// restartsNodes says that a run kills or freezes nodes, so that no warm-up would last.
	restartsNodes bool
	// required makes it a failure if this machine cannot run the scenario.
	required bool
	// longFor names the systems for which the scenario is a long one.
	longFor []string
	// long scenarios run three times at most.
	long bool
	// once limits the scenario to one round.
	once bool
	// allRounds lifts the limit of three rounds from a scenario without a goal.
	allRounds bool
	// extraTime, if set, returns how much longer than runTimeout a run or the fixture may take.
	extraTime func(b *bench) time.Duration
	// withoutKafka excludes Kafka.
	withoutKafka bool
	// needs, if set, returns an error if the scenario cannot run here. The scenario is then skipped.
	needs func(ctx context.Context, b *bench) error
}

type (
	fixture func(ctx context.Context, b *bench, s *system) (cleanupFunc, error)
	runFunc func(ctx context.Context, b *bench, s *system) (figures, error)
)

// cleanupFunc removes what a fixture has created.
type cleanupFunc func(context.Context) error

func (sc *scenario) includes(s *system) bool {
	if sc.only != nil {
		return slices.Contains(sc.only, s.name)
	}
	if s.name == kafkaName {
		return !sc.withoutKafka
	}
	return s.name == chronikName || s.name == beforeName || slices.Contains(sc.others, s.name)
}

const (
	chronikName = "chronik"
	beforeName  = "before" // the last release of Chronik, or a later build
	kafkaName   = "kafka"
	flushName   = "kafka-flush"
	natsName    = "nats"
	floorName   = "floor"
)

// -short fails beyond these ratios to the floor. They allow for a busy machine: on two cores shared with
// thirty other processes, rates fall to about 0.4 times the floor's and costs rise to about 2.5 times.
const (
	minRateRatio = 0.15
	maxCostRatio = 4
)

// bySystem is a set of bounds, by system.
type bySystem = map[string]float64

var (
	flushAndNATS = []string{flushName, natsName, "nats-always"}
	everyone     = append(flushAndNATS[:len(flushAndNATS):len(flushAndNATS)], floorName)
)

const diskBytes = "disk bytes written per byte"

// produceMetrics are what a produce scenario reports.
var produceMetrics = []metric{
	{figure: "throughput", unit: "MiB/s", higherIsBetter: true, limits: bySystem{floorName: minRateRatio}},
	{figure: "broker CPU", unit: "ms/MiB", limits: bySystem{floorName: maxCostRatio}},
	{figure: "client CPU", unit: "ms/MiB"},
	{figure: "peak RSS", unit: "MiB", limits: bySystem{floorName: maxCostRatio}},
	{figure: diskBytes, unit: ""},
}

// smallMetrics are what a scenario of small requests one by one reports.
var smallMetrics = []metric{
	{figure: "rate", unit: "records/s", higherIsBetter: true, limits: bySystem{floorName: minRateRatio}},
	{figure: "p50", unit: "µs"}, {figure: "p99", unit: "µs"},
}

var latencyMetrics = []metric{
	{figure: "p50", unit: "ms"}, {figure: "p99", unit: "ms"}, {figure: "p99.9", unit: "ms"},
	{figure: "max", unit: "ms"}, {figure: "records lost or refused", unit: ""},
}

// scenarios in the order in which they run.
var scenarios = slices.Concat(idleScenarios(), []scenario{startScenario}, produceScenarios(),
	readScenarios(), catchUpScenarios(), tlsScenarios(), paceScenarios(), shareScenarios(), officialScenarios(),
	everydayScenarios(), lightScenarios("", single), largeGroupScenarios(), sustainedScenarios(),
	clusterCPUScenarios(), lightScenarios("rf3-", threeNodes), clusterScenarios(), slowScenarios(),
	groupCommitScenarios(), dedicatedScenarios(), []scenario{hungDiskScenario}, steadyScenarios())

// base is the case that the other floods differ from in one thing.
var base = flood{record: 1024, partitions: 6, acks: "all", compression: "none"}

// produceScenarios are the floods of one node.
func produceScenarios() []scenario {
	with := func(change func(*flood)) flood { f := base; change(&f); return f }
	of := func(name string, f flood, others ...string) scenario {
		return scenario{
			name: name, about: f.String(), on: single, metrics: produceMetrics, others: others, run: f.run,
		}
	}
	long := of("produce-1k-long", with(func(f *flood) { f.durationFactor = longRunFactor }))
	long.long, long.needs = true, checkSpaceForLongRun
	memory := of("produce-1k-memory", base)
	memory.on = inMemory
	first := of("produce-1k", base, everyone...)
	first.longFor = flushAndNATS
	all := []scenario{
		first, long, memory,
		of("produce-100b", with(func(f *flood) { f.record = 100 }), flushAndNATS...),
		of("produce-10k", with(func(f *flood) { f.record = 10 << 10 }), flushAndNATS...),
		of("produce-acks1", with(func(f *flood) { f.acks = "1" })),
		of("produce-lz4", with(func(f *flood) { f.compression = "lz4" })),
	}
	for _, partitions := range []int{1, 10, 100, 1000, maxPartitions} {
		one := of(fmt.Sprintf("produce-p%d", partitions),
			with(func(f *flood) { f.partitions, f.spread = partitions, true }), floorName)
		one.on, one.long = testbedFor(partitions), partitions >= maxPartitions
		all = append(all, one)
	}
	// Ten thousand partitions share the 64 MiB that the client buffers. With batches as small as theirs, ten
	// partitions show what comes from their number and what from the size of batches.
	return append(all, of("produce-p10-small",
		with(func(f *flood) { f.partitions, f.spread, f.batch = 10, true, 6<<10 })))
}

// readScenarios are consumers of one node.
func readScenarios() []scenario {
	metrics := []metric{
		{figure: "throughput", unit: "MiB/s", higherIsBetter: true},
		{figure: "broker CPU", unit: "ms/MiB", limits: bySystem{floorName: maxCostRatio}},
		{figure: "client CPU", unit: "ms/MiB"},
		{figure: "peak RSS", unit: "MiB"},
	}
	return []scenario{
		{
			name: "consume", about: "all records from the start, in the page cache", on: single, metrics: metrics,
			others: []string{floorName}, fixture: readFixture, sharesFixture: true, run: consume,
		},
		{
			name: "consume-cold", about: "the same from the disk", on: single, metrics: metrics,
			others: []string{floorName}, fixture: readFixture, sharesFixture: true, run: consumeCold,
		},
		{
			name: "consume-behind", about: "the same while another topic is flooded", on: single,
			metrics: []metric{
				{figure: "throughput", unit: "MiB/s", higherIsBetter: true},
				{figure: "throughput of the producer", unit: "MiB/s", higherIsBetter: true},
			},
			fixture: readFixture, sharesFixture: true, run: consumeBehind,
		},
		{
			name: "consume-groups", about: "ten groups read it at the same time", on: single, metrics: metrics,
			fixture: readFixture, run: consumeGroups,
		},
		{name: "consume-tail", about: "read while it is flooded", on: single, metrics: metrics, run: consumeTail},
	}
}

// paceScenarios measure latency on one node.
func paceScenarios() []scenario {
	return []scenario{
		{
			name: "serial", about: "one acks=all record of 100 B in flight", on: single, metrics: smallMetrics,
			others: everyone, run: serial(1, 1),
		},
		{
			name: "connections-500", about: "the same on each of 500 connections", on: single, metrics: smallMetrics,
			others: []string{flushName, floorName}, run: serial(500, 6),
		},
		{
			name: "latency-1000", about: "from due to received at 1,000 records of 1 KiB a second", on: single,
			metrics: latencyMetrics, others: flushAndNATS, run: pace(1000),
		},
		{
			name: "latency-half", about: "the same at half of what the slower of the two takes", on: single,
			metrics: latencyMetrics, run: paceHalf,
		},
	}
}

// slowScenarios measure group commit on a disk with slow fsyncs.
func slowScenarios() []scenario {
	var all []scenario
	for _, connections := range []int{64, 1000} {
		all = append(all, scenario{
			name: fmt.Sprintf("slow-disk-%d", connections), on: slowDisk, metrics: smallMetrics,
			about: fmt.Sprintf("one acks=all record of 100 B in flight on each of %d connections, each sync %v longer",
				connections, slowDisk.syncDelay),
			others: []string{flushName, floorName}, run: serial(connections, 6),
		})
	}
	return all
}

// clusterScenarios need three nodes.
func clusterScenarios() []scenario {
	wide := base
	wide.partitions, wide.spread, wide.durationFactor = 1000, true, longRunFactor
	return []scenario{
		{
			name: "produce-1k-rf3", about: base.String(), on: threeNodes, metrics: produceMetrics,
			others: flushAndNATS, longFor: flushAndNATS, run: base.run,
		},
		{
			name: "produce-p1000-rf3", about: wide.String(), on: threeNodes, metrics: produceMetrics, run: wide.run,
			long: true, needs: checkSpaceForLongRun,
		},
		smallBatchScenario,
		{
			name: "serial-rf3", about: "one acks=all record of 100 B in flight", on: threeNodes, metrics: smallMetrics,
			others: flushAndNATS, run: serial(1, 1),
		},
		{
			name: "latency-10000-rf3", about: "from due to received at 10,000 records of 1 KiB a second",
			on: threeNodes, metrics: latencyMetrics, others: flushAndNATS, run: pace(10_000),
		},
		{
			name: "restart-rf3", about: "the same at 5,000 a second on one partition; a follower is killed",
			on: threeNodes, metrics: latencyMetrics, run: paceRestart, restartsNodes: true,
		},
		{
			name: "failover-rf3", about: "kill -9 of the leader to the next acknowledged write", on: threeNodes,
			metrics: []metric{{figure: "time", unit: "ms"}}, run: failover, longFor: []string{kafkaName},
			restartsNodes: true,
		},
	}
}
