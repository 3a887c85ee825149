package cleaner

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/pace"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

func TestTheBacklogIsWhatIsDue(t *testing.T) {
	const backlog = "chronik_compaction_backlog_bytes"
	w := newWorld(t)
	due, patient := w.host("due", 1, true, 4000), w.host("patient", 2, true, 1000)
	config := *patient.Config()
	config.Log.MinCleanableRatio = 1
	patient.Reconfigure(&config)
	size := due.View().Size()
	w.cleaner.Tell(Look{})
	first := w.metric(backlog)
	w.clock.Advance(3 * time.Second)
	if later := w.metric(backlog); first > size || first < size*9/10 || later > first*3/4 || later == 0 {
		t.Errorf("got backlogs of %d and %d, want about %d and then less", first, later, size)
	}
	if w.clock.Advance(30 * time.Second); w.metric(backlog) != 0 {
		t.Errorf("got a backlog of %d after the compaction", w.metric(backlog))
	}
}

func TestTheCauseOfABacklog(t *testing.T) {
	for want, prepare := range map[Cause]func(w *world){
		Limited: func(w *world) { w.change(func(p *Pace) { p.Rate = 1 << 10 }) },
		Scarce:  func(w *world) { w.scarce = func() bool { return true } },
		Blocked: func(w *world) { w.open = true },
		Failing: func(*world) {},
	} {
		w := newWorld(t)
		prepare(w)
		replica := w.host("a", 1, true, 1000)
		if want == Failing {
			w.must(w.fs.FlipBit(replica.Dir+"/00000000000000000000.log", 20, 3))
		}
		w.cleaner.Tell(Look{})
		w.clock.Advance(3 * time.Minute)
		got := w.backlogs.Load()[0]
		if got.Cause != want || got.Bytes == 0 || got.Growing || (got.Err != nil) != (want == Failing) {
			t.Errorf("got %+v, want the cause %d of a backlog that does not grow", got, want)
		}
	}
}

// planned is a cleaner without actors, whose one log is as dirty as the test says.
type planned struct {
	*cleaner
	shard   *shard
	clients pace.Meter
	now     time.Time
}

func newPlanned() *planned {
	p := &planned{now: time.Unix(1, 0)}
	p.shard = &shard{pacer: pace.New(pace.Config{Horizon: horizon, Clients: &p.clients})}
	p.cleaner = &cleaner{
		options: Options{Backlogs: new(Backlogs)}, metrics: newMetrics(nil), shards: map[string]*shard{"": p.shard},
	}
	return p
}

// second lets a second pass, in which compaction uses all of its rate, and returns that.
func (p *planned) second(dirty int64, latency time.Duration) int64 {
	p.shard.due = []*candidate{candidateOf(new(partition.Replica), partitionlog.DirtyStats{Bytes: dirty})}
	rate := p.shard.pacer.Status().Rate
	p.shard.pacer.Count(rate)
	p.clients.Observe(latency)
	p.now = p.now.Add(time.Second)
	p.publish(p.now)
	return rate
}

func TestTheRateYieldsToClientsButKeepsUpWithThem(t *testing.T) {
	p, rate := newPlanned(), int64(0)
	for range 8 {
		rate = p.second(1<<30, time.Millisecond)
	}
	if rate < 1<<30 {
		t.Errorf("got %d MiB/s while clients do not suffer, want a GiB or more", rate>>20)
	}
	for range 10 {
		rate = p.second(1<<30, time.Second)
	}
	if rate != 32<<20 {
		t.Errorf("got %d MiB/s while clients suffer, want the floor", rate>>20)
	}
	p.shard.inflow.perSecond = 200 << 20
	p.second(1<<30, time.Second)
	if rate = p.second(1<<30, time.Second); rate < 3*200<<20 {
		t.Errorf("got %d MiB/s while producers write 200, want what their compaction takes", rate>>20)
	}
}

func TestInflowCountsWhatIsAppended(t *testing.T) {
	w := newWorld(t)
	replica, machine := w.fill("a", 1, true, 100)
	var f inflow
	f.observe(time.Unix(1, 0), []*partition.Replica{replica})
	before := replica.View().Size()
	w.update(machine, 100, 200)
	f.observe(time.Unix(11, 0), []*partition.Replica{replica})
	if want := float64(replica.View().Size()-before) / 10; f.perSecond != want {
		t.Errorf("got %v bytes a second, want %v", f.perSecond, want)
	}
}

func TestOnlyAGrowingBacklogIsReported(t *testing.T) {
	p := newPlanned()
	growing := func(seconds int64, dirty func(second int64) int64) bool {
		for second := range seconds {
			p.second(dirty(second), time.Duration(second))
		}
		return p.options.Backlogs.Load()[0].Growing
	}
	if growing(3600, func(second int64) int64 { return 10<<30 + second%200<<24 }) {
		t.Error("a large backlog that stays bounded counts as growing")
	}
	if !growing(1800, func(second int64) int64 { return 20<<30 + second<<20 }) {
		t.Error("half an hour of growth is not reported")
	}
	if growing(300, func(second int64) int64 { return 21<<30 - second<<24 }) {
		t.Error("a shrinking backlog is still reported")
	}
}
