package placement_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
)

var layouts = []string{"abc", "aabc", "aaabc", "aabbcc", "aaabbbccc", "aaaaabcd", "abcde"}

func TestNewPartitionsSurviveAnyRackAlsoWhileANodeRestarts(t *testing.T) {
	for _, racks := range layouts {
		for restarting := range int32(len(racks) + 1) {
			c := newCluster(t, racks)
			c.down[restarting] = time.Second
			c.create(30, 3, nil)
			c.create(30, 2, nil)
			for _, p := range c.partitions {
				seen := map[byte]bool{}
				for _, id := range image.BrokersOf(p.Voters()) {
					seen[racks[id-1]] = true
				}
				if len(seen) != 3 || c.leader(p) != p.Preferred().Broker() {
					t.Fatalf("%s without node %d: voters %v", racks, restarting, image.BrokersOf(p.Voters()))
				}
			}
		}
	}
}

func TestNewTopicsNeedNoMoves(t *testing.T) {
	for _, racks := range append(layouts, "----", "-----", "---------") {
		for _, size := range []int{1, 3, 6, 50} {
			c := newCluster(t, racks)
			for range 200 / size {
				c.create(size, 3, nil)
				c.settle()
			}
			if c.copied > 0 {
				t.Errorf("%s, topics of %d partitions: %d replicas moved", racks, size, c.copied)
			}
		}
	}
}

func TestVotersSurviveAnyRack(t *testing.T) {
	for racks, want := range map[string]string{
		"aabc": "[1 3 4]", "aaabc": "[1 4 5]", "aaabbbccc": "[1 2 4 5 7]", "abcd": "[1 2 3 4]",
		"------": "[1 2 3 4 5]", "aab": "[1 2 3]",
	} {
		var got []int32
		voters, learners := placement.Voters(newCluster(t, racks).image, nil)
		for _, voter := range voters {
			got = append(got, image.ReplicaID(voter).Broker())
		}
		if fmt.Sprint(got) != want || len(voters)+len(learners) != len(racks) {
			t.Errorf("%s: got the voters %v and %d learners, want %s", racks, got, len(learners), want)
		}
	}
}

func TestTwoRacksAreASinglePointOfFailure(t *testing.T) {
	c := newCluster(t, "aab")
	c.create(6, 3, nil)
	c.create(6, 1, nil)
	c.settle()
	want := placement.RackRisk{Rack: "a", Metadata: true, Partitions: 6}
	if got := placement.RackRisks(c.image); len(got) != 1 || got[0] != want || c.copied > 0 {
		t.Errorf("got %+v after %d moves", got, c.copied)
	}
}

func TestRacksOfARunningClusterAreCorrected(t *testing.T) {
	for _, racks := range layouts {
		for _, automatic := range []bool{true, false} {
			c := newCluster(t, strings.Repeat("-", len(racks)))
			c.settings.Automatic = automatic
			c.create(8*len(racks), 3, oneGiB)
			c.create(8*len(racks), 2, oneGiB)
			for at, rack := range racks {
				if c.settle(); c.copied > 0 {
					t.Fatalf("%s: replicas moved before node %d had its rack", racks, at+1)
				}
				c.register(int32(at+1), rack)
			}
			if !automatic {
				c.do(controller.Rebalance{})
			}
			c.settle()
			c.expectNoRisk()
		}
	}
}

func TestLostRackIsRepairedElsewhereAndRestored(t *testing.T) {
	c := newCluster(t, "aabbcc")
	c.create(30, 3, oneGiB)
	c.create(30, 2, oneGiB)
	c.down[5], c.down[6] = time.Hour, time.Hour
	c.settle()
	for _, p := range c.partitions {
		if voters := image.BrokersOf(p.Voters()); len(voters) != 3 || max(voters[0], voters[1], voters[2]) > 4 {
			t.Fatalf("got the voters %v", voters)
		}
	}
	clear(c.down)
	c.settle()
	c.expectNoRisk()
	if got := c.unevenness(bytesOf); got > 0.1 {
		t.Errorf("the bytes differ by %.2f from even", got)
	}
}

func TestWitnessLeavesTheRackOfAMoveThatOutlastsAutomaticMoves(t *testing.T) {
	c := newCluster(t, "abc")
	c.create(24, 2, oneGiB)
	c.join("cc")
	for range 20 {
		c.round()
		if c.complete(); len(placement.RackRisks(c.image)) > 0 {
			c.settings.Automatic = false
			c.settle()
			c.expectNoRisk()
			return
		}
	}
	t.Fatal("no replica has moved into the rack of its witness")
}
