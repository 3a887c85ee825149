package janitor_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/wal"
)

// many returns a bench with so many groups that have an entry each.
func many(t *testing.T, groups int) *bench {
	b := newBench(t, 1, func(c *janitor.Config) { c.CheckpointBytes = 100 << 20 })
	for id := wal.GroupID(1); id <= wal.GroupID(groups); id++ {
		g := b.group(id)
		b.register(g, fmt.Sprint("g-", id))
		b.write(g, 1)
	}
	return b
}

func (b *bench) stopWithin(within time.Duration) {
	b.janitor.Tell(janitor.CheckpointNow{Within: within, ReplyTo: b.caller.Address})
}

// TestAStopDoesNotWaitForARoundUnderWay, which may have begun just before, and be for all groups.
func TestAStopDoesNotWaitForARoundUnderWay(t *testing.T) {
	b := many(t, 53)
	b.onFlush = func(wal.GroupID) {
		b.onFlush = nil
		b.stopWithin(time.Second)
	}
	b.janitor.Tell(janitor.CheckpointNow{ReplyTo: b.caller.Address, Token: 1})
	first := kittest.Expect[janitor.CheckpointsMade](t, b.caller, kittest.Deadline)
	second := kittest.Expect[janitor.CheckpointsMade](t, b.caller, kittest.Deadline)
	if first.Token != 1 || first.Made+first.Missed != 53 || first.Made > 7 || second.Made != first.Missed {
		t.Errorf("got %+v and %+v with flushes of %v, want the first cut short", first, second, b.order)
	}
}

// TestAStopEndsInTime although a group does not answer.
func TestAStopEndsInTime(t *testing.T) {
	b := many(t, 8)
	b.groups[7].silent = true
	b.stopWithin(time.Second)
	b.Advance(999 * time.Millisecond)
	b.caller.ExpectNone(t)
	b.Advance(time.Millisecond)
	if m := kittest.Expect[janitor.CheckpointsMade](t, b.caller, kittest.Deadline); m.Made != 7 || m.Missed != 1 {
		t.Errorf("got %+v, want seven checkpoints without the group that does not answer", m)
	}
}
