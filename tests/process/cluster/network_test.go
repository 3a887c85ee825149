package cluster

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
	"github.com/chronik-go/chronik/tests/harness/wire"
)

func TestSlowLink(t *testing.T) {
	parallel(t)
	t.Run("delayed", func(t *testing.T) {
		slowLink(t, "one link delayed 200 ms", wire.Fault{Delay: 200 * time.Millisecond})
	})
	t.Run("lossy", func(t *testing.T) { slowLink(t, "one link losing 20 %", wire.Fault{Loss: 0.2}) })
}

// slowLink makes a fault on the link between a leader and a follower, in both directions, and checks that
// records are acknowledged while the fault lasts.
func slowLink(t *testing.T, what string, fault wire.Fault) {
	parallel(t)
	network := broken(t)
	c := newCluster(t, lab.Options{Network: network, Env: linksTimeOut, Warnings: []string{linkLost, controllerLost}})
	c.StartAll()
	follower := followerOf(c, loadPartitions)
	leader := c.AwaitInSync(lab.Patience, topic)[topic][0].Replicas[0]
	l := startLoad(t, options(c, loadPartitions, loadRate, loadBytes))
	d := watchDisk(t, l)
	awaitAcked(c, l, warmUp)
	var well, faulty []load.Window
	records := form(warmUp, 20*loadRate)
	for range form(3, 5) {
		well = append(well, awaitAcked(c, l, records))
		network.SetBoth(leader, follower.ID, fault)
		faulty = append(faulty, awaitAcked(c, l, max(records, pastElection)))
		network.Heal()
		c.AwaitInSync(lab.Patience, topic)
	}
	well = append(well, awaitAcked(c, l, records))
	compare(t, l, d, what, 1.3, well, faulty)
	finish(t, c, l)
}

// isolations are the ways to cut a node off from the two others.
var isolations = []struct {
	name        string
	in, out     bool
	onlyOneLink bool
}{
	{name: "both ways", in: true, out: true},
	{name: "nothing comes in", in: true},
	{name: "nothing goes out", out: true},
	{name: "from one node, both ways", in: true, out: true, onlyOneLink: true},
	{name: "from one node, nothing goes out", out: true, onlyOneLink: true},
}

func TestFollowerIsolated(t *testing.T) {
	parallel(t)
	network := broken(t)
	c := newCluster(t, lab.Options{Network: network, Env: linksTimeOut, Warnings: []string{linkLost, controllerLost}})
	c.StartAll()
	follower := followerOf(c, loadPartitions)
	c.AwaitInSync(lab.Patience, topic)
	o := options(c, loadPartitions, loadRate, loadBytes)
	// Clients reach every node throughout; the isolated one must not be the one they learn the leaders from.
	o.Seeds = slices.DeleteFunc(o.Seeds, func(seed string) bool { return seed == follower.Kafka })
	l := startLoad(t, o)
	var elections []error
	for i := range form(len(isolations), 10) {
		isolation := isolations[i%len(isolations)]
		elections = append(elections, withoutElections(t, func() error {
			before := preferredLeaders(c, topic)
			for _, other := range c.Members() {
				if other == follower || isolation.onlyOneLink && other.ID != before.view[topic][0].Leader {
					continue
				}
				network.Set(other.ID, follower.ID, wire.Fault{Cut: isolation.in})
				network.Set(follower.ID, other.ID, wire.Fault{Cut: isolation.out})
			}
			awaitAcked(c, l, form(pastElection, 5*loadRate))
			network.Heal()
			if err := before.changed(c); err != nil {
				return fmt.Errorf("%s: %w", isolation.name, err)
			}
			return nil
		}))
	}
	finish(t, c, l)
	electionsRow(t, "follower isolated and healed, also one way only: groups whose leader or term changed", elections...)
}

// TestLeaderIsolated cuts a leader off from the other nodes while the clients still reach it.
func TestLeaderIsolated(t *testing.T) {
	parallel(t)
	network := broken(t)
	c := newCluster(t, lab.Options{Network: network, Env: linksTimeOut, Warnings: []string{linkLost, controllerLost}})
	c.StartAll()
	c.Create(topic, loadPartitions, 3)
	o := options(c, loadPartitions, loadRate, loadBytes)
	o.AnswerTime = answerTime
	l := startLoad(t, o)
	random := seeded(t)
	var gaps []time.Duration
	for range form(2, 10) {
		node, led := victim(c, c.AwaitInSync(lab.Patience, topic), random)
		l.AwaitInFlight()
		cut := l.Now()
		for _, other := range c.Members() {
			if other != node {
				network.SetBoth(node.ID, other.ID, wire.Fault{Cut: true})
			}
		}
		awaitServed(c, l, led, cut)
		awaitServed(c, l, l.Partitions(), l.Now())
		gaps = append(gaps, l.Gap(led, load.Window{From: cut, To: l.Now()}))
		network.Heal()
	}
	finish(t, c, l)
	timeRow(t, "leader isolated while clients still reach it: unavailable", 1500*time.Millisecond, gaps...)
}
