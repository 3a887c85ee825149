package workers

import "time"

const (
	// longPause is the length beyond which a pause is worth interrupting.
	longPause = time.Minute
	// minOutage is how long jobs must only have failed for the next success to count as the end of an outage.
	minOutage = 10 * time.Second
)

// recovery notices the end of an outage, and then interrupts each long pause once for an extra attempt. The
// outage may go on for some jobs, so that attempt uses up no delivery, and the pause continues if it fails.
type recovery struct {
	failingSince time.Time // the first failure after the last success; zero if there was none
	due          []*pause  // some may have ended meanwhile
}

func (r *recovery) onFailed(now time.Time) {
	if r.failingSince.IsZero() {
		r.failingSince = now
	}
}

func (r *recovery) onSucceeded(now time.Time, paused []*pause) {
	if !r.failingSince.IsZero() && now.Sub(r.failingSince) >= minOutage {
		r.due = nil
		for _, p := range paused {
			if p.interruptible {
				r.due = append(r.due, p)
			}
		}
	}
	r.failingSince = time.Time{}
}

// interruptPauses starts one extra attempt for each idle worker. The other records stay paused, so that a
// drain does not have to finish them.
func (m *member) interruptPauses() {
	for idle, r := len(m.pool.idle), &m.recovery; idle > 0 && len(r.due) > 0; {
		p := r.due[0]
		r.due[0], r.due = nil, r.due[1:]
		if m.pauses.byRecord[p.record.recordID] == p && p.record.lost == nil {
			m.removePause(p)
			p.record.interrupted = p
			m.pool.enqueue(p.record)
			idle--
		}
	}
}
