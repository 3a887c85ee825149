package cluster

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
)

// victim is a node that leads a partition, with all partitions that it leads.
func victim(c *lab.Cluster, view lab.View, random *rand.Rand) (*lab.Node, []int32) {
	id := view[topic][random.IntN(len(view[topic]))].Leader
	return c.Node(id), lab.LedBy(id, view[topic])
}

// killLeader kills a node and returns for how long the given partitions were unavailable.
func killLeader(c *lab.Cluster, l *load.Load, node *lab.Node, partitions []int32) time.Duration {
	l.AwaitInFlight()
	killed := l.Now()
	node.Kill()
	awaitServed(c, l, partitions, killed)
	awaitServed(c, l, l.Partitions(), l.Now()) // The records that were sent meanwhile are acknowledged too.
	return l.Gap(partitions, load.Window{From: killed, To: l.Now()})
}

func TestLeaderKilled(t *testing.T) {
	parallel(t)
	random := seeded(t)
	c := running(t, lab.Options{Warnings: []string{linkLost, controllerLost}}, loadPartitions)
	l := startLoad(t, options(c, loadPartitions, loadRate, loadBytes))
	second := startLibrdkafka(t, c)
	awaitAcked(c, l, warmUp)
	var gaps []time.Duration
	for range form(4, 20) {
		node, led := victim(c, c.AwaitInSync(lab.Patience, topic), random)
		gaps = append(gaps, killLeader(c, l, node, led))
		node.Start()
		awaitAcked(c, l, warmUp)
	}
	c.AwaitInSync(lab.Patience, topic)
	second.finish()
	lost := finish(t, c, l)
	timeRow(t, "leader killed with -9, acks=all: unavailable, p50", 300*time.Millisecond, median(gaps))
	timeRow(t, "leader killed with -9, acks=all: unavailable, longest", 1500*time.Millisecond, gaps...)
	row(t, "leader killed with -9: records lost, repeated or out of order", "0", lost == nil, "%s", outcome(lost, l))
}

func killAll(c *lab.Cluster) {
	for _, n := range c.Running() {
		n.Kill()
	}
}

func TestWholeClusterKilled(t *testing.T) {
	parallel(t)
	c := running(t, lab.Options{Warnings: []string{linkLost, controllerLost}}, loadPartitions)
	l := startLoad(t, options(c, loadPartitions, loadRate, loadBytes))
	awaitAcked(c, l, warmUp)
	var gaps []time.Duration
	for range form(2, 10) {
		awaitServed(c, l, l.Partitions(), l.Now())
		l.AwaitInFlight()
		killAll(c)
		for _, n := range c.Members() {
			n.Launch()
		}
		started := l.Now()
		awaitServed(c, l, l.Partitions(), started)
		gaps = append(gaps, l.Gap(l.Partitions(), load.Window{From: started, To: l.Now()}))
		for _, n := range c.Members() {
			n.AwaitReady()
		}
	}
	c.AwaitInSync(lab.Patience, topic)
	lost := finish(t, c, l)
	timeRow(t, "whole cluster killed with -9 and started: serving after the last start", 1500*time.Millisecond, gaps...)
	row(t, "whole cluster killed with -9: acknowledged records lost, repeated or out of order", "0", lost == nil,
		"%s", outcome(lost, l))
}

func TestRollingRestart(t *testing.T) {
	parallel(t)
	c := running(t, lab.Options{Warnings: []string{linkLost, controllerLost}}, loadPartitions)
	l := startLoad(t, options(c, loadPartitions, loadRate, loadBytes))
	second := startLibrdkafka(t, c)
	awaitAcked(c, l, warmUp)
	begun := l.Now()
	for range form(1, 5) {
		for _, n := range c.Members() {
			l.AwaitInFlight()
			from := l.Now()
			n.Stop()
			stopped := l.Now()
			n.Start()
			c.AwaitInSync(lab.Patience, topic)
			awaitAcked(c, l, warmUp)
			t.Logf("node %d: while it stopped: %s; afterwards: %s", n.ID, l.Summarize(load.Window{From: from, To: stopped}),
				l.Summarize(load.Window{From: stopped, To: l.Now()}))
		}
	}
	awaitServed(c, l, l.Partitions(), l.Now())
	worst := l.Summarize(load.Window{From: begun, To: l.Now()}).Max
	second.finish()
	lost := finish(t, c, l)
	timeRow(t, "rolling restart by SIGTERM under load: longest wait of a record", 300*time.Millisecond, worst)
	row(t, "rolling restart by SIGTERM under load: errors of producers", "0", lost == nil, "%s", outcome(lost, l))
}
