package cleaner

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
)

const running = "chronik_compactions_running"

func (w *world) change(edit func(*Pace)) {
	changed := *w.pace.Load()
	edit(&changed)
	w.pace.Store(&changed)
}

func isCompacted(replica *partition.Replica) bool { return replica.View().Size() < 100<<10 }

func TestThreadsShareTheRateAndFollowChanges(t *testing.T) {
	w := newWorld(t)
	for id := range byte(6) {
		w.host(fmt.Sprint("topic", id), id+1, true, 2000)
	}
	const slow = 100 << 10
	w.change(func(p *Pace) { p.Threads, p.Rate = 2, slow })
	w.cleaner.Tell(Look{})
	w.clock.Advance(20 * time.Second)
	moved := w.metric("chronik_compaction_bytes_total")
	if got := w.metric(running); got != 2 || moved > 20*slow+2*stepBytes || moved < 18*slow {
		t.Errorf("got %d compactions and %d bytes in 20 s, want 2 that share %d a second", got, moved, slow)
	}
	w.change(func(p *Pace) { p.Threads = 4 })
	if w.clock.Advance(2 * time.Second); w.metric(running) != 2 {
		t.Errorf("got %d compactions while the first two have all the memory", w.metric(running))
	}
	most := int64(0)
	for range 300 {
		w.clock.Advance(time.Second)
		most = max(most, w.metric(running))
	}
	if done := w.metric("chronik_compactions_total"); most != 4 || done != 6 {
		t.Errorf("got %d compactions at once and %d in all, want 4 and 6", most, done)
	}
}

func TestAWaitingLogIsNotCompactedOnceItsTopicHasChanged(t *testing.T) {
	w := newWorld(t)
	first, second := w.host("a", 1, true, 1000), w.host("b", 2, true, 1000)
	w.cleaner.Tell(Look{})
	config := *second.Config()
	config.Compact, config.Log.Compact = false, false
	second.Reconfigure(&config)
	if w.clock.Advance(30 * time.Second); !isCompacted(first) || isCompacted(second) {
		t.Errorf("got %d and %d bytes, want only the first log compacted", first.View().Size(), second.View().Size())
	}
}

// inBubble runs a test on goroutines, in which a turn can block. The time is virtual.
func inBubble(t *testing.T, test func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{T: t}
		system := kit.NewSystem(kit.SystemConfig{HangAfter: 4 * time.Second, Faults: &w.faults})
		defer system.Shutdown()
		w.start(system)
		synctest.Wait()
		test(w)
	})
}

func TestAHungDiskHoldsUpItsOwnLogsOnly(t *testing.T) {
	for name, hangsAt := range map[string]int64{"in a scan": 1, "in a compaction": 4} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(w *world) {
				var steps atomic.Int64
				wake := make(chan struct{})
				w.onStep = func(shard string) {
					if shard == "disk1" && steps.Add(1) >= hangsAt {
						<-wake
					}
				}
				hung, waiting := w.host("a", 1, true, 1000), w.host("b", 2, true, 1000)
				w.cleaner.Tell(Look{})
				time.Sleep(time.Second)
				other := w.host("disk2", 3, true, 1000)
				time.Sleep(70 * time.Second)
				if b := w.backlogs.Load()[0]; !isCompacted(other) || isCompacted(hung) || b.Cause != Stuck {
					w.Errorf("got %d bytes on the good disk, and %+v on the other", other.View().Size(), b)
				}
				close(wake)
				if time.Sleep(5 * time.Minute); !isCompacted(hung) || !isCompacted(waiting) {
					w.Error("the logs are not compacted when their disk works again")
				}
			})
		})
	}
}

func TestAFailedDiskIsLeftAloneAndHasNoBacklog(t *testing.T) {
	w := newWorld(t)
	w.host("a", 1, true, 3000)
	other := w.host("disk2", 2, true, 1000)
	w.cleaner.Tell(Look{})
	w.clock.Advance(time.Second)
	w.failures = map[string]error{"disk1": errors.New("it is gone")}
	w.onStep = func(shard string) {
		if shard == "disk1" {
			t.Error("the failed disk is asked for its free space")
		}
	}
	w.clock.Advance(2 * time.Minute)
	if backlogs := w.backlogs.Load(); !isCompacted(other) || len(backlogs) != 1 || backlogs[0].Shard != "disk2" {
		t.Errorf("got %d bytes on the good disk, and the backlogs %+v", other.View().Size(), backlogs)
	}
}

func TestAPanicCostsOneLogOneInterval(t *testing.T) {
	w := newWorld(t)
	steps := 0
	w.onStep = func(string) {
		if steps++; steps == 8 {
			panic("in the middle of a compaction")
		}
	}
	first, second := w.host("a", 1, true, 3000), w.host("b", 2, true, 1000)
	w.cleaner.Tell(Look{})
	if w.clock.Advance(30 * time.Second); isCompacted(first) || !isCompacted(second) {
		t.Errorf("got %d and %d bytes, want only the second log compacted", first.View().Size(), second.View().Size())
	}
	if w.clock.Advance(2 * time.Minute); !isCompacted(first) {
		t.Error("the first log is not tried again")
	}
}
