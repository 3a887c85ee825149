package link

import "time"

// ticker ticks until it is stopped.
type ticker interface {
	// wait returns at the next tick, or false after stop. Missed ticks count as one.
	wait() bool
	stop()
}

// runtimeTicker ticks on a timer of the runtime.
type runtimeTicker struct {
	timer *time.Timer
	every time.Duration
	done  chan struct{}
}

// newRuntimeTicker is like newTicker, but always uses a Go timer.
func newRuntimeTicker(first, every time.Duration) ticker {
	return &runtimeTicker{timer: time.NewTimer(first), every: every, done: make(chan struct{})}
}

func (m *runtimeTicker) wait() bool {
	select {
	case <-m.timer.C:
		m.timer.Reset(m.every)
		return true
	case <-m.done:
		return false
	}
}

func (m *runtimeTicker) stop() {
	m.timer.Stop()
	close(m.done)
}
