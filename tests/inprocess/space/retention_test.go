package space

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/protocol/batch"
)

const (
	year = 365 * 24 * time.Hour
	// busyBytes is the fixed part of a node that takes writes: it also has the files since the last checkpoint.
	busyBytes = emptyBytes + 4*fileBytes
)

func TestRetentionsOfAnHourAndAYearShareTheLog(t *testing.T) {
	run(t, []int64{largeDisk}, nil, func(t *testing.T, c *cluster) {
		n := c.nodes[0]
		c.create("short", time.Hour)
		c.create("long", year)
		for minute := range 170 {
			if minute < 100 {
				c.must(c.produce(3, large, "short", "short", "short", "long"))
			}
			time.Sleep(time.Minute)
			n.checkBound(busyBytes)
		}
		n.checkBound(emptyBytes)
		one := batch.Build(batch.Options{}, batch.Record{Value: make([]byte, large)})
		want := c.ends["long"] * int64(len(one))
		if got := n.records(); got != want {
			t.Errorf("DescribeLogDirs reports %d bytes, want %d", got, want)
		}
		if sorted := n.metric("chronik_sorted_bytes_total"); sorted > want*3/2 {
			t.Errorf("sorted %d bytes, of which only %d have survived", sorted, want)
		}
		c.checkRecords("long", large)
	})
}

func TestSteadyRetentionSortsNextToNothing(t *testing.T) {
	run(t, []int64{largeDisk}, nil, func(t *testing.T, c *cluster) {
		c.create("short", 20*time.Minute)
		for range 80 {
			c.must(c.produce(15, large, "short"))
			time.Sleep(time.Minute)
			c.nodes[0].checkBound(busyBytes)
		}
		written := c.ends["short"] * large
		if sorted := c.nodes[0].metric("chronik_sorted_bytes_total"); sorted > written/50 {
			t.Errorf("sorted %d of %d bytes", sorted, written)
		}
	})
}

func TestDeletionsFreeAnIdleNode(t *testing.T) {
	// Half of the records are in files that the WAL still needs.
	rare := func(s *config.Storage) { s.CheckpointBytes = 16 * fileBytes }
	for name, remove := range deletions {
		t.Run(name, func(t *testing.T) {
			run(t, []int64{largeDisk}, rare, func(t *testing.T, c *cluster) {
				n := c.nodes[0]
				c.create("short", year)
				c.create("long", year)
				for range 10 {
					c.must(c.produce(55, large, "short"))
					c.must(c.produce(1, large, "long"))
				}
				remove(c)
				c.within(10*time.Second, "most is freed", func() bool { return n.used() < emptyBytes+6*fileBytes })
				time.Sleep(freeTime - 10*time.Second)
				n.checkBound(emptyBytes)
				c.checkRecords("long", large)
			})
		})
	}
}

func TestASmallDeletedTopicLeavesByTheDeadline(t *testing.T) {
	never := func(s *config.Storage) { s.SortAfter, s.EraseAfter = 24*time.Hour, time.Hour }
	run(t, []int64{largeDisk}, never, func(t *testing.T, c *cluster) {
		n := c.nodes[0]
		c.create("short", year)
		c.create("long", year)
		for range 16 {
			c.must(c.produce(12, large, "long"))
			c.must(c.produce(1, large, "short"))
		}
		deletions["DeleteTopics"](c)
		c.within(time.Hour, "only the other topic is left", func() bool {
			return n.metric("chronik_wal_kept_bytes") == 0 && n.used() <= n.records()+emptyBytes
		})
		c.checkRecords("long", large)
	})
}

func TestPaddingOfTinyBatchesIsFreed(t *testing.T) {
	small := func(s *config.Storage) { s.CheckpointBytes = fileBytes }
	run(t, []int64{smallDisk}, small, func(t *testing.T, c *cluster) {
		c.create("long", year)
		c.must(c.produce(6500, 8, "long"))
		time.Sleep(freeTime)
		c.nodes[0].checkBound(emptyBytes + fileBytes)
		c.checkRecords("long", 8)
	})
}
