package health

import (
	"errors"
	"time"
)

const (
	// staleAfter is the age of the last step from which Live waits for another one.
	staleAfter = 10 * timerEvery
	// Live counts its checks instead of setting a deadline, which a pause of the process would use up.
	stepChecks, stepCheckEvery = 30, timerEvery / 10
)

var errNoSteps = errors.New("the node needs a restart: its health monitor hangs")

// Live returns an error if only a restart can help the node: the View says so, or the Monitor hangs. An old
// step alone proves nothing, since the process may have been paused, so Live may take three seconds.
func (m *Monitor) Live() error {
	if restart := m.View().Restart; restart != nil {
		return restart
	}
	if m == nil {
		return nil
	}
	steps := m.Steps()
	for range stepChecks {
		if last := m.stepTime.Load(); last == nil || m.clock.Now().Sub(*last) < staleAfter || m.Steps() != steps {
			return nil
		}
		time.Sleep(stepCheckEvery)
	}
	return errNoSteps
}
