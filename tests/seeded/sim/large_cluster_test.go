package sim

import (
	"flag"
	"strings"
	"testing"
	"time"
)

var largeCluster = flag.Int("large", 30, "the nodes of TestLargeClusterRepairsAndBalances, a multiple of 3")

// The test logs the work of each phase, from which docs/reference/limits.md derives the limits of larger clusters.
func TestLargeClusterRepairsAndBalances(t *testing.T) {
	skipIfShort(t)
	nodes := *largeCluster
	o := options{racks: strings.Repeat("abc", nodes/3), topics: []topic{{"events", int32(4 * nodes), 3}}}
	o.peerSilence = 10 * time.Second // at the usual rate, the pings would be nearly all of the work
	scenario(t, o, func(w *world, load writers) {
		since, sent, version := epoch, 0, uint64(0)
		phase := func(name string) {
			t.Logf("%s: %v, %d connections, %d messages besides pings, %d metadata changes", name,
				w.scheduler.now.Sub(since).Round(time.Millisecond), len(w.wire.conns), w.wire.sent-sent, w.image.Version()-version)
			since, sent, version = w.scheduler.now, w.wire.sent, w.image.Version()
		}
		load.setPause(time.Hour)
		w.converge(0)
		phase("forming")
		w.pass(35 * time.Second)
		phase("settling")
		w.expectNoMove(30 * time.Second)
		phase("idle")
		dead := w.controller
		w.lose(dead)
		w.converge(0)
		phase("repair")
		w.revive(dead)
		w.converge(stillTime)
		phase("balancing")
		w.expectEven("replicas", 0.1, (*node).replicas)
		w.expectEven("leaders", 0.3, func(n *node) int { return len(load.ledBy(n)) })
		for _, one := range load { // they have paused, so that the counts leave them out
			one.write(w.scheduler.now)
		}
	})
}
