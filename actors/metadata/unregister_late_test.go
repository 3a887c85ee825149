package metadata

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
)

// lateDisk holds up what a node writes to its log, so that things happen while an entry is on its way.
type lateDisk struct {
	w     *cluster
	disk  kit.Address
	delay time.Duration
	held  []heldWrite
}

type heldWrite struct {
	due     time.Time
	message any
}

// startWithLateDisk starts a node whose disk is as quick as any outside of run.
func (w *cluster) startWithLateDisk(id int32) *lateDisk {
	host := w.start(id).host
	d := &lateDisk{w: w, disk: host.wal}
	host.wal = kit.AddressFor("late", func(m any) {
		if d.delay == 0 {
			d.disk.Tell(m)
			return
		}
		d.held = append(d.held, heldWrite{w.world.Clock.Now().Add(d.delay), m})
	})
	return d
}

// run lets time pass with writes of 30 ms. The leavers stop the moment they see that they are unregistered.
func (d *lateDisk) run(duration time.Duration, leavers ...int32) {
	clock := d.w.world.Clock
	d.delay = 30 * time.Millisecond
	for end := clock.Now().Add(duration); clock.Now().Before(end); {
		for _, id := range leavers {
			if m := d.w.nodes[id]; m.running && m.current.Image().Broker(id) == nil {
				d.w.crash(id)
			}
		}
		for ; len(d.held) > 0 && !d.held[0].due.After(clock.Now()); d.held = d.held[1:] {
			d.disk.Tell(d.held[0].message)
		}
		if !d.w.world.Step() {
			clock.Advance(5 * time.Millisecond)
		}
	}
}

// recover makes the disk quick again.
func (d *lateDisk) recover() {
	for d.delay = 0; len(d.held) > 0; d.held = d.held[1:] {
		d.disk.Tell(d.held[0].message)
	}
}

// Of five brokers two are away and have no vote. Two more are removed at about the same time, and the end of the first
// removal must not give the second leaver its vote back: the last broker could decide nothing any more.
func TestTwoRemovalsAtOnceGiveNoVoteBack(t *testing.T) {
	five := []int32{1, 2, 3, 4, 5}
	for _, apart := range []time.Duration{0, 10 * time.Millisecond, 50 * time.Millisecond, 150 * time.Millisecond} {
		inCluster(t, seedOf(t), five, func(w *cluster) {
			disk, one := w.startWithLateDisk(1), w.nodes[1]
			for _, id := range five[1:] {
				w.start(id)
			}
			w.eventually(time.Second, "a cluster is formed", func() bool { return w.formed(five...) })
			w.advance(time.Second)
			for _, id := range []int32{4, 5} {
				w.wipe(id)
				w.advance(100 * time.Millisecond)
				w.start(id)
				for one.current.Image().Broker(id).Incarnation == 1 {
					if !w.world.Step() {
						w.world.Clock.Advance(time.Millisecond)
					}
				}
				w.crash(id) // before it has anything
				w.advance(2 * time.Second)
			}
			w.checkVoters(1, 2, 3)
			one.ask(controller.UnregisterBroker{ID: 2})
			disk.run(apart)
			one.ask(controller.UnregisterBroker{ID: 3})
			disk.run(3*time.Second, 2, 3)
			disk.recover()
			w.checkVoters(1)
			if left := len(one.current.Image().Brokers()); left != 3 {
				t.Errorf("%v apart: got %d brokers, want 3", apart, left)
			}
		})
	}
}

// The time of a removal is over at each of its steps, and also while its entry is on the way to the disk.
func TestRemovalThatTimesOutOnItsWayGivesNoVoteBack(t *testing.T) {
	seed, removed := seedOf(t), map[bool]int{}
	for timeout := 10 * time.Millisecond; timeout < 400*time.Millisecond; timeout += 10 * time.Millisecond {
		inCluster(t, seed, []int32{1, 2}, func(w *cluster) {
			disk, one, two := w.startWithLateDisk(1), w.nodes[1], w.start(2)
			w.eventually(time.Second, "a cluster is formed", func() bool { return w.formed(1, 2) })
			w.advance(time.Second)
			one.metadata.Tell(Submit{
				Request: controller.UnregisterBroker{ID: 2}, Timeout: timeout, ReplyTo: one.caller.Address, Token: 999,
			})
			disk.run(3*time.Second, 2)
			disk.recover()
			if removed[!two.running]++; two.running {
				w.checkVoters(1, 2)
			} else {
				w.checkVoters(1)
			}
		})
	}
	if removed[true] == 0 || removed[false] == 0 {
		t.Errorf("%d removals were made and %d were not, want some of each", removed[true], removed[false])
	}
}

// The image still has a replica on the broker and refuses its removal; the end of the log has none and would allow it.
func TestRemovalRightBehindTheLastReplicaWaitsForTheVote(t *testing.T) {
	inCluster(t, seedOf(t), []int32{1, 2}, func(w *cluster) {
		disk, one, two := w.startWithLateDisk(1), w.nodes[1], w.start(2)
		w.eventually(time.Second, "a cluster is formed", func() bool { return w.formed(1, 2) })
		w.advance(time.Second)
		if _, err := one.do(controller.CreateTopic{Name: "a", Partitions: 1, ReplicationFactor: 2}); err != nil {
			t.Fatal(err)
		}
		one.ask(controller.DeleteTopic{Name: "a"})
		disk.run(10 * time.Millisecond)
		one.ask(controller.UnregisterBroker{ID: 2})
		disk.run(5*time.Second, 2)
		disk.recover()
		if w.checkVoters(1); two.running {
			t.Error("broker 2 is not removed")
		}
	})
}

// Each of two brokers is asked to leave, through either. One of them has to stay for the other one to go.
func TestOfTwoBrokersThatLeaveAtOnceOneStays(t *testing.T) {
	for _, via := range [][2]int32{{1, 1}, {1, 2}, {2, 1}, {2, 2}} {
		inCluster(t, seedOf(t), []int32{1, 2}, func(w *cluster) {
			disk, one, two := w.startWithLateDisk(1), w.nodes[1], w.start(2)
			w.eventually(time.Second, "a cluster is formed", func() bool { return w.formed(1, 2) })
			w.advance(time.Second)
			w.nodes[via[0]].ask(controller.UnregisterBroker{ID: 1})
			w.nodes[via[1]].ask(controller.UnregisterBroker{ID: 2})
			disk.run(3*time.Second, 1, 2)
			disk.recover()
			switch {
			case one.running == two.running:
				t.Errorf("via %v: both brokers run: %t; want one of them to", via, one.running)
			case one.running:
				w.checkVoters(1)
			default:
				w.checkVoters(2)
			}
		})
	}
}
