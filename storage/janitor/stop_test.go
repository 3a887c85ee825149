package janitor_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/wal"
)

// many returns a bench with so many groups that have an entry each, and three with the more the higher their id.
func many(t *testing.T, idle int) *bench {
	b := newBench(t, 1, func(c *janitor.Config) { c.CheckpointBytes = 100 << 20 })
	for id := wal.GroupID(1); id <= wal.GroupID(idle+3); id++ {
		g := b.group(id)
		b.register(g, fmt.Sprint("g-", id))
		b.write(g, 1+100*max(0, int(id)-idle))
	}
	return b
}

func (b *bench) stopWithin(within time.Duration) {
	b.janitor.Tell(janitor.CheckpointNow{Within: within, ReplyTo: b.caller.Address})
}

// TestAStopFlushesOnlyWhatAStartWouldReplayForLong: with thousands of partitions that took next to nothing, their
// checkpoints take ten seconds and more, and save the next start nothing.
func TestAStopFlushesOnlyWhatAStartWouldReplayForLong(t *testing.T) {
	b := many(t, 50)
	b.stopWithin(time.Second)
	m := kittest.Expect[janitor.CheckpointsMade](t, b.caller, kittest.Deadline)
	slices.Sort(b.order)
	if want := []wal.GroupID{51, 52, 53}; m.Made != 3 || m.Missed != 0 || !slices.Equal(b.order, want) {
		t.Errorf("got %+v with flushes of %v, want %v", m, b.order, want)
	}
	if m := b.checkpointNow(); m.Made != 50 {
		t.Errorf("got %+v when all are asked for, want the other 50", m)
	}
}

// TestAStopDoesNotWaitForARoundUnderWay, which may have begun just before, and be for all groups.
func TestAStopDoesNotWaitForARoundUnderWay(t *testing.T) {
	b := many(t, 50)
	b.onFlush = func(wal.GroupID) {
		b.onFlush = nil
		b.stopWithin(time.Second)
	}
	b.janitor.Tell(janitor.CheckpointNow{ReplyTo: b.caller.Address, Token: 1})
	first := kittest.Expect[janitor.CheckpointsMade](t, b.caller, kittest.Deadline)
	second := kittest.Expect[janitor.CheckpointsMade](t, b.caller, kittest.Deadline)
	if first.Token != 1 || first.Made+first.Missed != 53 || second.Made != 3 || len(b.order) > 10 {
		t.Errorf("got %+v and %+v with flushes of %v, want the first cut short", first, second, b.order)
	}
}

// TestAStopEndsInTime although a group does not answer.
func TestAStopEndsInTime(t *testing.T) {
	b := many(t, 5)
	b.groups[7].silent = true
	b.stopWithin(time.Second)
	b.Advance(999 * time.Millisecond)
	b.caller.ExpectNone(t)
	b.Advance(time.Millisecond)
	if m := kittest.Expect[janitor.CheckpointsMade](t, b.caller, kittest.Deadline); m.Made != 2 || m.Missed != 1 {
		t.Errorf("got %+v, want two checkpoints without the group that does not answer", m)
	}
}
