package health

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

func TestLiveFailsOnlyIfARestartHelps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system := kit.NewSystem(kit.SystemConfig{})
		defer system.Shutdown()
		m := NewMonitor(Config{
			System: system, Sample: func() Sample { return Sample{} }, Changed: func(Changed) {},
		})
		expect := func(state string, want error) {
			t.Helper()
			if err := m.Live(); !errors.Is(err, want) {
				t.Errorf("%s: got %v, want %v", state, err, want)
			}
		}
		withLock := func(change func()) {
			m.mu.Lock()
			defer m.mu.Unlock()
			change()
		}
		time.Sleep(time.Hour)
		expect("before the start", nil)
		m.Start()
		time.Sleep(time.Minute)
		expect("running", nil)
		withLock(func() { m.timer.Stop() })
		time.Sleep(time.Minute)
		expect("without steps", errNoSteps)
		withLock(m.schedule)
		expect("before the first step after a pause", nil)
		m.Stop()
		time.Sleep(time.Hour)
		expect("stopped", nil)
		restart := &RestartError{Cause: "hangs"}
		m.view.Store(&View{Restart: restart})
		expect("due for a restart", restart)
	})
}
