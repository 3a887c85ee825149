package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
)

// The bounds in this file are those of tests/cluster/README.md, in virtual time.

// diskTime is the mean time that the write-ahead log waits for its disk.
const diskTime = time.Millisecond

// threeCopies has a leader on each of three nodes.
var threeCopies = []topic{{"events", 3, 3}}

// trials returns how often a test repeats its fault.
func trials(full int) int {
	if testing.Short() {
		return min(full, 3)
	}
	return full
}

// scripted runs a script on three nodes that are off at first and have the default settings for storage.
func scripted(t *testing.T, seed int, topics []topic, script func(*world)) {
	t.Helper()
	o := options{seed: uint64(seed), nodes: 3, topics: topics, largeFiles: true}
	if topics[0].replicas == 2 {
		o.minISR = "1" // by default two copies refuse writes while one is down
	}
	if *verbose {
		o.log = t.Output()
	}
	o.script = func(w *world) {
		w.wire.resets = true
		for _, n := range w.nodes {
			n.disk.slow = diskTime
		}
		script(w)
	}
	if r := simulate(t, o); r.broken != nil {
		t.Fatalf("seed %d: %v\n%s", seed, r.broken, lastOf(r.story))
	}
}

// form starts all nodes and creates the topics. It returns when all replicas are in sync and the preferred ones
// lead, so that no leadership moves by itself afterwards.
func (w *world) form() {
	for _, n := range w.cluster {
		n.start()
	}
	w.must("all nodes serve", w.serving)
	w.createTopics()
	w.awaitPartitions("the preferred replicas lead", w.cluster, func(p kmsg.MetadataResponseTopicPartition) bool {
		return p.Leader == p.Replicas[0] && len(p.ISR) == len(p.Replicas)
	})
}

// atMost fails the test if the longest of some times is above a bound.
func atMost(t *testing.T, what string, bound time.Duration, times ...time.Duration) {
	t.Helper()
	report := t.Logf
	if slices.Max(times) > bound {
		report = t.Errorf
	}
	report("%s: got %v, want at most %v", what, slices.Max(times).Round(time.Microsecond), bound)
}

// metadataTerms returns the terms in which the metadata log has had a leader.
func (w *world) metadataTerms() (terms []uint64) {
	for key := range w.terms {
		if key.group == uint64(image.MetadataGroup) {
			terms = append(terms, key.term)
		}
	}
	return terms
}

// checkOneElection fails the run unless the metadata log has had one election, in term 1 or 2.
func (w *world) checkOneElection() {
	if terms := w.metadataTerms(); len(terms) != 1 || terms[0] > 2 {
		w.violate("got leaders of the metadata in the terms %v, want one, in term 1 or 2", terms)
	}
}

// others returns the nodes of the cluster but one.
func (w *world) others(but *node) []*node {
	return slices.DeleteFunc(slices.Clone(w.cluster), func(n *node) bool { return n == but })
}

// leaderOf returns the node that leads a partition of the run; larger numbers wrap around.
func (w *world) leaderOf(partition int) *node {
	return w.nodes[w.hints[w.places[partition%len(w.places)]].node-1]
}

// follower returns a node that leads no partition. There must be fewer partitions than nodes.
func (w *world) follower() *node {
	return w.cluster[slices.IndexFunc(w.cluster, func(n *node) bool {
		for i := range w.places {
			if w.leaderOf(i) == n {
				return false
			}
		}
		return true
	})]
}

func TestNodesStartedTogetherAcknowledgeSoon(t *testing.T) {
	var took []time.Duration
	for seed := range trials(20) {
		scripted(t, seed, threeCopies, func(w *world) {
			for _, n := range w.cluster {
				n.start()
			}
			w.createTopics()
			w.startWriters()
			w.must("all nodes serve", w.serving)
			took = append(took, w.scheduler.now.Sub(epoch))
			w.checkOneElection()
		})
	}
	atMost(t, "first write to each partition", 1500*time.Millisecond, took...)
}

func TestStartsInAnyOrderTakeOneElection(t *testing.T) {
	for seed := range trials(20) {
		scripted(t, seed, threeCopies, func(w *world) {
			for _, n := range w.nemesis.shuffled() {
				if n.start(); w.scheduler.chance(0.5) {
					w.pass(w.scheduler.between(0, time.Second))
				}
			}
			w.createTopics()
			w.awaitInSync()
			w.pass(5 * time.Second)
			w.checkOneElection()
		})
	}
}

func TestNodesStartedApartFormWithTheLastOne(t *testing.T) {
	var led, served []time.Duration
	for seed := range trials(10) {
		scripted(t, seed, threeCopies, func(w *world) {
			for _, n := range w.cluster[:2] {
				n.start()
				w.pass(2 * time.Second)
			}
			if len(w.metadataTerms()) > 0 {
				w.violate("two empty nodes of three elect a leader by themselves")
			}
			started := w.scheduler.now
			w.cluster[2].start()
			w.must("the metadata has a leader", func() bool { return len(w.metadataTerms()) > 0 })
			led = append(led, w.scheduler.now.Sub(started))
			w.must("all nodes serve", w.serving)
			served = append(served, w.scheduler.now.Sub(started))
			w.checkOneElection()
		})
	}
	atMost(t, "leader of the metadata", 500*time.Millisecond, led...)
	atMost(t, "the third node serves", 700*time.Millisecond, served...)
}

// outages repeats a fault of a leader's node under load, and returns for each time how long partitions were
// unavailable, the longest last. The fault returns its repair, which runs when all partitions acknowledge again.
func outages(t *testing.T, topics []topic, times int, fault func(*world, *node) (repair func())) []time.Duration {
	t.Helper()
	var gaps []time.Duration
	scripted(t, 1, topics, func(w *world) {
		w.form()
		load := w.startWriters()
		for i := 0; i < trials(times) && w.broken == nil; i++ {
			w.pass(w.scheduler.between(time.Second, 2*time.Second))
			from := w.scheduler.now
			repair := fault(w, w.leaderOf(i))
			w.awaitAcks(load)
			gaps = append(gaps, load.unavailable(from))
			repair()
			w.awaitInSync()
		}
		w.stopWriters(load)
	})
	slices.Sort(gaps)
	return gaps
}

func kill(_ *world, n *node) (repair func()) {
	n.crash("it is killed")
	return n.start
}

func TestFailoverAfterAKill(t *testing.T) {
	gaps := outages(t, threeCopies, 20, kill)
	atMost(t, "unavailable, p50", 300*time.Millisecond, gaps[len(gaps)/2])
	atMost(t, "unavailable", 1500*time.Millisecond, gaps...)
}

func TestFailoverWithTwoCopiesAfterAKill(t *testing.T) {
	atMost(t, "unavailable", 500*time.Millisecond, outages(t, []topic{{"events", 3, 2}}, 20, kill)...)
}

// freezeTime is longer than any failover takes, and shorter than leaderships take to move back.
const freezeTime = 2 * time.Second

func TestFailoverAfterAFreeze(t *testing.T) {
	atMost(t, "unavailable", 1500*time.Millisecond, outages(t, threeCopies, 10, func(w *world, n *node) func() {
		n.process.freeze(freezeTime)
		return func() {
			w.must("the node thaws", func() bool { return !n.process.frozen })
			elections := len(w.terms)
			if w.awaitInSync(); len(w.terms) > elections {
				w.violate("got %d elections after node %d has thawed, want none", len(w.terms)-elections, n.id)
			}
			// The next trial lies between two preferred leader elections, which would count as elections.
			const interval = replicamanager.DefaultBalanceInterval
			w.pass(interval - w.scheduler.now.Sub(epoch)%interval)
		}
	})...)
}

func TestFailoverOfALeaderThatOnlyClientsReach(t *testing.T) {
	atMost(t, "unavailable", 1500*time.Millisecond, outages(t, threeCopies, 10, func(w *world, n *node) func() {
		w.nemesis.alone(n)
		return w.nemesis.unblock
	})...)
}

func TestWholeClusterServesSoonAfterAKill(t *testing.T) {
	atMost(t, "unavailable", 1500*time.Millisecond, outages(t, threeCopies, 10, func(w *world, _ *node) func() {
		for _, n := range w.cluster {
			n.crash("all are killed")
		}
		for _, n := range w.cluster {
			n.start()
		}
		return func() {}
	})...)
}

// longestWait returns the longest wait of a record while something is done to a cluster under load.
func longestWait(t *testing.T, do func(*world)) (longest time.Duration) {
	t.Helper()
	scripted(t, 1, threeCopies, func(w *world) {
		w.form()
		load := w.startWriters()
		from := w.scheduler.now
		do(w)
		w.awaitAcks(load)
		longest = slices.Max(append(load.waits(from), 0))
		w.stopWriters(load)
	})
	return longest
}

func TestRollingRestartHardlyDelaysWrites(t *testing.T) {
	atMost(t, "longest wait", 300*time.Millisecond, longestWait(t, func(w *world) {
		for i := 0; i < trials(15) && w.broken == nil; i++ {
			n := w.cluster[i%3]
			w.stopInOrder(n)
			n.start()
			w.awaitInSync()
			w.pass(time.Second)
		}
	}))
}

func TestReplacedDiskHardlyDelaysWrites(t *testing.T) {
	atMost(t, "longest wait", time.Second, longestWait(t, func(w *world) {
		w.pass(time.Second)
		n := w.leaderOf(0)
		n.wipe()
		n.start()
		w.awaitInSync()
	}))
}

func TestFollowerLeavesTheISR(t *testing.T) {
	var frozen, killed []time.Duration
	for seed := range trials(10) {
		scripted(t, seed, ordinaryTopics, func(w *world) {
			w.form()
			n := w.follower()
			untilOut := func(fault func()) time.Duration {
				w.pass(w.scheduler.between(time.Second, 2*time.Second))
				from := w.scheduler.now
				fault()
				w.awaitPartitions("the follower is out", w.others(n), func(p kmsg.MetadataResponseTopicPartition) bool {
					return !slices.Contains(p.ISR, n.id) && slices.Equal(p.OfflineReplicas, []int32{n.id})
				})
				return w.scheduler.now.Sub(from)
			}
			frozen = append(frozen, untilOut(func() { n.process.freeze(freezeTime) }))
			w.awaitInSync()
			killed = append(killed, untilOut(func() { n.crash("it is killed") }))
		})
	}
	atMost(t, "a frozen follower is reported out of sync and offline", time.Second, frozen...)
	atMost(t, "a killed follower is reported out of sync and offline", 300*time.Millisecond, killed...)
}

// partitionElections returns how many elections there have been in groups of partitions.
func (w *world) partitionElections() int { return len(w.terms) - len(w.metadataTerms()) }

// With constant delays every write takes the same time, so a single one that waits for the follower shows.
func TestNoWriteWaitsForAFrozenFollower(t *testing.T) {
	var well, frozen []time.Duration
	scripted(t, 1, ordinaryTopics, func(w *world) {
		w.wire.least = w.wire.most
		for _, n := range w.nodes {
			n.disk.slow = 0
		}
		w.form()
		load := w.startWriters()
		w.awaitAcks(load)
		w.pass(time.Second)
		well = load.waits(w.scheduler.now.Add(-time.Second / 2))
		from, elections := w.scheduler.now, w.partitionElections()
		length := time.Duration(trials(60)) * time.Second
		w.follower().process.freeze(length)
		w.pass(length)
		w.awaitInSync()
		w.awaitAcks(load)
		frozen = load.waits(from)
		if got := w.partitionElections() - elections; got > 0 {
			w.violate("got %d elections, want none", got)
		}
		w.stopWriters(load)
	})
	atMost(t, fmt.Sprintf("longest of %d writes", len(frozen)), slices.Min(well)*12/10, frozen...)
}

func TestFollowerThatIsCutOffCausesNoElection(t *testing.T) {
	scripted(t, 1, ordinaryTopics, func(w *world) {
		w.form()
		load, n, elections := w.startWriters(), w.follower(), w.partitionElections()
		for i := range trials(10) {
			for _, other := range w.others(n) { // both ways, then only outwards, then only inwards
				if i%3 != 2 {
					w.nemesis.block(n, other)
				}
				if i%3 != 1 {
					w.nemesis.block(other, n)
				}
			}
			w.pass(3 * time.Second)
			w.nemesis.unblock()
			w.awaitInSync()
		}
		if got := w.partitionElections() - elections; got > 0 {
			w.violate("got %d elections, want none", got)
		}
		w.stopWriters(load)
	})
}
