package pace

import (
	"cmp"
	"sync"
	"time"
)

// Config describes one kind of background work. Rates are in bytes a second.
type Config struct {
	// Fixed is a rate that an operator has set. A negative value is no limit, and with 0 the rate adapts.
	Fixed int64
	// Floor is the lowest adaptive rate. The default is 32 MiB.
	Floor int64
	// Horizon is the time in which the minimum rate would clear the backlog. The default is five minutes.
	Horizon time.Duration
	// Clients has the latencies that the work yields to. If it is nil, the work never yields.
	Clients *Meter
	// Window and MinGrowth are those of the Trend behind Status.Growing.
	Window    time.Duration
	MinGrowth int64
}

// Status describes background work as of the last Pacer.Update.
type Status struct {
	Backlog int64 // bytes
	Rate    int64 // bytes a second that are allowed; negative if there is no limit
	Done    int64 // bytes a second that were spent in the last interval
	Fixed   bool  // an operator has set Rate
	Growing bool  // see Trend
}

const (
	// MaxPause bounds the pause after a step, so that a tiny rate still makes progress.
	MaxPause = 10 * time.Second
	// interval is the shortest time between two changes of the rate.
	interval = time.Second
	// Clients count as slowed if their latency exceeds the baseline by half, and by latencyNoise.
	latencyNoise = 200 * time.Microsecond
	// The baseline moves towards the latency of an interval by one part in idleWeight if no work was done, and
	// in busyWeight if the work ran at its minimum. Without the latter, work that never rests would yield for
	// ever to a load that has merely grown.
	idleWeight = 4
	busyWeight = 64
	// The work may use idleFactor times an adaptive rate after an interval in which no client has written. The
	// rate itself does not jump, because estimates of how long some work will take rely on it.
	idleFactor = 8
)

// Pacer spaces the steps of background work. Several workers may share it; it is safe for concurrent use and
// never blocks.
type Pacer struct {
	config Config

	mu      sync.Mutex
	status  Status
	trend   Trend
	resume  time.Time // no step begins before
	alone   bool      // the last interval had work, and no client has written in it
	granted int64     // the rate that the clients' latency allows; it may be below the minimum

	begun    time.Time     // of the current interval
	spent    int64         // in it
	meter    reading       // at its beginning
	baseline time.Duration // the clients' latency without the work; 0 while it is unknown
}

// New returns a Pacer that begins at the floor.
func New(c Config) *Pacer {
	c.Floor, c.Horizon = cmp.Or(c.Floor, 32<<20), cmp.Or(c.Horizon, 5*time.Minute)
	return &Pacer{
		config: c, granted: c.Floor, trend: Trend{Window: c.Window, MinGrowth: c.MinGrowth},
		status: Status{Rate: cmp.Or(c.Fixed, c.Floor), Fixed: c.Fixed != 0},
	}
}

// Update takes the bytes of work that are due, and adapts the rate. Call it every few seconds or more often,
// also while there is no work: that is when the Pacer learns the clients' normal latency.
func (p *Pacer) Update(now time.Time, backlog int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.trend.Observe(now, backlog)
	p.status.Backlog, p.status.Growing = backlog, p.trend.Growing()
	minimum := max(p.config.Floor, int64(min(float64(backlog)/p.config.Horizon.Seconds(), 1<<50)))
	if p.begun.IsZero() {
		p.begun, p.meter = now, p.config.Clients.read()
	}
	if elapsed := now.Sub(p.begun); elapsed >= interval {
		meter := p.config.Clients.read()
		p.status.Done = int64(float64(p.spent) / elapsed.Seconds())
		p.adapt(meter.meanSince(p.meter), minimum)
		p.begun, p.spent, p.meter = now, 0, meter
	}
	p.status.Rate = cmp.Or(p.config.Fixed, max(p.granted, minimum))
}

// adapt ends an interval in which the clients had the given mean latency, or 0 if they wrote nothing.
func (p *Pacer) adapt(latency time.Duration, minimum int64) {
	p.baseline, p.alone = cmp.Or(p.baseline, latency), latency == 0 && p.spent > 0
	slowed := latency > p.baseline+p.baseline/2+latencyNoise
	switch {
	case latency == 0:
	case p.spent == 0:
		p.baseline += (latency - p.baseline) / idleWeight
	case p.granted <= minimum || latency < p.baseline:
		p.baseline += (latency - p.baseline) / busyWeight
	}
	switch done := p.status.Done; {
	case p.spent == 0:
	case slowed:
		p.granted = max(p.config.Floor, min(p.granted, done)/2)
	default:
		// Only a rate that was used has shown that the clients bear it.
		p.granted = max(p.granted, 2*min(done, p.status.Rate))
	}
}

// Spend records a step that began at a time and has handled some bytes. Steps that are exempt from the rate
// are recorded with Count.
func (p *Pacer) Spend(begun time.Time, bytes int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.spent += bytes
	if p.status.Rate <= 0 {
		return
	}
	if p.resume.After(begun) { // another worker has spent meanwhile
		begun = p.resume
	}
	rate := float64(p.status.Rate)
	if p.alone && !p.status.Fixed {
		rate *= idleFactor
	}
	seconds := min(float64(bytes)/rate, MaxPause.Seconds())
	p.resume = begun.Add(time.Duration(seconds * float64(time.Second)))
}

// Count records work that no pause follows, so that its effect on the clients is not taken as normal.
func (p *Pacer) Count(bytes int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.spent += bytes
}

// Pause returns how long the next step has to wait, or 0.
func (p *Pacer) Pause(now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return max(0, p.resume.Sub(now))
}

// Status returns the state as of the last Update.
func (p *Pacer) Status() Status {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.status
}
