package search

import "time"

// How a search pauses.
const (
	busySlice       = 100 * time.Microsecond // the approximate work between two pauses
	busyPauseFactor = 19                     // a pause is this many times as long as the slice
	idleSlice       = time.Millisecond       // on an idle node; the system cannot sleep for less
	idlePauseFactor = 4                      // also for the first pass, for which a user waits
	maxPause        = 100 * time.Millisecond

	loadCheckInterval = 100 * time.Millisecond
	fewOthers         = 10 // requests in that time; consumers that wait for records ask twice a second
)

// cpuThrottle keeps a search from holding a CPU for long. Other goroutines may have to wait for the rest of a
// time slice, so slices are much shorter than a request takes: a batch of 1 MiB needs ten. Pauses are
// proportional to the measured length of the slice, so they grow when the node is busy.
type cpuThrottle struct {
	requests func() int64 // the number of requests that the node has served
	urgent   bool         // somebody waits for the page

	woken  time.Time
	looked time.Time // when requests was last called
	seen   int64     // its result then
	own    int64     // the search's own requests since then
	busy   bool
}

func newCPUThrottle(requests func() int64) cpuThrottle {
	now := time.Now()
	return cpuThrottle{requests: requests, woken: now, looked: now, seen: requests(), busy: true}
}

// maybePause sleeps if the time slice is used up.
func (p *cpuThrottle) maybePause() {
	now := time.Now()
	if now.Sub(p.looked) >= loadCheckInterval {
		all := p.requests()
		p.busy = all-p.seen-p.own > fewOthers
		p.looked, p.seen, p.own = now, all, 0
	}
	turn, rest := busySlice, time.Duration(busyPauseFactor)
	if !p.busy {
		turn = idleSlice
	}
	if !p.busy || p.urgent {
		rest = idlePauseFactor
	}
	if worked := now.Sub(p.woken); worked >= turn {
		time.Sleep(min(maxPause, rest*worked))
		p.woken = time.Now()
	}
}
