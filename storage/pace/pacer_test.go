package pace

import (
	"testing"
	"time"
)

const mib = 1 << 20

// plant simulates a worker that is paced, and clients whose latency depends on the rate of the work.
type plant struct {
	*Pacer
	now     time.Time
	backlog int64
	inflow  int64 // bytes a second
	disk    int64 // the most that the worker can do in a second
	latency func(rate int64) time.Duration
}

func newPlant(c Config) *plant {
	c.Clients = new(Meter)
	return &plant{
		Pacer: New(c), now: time.Unix(1, 0), disk: 2048 * mib,
		latency: func(int64) time.Duration { return time.Millisecond },
	}
}

// run returns the mean rate of the work.
func (p *plant) run(d time.Duration) int64 {
	const stepsPerSecond = 10
	var total int64
	for end := p.now.Add(d); p.now.Before(end); p.now = p.now.Add(time.Second / stepsPerSecond) {
		p.backlog += p.inflow / stepsPerSecond
		p.Update(p.now, p.backlog)
		var done int64
		for p.Pause(p.now) < time.Second/stepsPerSecond && p.backlog > 0 && done < p.disk/stepsPerSecond {
			bytes := min(mib, p.backlog)
			p.Spend(p.now, bytes)
			p.backlog, done = p.backlog-bytes, done+bytes
		}
		p.config.Clients.Observe(p.latency(done * stepsPerSecond))
		total += done
	}
	return total / int64(d.Seconds())
}

func slowAbove(bearable int64) func(int64) time.Duration {
	return func(rate int64) time.Duration {
		if rate > bearable {
			return 10 * time.Millisecond
		}
		return time.Millisecond
	}
}

func TestRateRisesWhileClientsDoNotSuffer(t *testing.T) {
	p := newPlant(Config{})
	p.backlog = 100 << 30
	p.run(10 * time.Second)
	if rate := p.run(10 * time.Second); rate < p.disk*9/10 {
		t.Errorf("got %d MiB/s, want nearly all of the disk", rate/mib)
	}
}

func TestWorkSpeedsUpSoonerWithoutClients(t *testing.T) {
	p := newPlant(Config{})
	p.backlog = 100 << 30
	p.latency = func(int64) time.Duration { return 0 }
	p.run(3 * time.Second)
	if rate := p.run(time.Second); rate < p.disk*8/10 {
		t.Errorf("got %d MiB/s in the fourth second, want nearly all of the disk", rate/mib)
	}
	if p.run(time.Minute); p.Status().Rate > 2*p.disk+16*mib {
		t.Errorf("got a rate of %d MiB/s, want about twice what the disk does", p.Status().Rate/mib)
	}
}

func TestWorkYieldsToClients(t *testing.T) {
	p := newPlant(Config{Horizon: time.Hour})
	p.run(10 * time.Second)
	p.backlog, p.latency = 100<<30, slowAbove(200*mib)
	if rate := p.run(time.Minute); rate < 100*mib || rate > 250*mib {
		t.Errorf("got %d MiB/s, want about the 200 that the clients bear", rate/mib)
	}
	p.latency = slowAbove(0)
	p.run(5 * time.Second)
	if rate := p.run(10 * time.Second); rate < 31*mib || rate > 33*mib {
		t.Errorf("got %d MiB/s while all work hurts, want the floor", rate/mib)
	}
}

func TestBacklogIsBoundedThoughClientsSuffer(t *testing.T) {
	p := newPlant(Config{Horizon: time.Minute})
	p.run(10 * time.Second)
	p.inflow = 300 * mib
	p.latency = func(int64) time.Duration { return p.baseline*2 + time.Millisecond } // always slowed
	p.run(10 * time.Minute)
	if bound := p.inflow * 61; p.backlog > bound || p.backlog < bound/2 {
		t.Errorf("got a backlog of %d MiB, want just below %d", p.backlog/mib, bound/mib)
	}
}

func TestFixedRateHolds(t *testing.T) {
	p := newPlant(Config{Fixed: 10 * mib, Horizon: time.Second})
	p.inflow = 20 * mib
	if rate := p.run(30 * time.Minute); rate > 10*mib+mib/10 || rate < 9*mib {
		t.Errorf("got %d bytes a second, want 10 MiB", rate)
	}
	if status := p.Status(); !status.Growing || !status.Fixed || status.Rate != 10*mib {
		t.Errorf("got %+v, want a fixed rate and a growing backlog", status)
	}
	unlimited := New(Config{Fixed: -1})
	if unlimited.Spend(p.now, 1<<40); unlimited.Pause(p.now) != 0 {
		t.Error("work without a limit has to pause")
	}
}

func TestTrend(t *testing.T) {
	for name, c := range map[string]struct {
		backlog func(minute int64) int64
		growing bool
	}{
		"steady growth":     {func(m int64) int64 { return m * 100 * mib }, true},
		"a rising sawtooth": {func(m int64) int64 { return (m*100 + m%3*1000) * mib }, true},
		"a level sawtooth":  {func(m int64) int64 { return m % 7 * 1000 * mib }, false},
		"large and level":   {func(int64) int64 { return 1 << 40 }, false},
		"levelled off":      {func(m int64) int64 { return min(m, 45)*1000*mib + m }, false},
		"one burst":         {func(m int64) int64 { return m / 50 << 40 }, false},
		"tiny growth":       {func(m int64) int64 { return m * mib }, false},
		"cleared just now":  {func(m int64) int64 { return m % 62 * 100 * mib }, false},
	} {
		var trend Trend
		for minute := range int64(63) {
			trend.Observe(time.Unix(1+60*minute, 0), c.backlog(minute))
		}
		if trend.Growing() != c.growing {
			t.Errorf("%s: got growing %t, want %t", name, !c.growing, c.growing)
		}
	}
}
