package space

import (
	"fmt"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// eachDeletion runs a test for each way to delete, with and without storage.reserve_bytes. The cluster has
// the topics "short" and "long".
func eachDeletion(t *testing.T, disks []int64, test func(t *testing.T, c *cluster, remove func(*cluster))) {
	reserves := map[string]func(*config.Storage){
		"reserve": nil, "no reserve": func(s *config.Storage) { s.ReserveBytes = 0 },
	}
	for name, remove := range deletions {
		for reserve, change := range reserves {
			t.Run(name+"/"+reserve, func(t *testing.T) {
				run(t, disks, change, func(t *testing.T, c *cluster) {
					c.create("short", year)
					c.create("long", year)
					test(t, c, remove)
				})
			})
		}
	}
}

func (c *cluster) awaitRecovery() {
	c.t.Helper()
	c.within(freeTime, "records are taken", func() bool { return c.produce(1, large, "long") == nil })
	c.checkRecords("long", large)
}

// Every file has records of both topics, so no space is freed without sorting.
func TestAFullDiskRecovers(t *testing.T) {
	eachDeletion(t, []int64{smallDisk}, func(t *testing.T, c *cluster, remove func(*cluster)) {
		c.fill("short", "long")
		if got := c.nodes[0].records(); got < smallDisk*2/3 {
			t.Errorf("the disk is full with %d KiB of records", got>>10)
		}
		remove(c)
		c.awaitRecovery()
	})
}

func TestADiskWithoutAFreeByteRecoversAfterRestarts(t *testing.T) {
	eachDeletion(t, []int64{smallDisk}, func(t *testing.T, c *cluster, remove func(*cluster)) {
		n := c.nodes[0]
		c.must(c.produce(200, large, "short", "long"))
		n.takeRest()
		c.fill("short", "long")
		for i := range 5 {
			if i == 3 {
				c.must(n.Stop())
			}
			c.must(n.Kill())
			n.start()
			time.Sleep(time.Duration(i) * time.Second)
		}
		c.checkRecords("short", large)
		remove(c)
		c.awaitRecovery()
	})
}

func TestABusyCompactedTopicIsNotSortedAndStaysReadableOnAFullDisk(t *testing.T) {
	rareCheckpoints := func(s *config.Storage) { s.CheckpointBytes = 16 * fileBytes }
	run(t, []int64{largeDisk}, rareCheckpoints, func(t *testing.T, c *cluster) {
		n := c.nodes[0]
		c.must(topics.Create(c.ctx, c.client, compacted, 1, map[string]string{"cleanup.policy": "compact"}))
		c.must(c.produce(1000, large, compacted))
		time.Sleep(time.Minute)
		if sorted := n.metric("chronik_sorted_bytes_total"); sorted > 500*large {
			t.Errorf("the sorter has copied %d of %d bytes", sorted, 1000*large)
		}
		c.must(c.produce(300, large, compacted))
		n.takeRest()
		time.Sleep(5 * time.Second)
		c.fill(compacted)
		for range 2 {
			c.checkRecords(compacted, large)
			c.must(n.Kill())
			n.takeRest()
			n.start()
		}
		c.checkRecords(compacted, large)
	})
}

func TestANodeStartsWhileAnotherProgramTakesAllThatIsFreed(t *testing.T) {
	eachDeletion(t, []int64{smallDisk}, func(t *testing.T, c *cluster, remove func(*cluster)) {
		n := c.nodes[0]
		c.must(c.produce(300, large, "short"))
		for i := range 12 {
			c.must(n.Kill())
			n.takeRest()
			n.start()
			n.takeRest()
			time.Sleep(time.Duration(i%4) * time.Second)
		}
		c.checkRecords("short", large)
		remove(c)
		c.awaitRecovery()
	})
}

func TestAFullFollowerRecovers(t *testing.T) {
	disks := []int64{largeDisk, largeDisk, smallDisk}
	eachDeletion(t, disks, func(t *testing.T, c *cluster, remove func(*cluster)) {
		follower := c.nodes[2]
		follower.Disk.SetCapacity(smallDisk / 2)
		c.must(c.produce(80, large, "short", "short", "short", "short", "long"))
		c.within(10*time.Second, "the follower leaves the ISR", func() bool { return c.inSync("long") == 2 })
		time.Sleep(10 * time.Second)
		remove(c)
		c.within(freeTime, "the follower catches up", func() bool {
			return c.inSync("long") == 3 && follower.records() == c.nodes[0].records()
		})
		c.must(c.nodes[1].Kill())
		c.awaitRecovery()
	})
}

func TestAFullFollowerDeletesOnlyWhatItsLeaderHas(t *testing.T) {
	run(t, []int64{largeDisk, largeDisk, smallDisk}, nil, func(t *testing.T, c *cluster) {
		follower := c.nodes[2]
		c.create("short", year)
		c.must(c.produce(100, large, "short"))
		follower.takeRest()
		c.must(c.produce(100, large, "short"))
		c.must(follower.Kill())
		follower.start()
		time.Sleep(10 * time.Second)
		behind := c.nodes[0].records() - follower.records()
		_, err := topics.DeleteRecords(c.ctx, c.client, "short", 0, 30)
		c.must(err)
		c.within(15*time.Second, "both have deleted the same segment", func() bool {
			return behind > 0 && c.nodes[0].records()-follower.records() == behind
		})
		follower.Disk.SetCapacity(smallDisk)
		c.within(freeTime, "the follower catches up", func() bool {
			return c.inSync("short") == 3 && follower.records() == c.nodes[0].records()
		})
	})
}

func TestRetentionFreesAFullMajority(t *testing.T) {
	run(t, []int64{largeDisk, smallDisk, smallDisk}, nil, func(t *testing.T, c *cluster) {
		c.create("short", year)
		c.create("long", year)
		if c.produce(smallDisk/large, large, "short") == nil {
			t.Fatal("more records were acknowledged than a majority can hold")
		}
		epoch := c.partition("short").LeaderEpoch
		c.must(topics.Configure(c.ctx, c.client, "short", "retention.ms", "1"))
		c.within(checkEvery+freeTime, "the followers have space", func() bool {
			return c.nodes[1].metric("chronik_disk_full")+c.nodes[2].metric("chronik_disk_full") == 0
		})
		c.within(2*time.Second, "the followers catch up", func() bool { return c.inSync("short") == 3 })
		time.Sleep(15 * time.Second) // The group becomes quiescent.
		c.must(c.produce(1, large, "short", "long"))
		if got := c.partition("short").LeaderEpoch; got != epoch {
			t.Errorf("got leader epoch %d after %d, want no election", got, epoch)
		}
	})
}

func TestAFullDiskIsFreedByASmallTopic(t *testing.T) {
	for name, remove := range deletions {
		for _, percent := range []int{1, 4} {
			t.Run(fmt.Sprintf("%s/%d", name, percent), func(t *testing.T) {
				run(t, []int64{largeDisk}, nil, func(t *testing.T, c *cluster) {
					const rounds, enough = 400, 5 * fileBytes
					n, small := c.nodes[0], large*percent/100
					c.create("short", year)
					c.create("long", year)
					for range rounds {
						c.must(c.produce(1, large, "long"))
						c.must(c.produce(1, small, "short"))
					}
					n.Disk.SetCapacity(n.used() + 3*fileBytes)
					time.Sleep(10 * time.Second)
					// The node lacks two thirds of what the small topic has.
					n.Disk.SetCapacity(n.used() + enough - int64(rounds*small*2/3))
					if time.Sleep(10 * time.Second); n.metric("chronik_disk_full") != 1 {
						t.Fatal("the disk is not full")
					}
					remove(c)
					c.awaitRecovery()
				})
			})
		}
	}
}
