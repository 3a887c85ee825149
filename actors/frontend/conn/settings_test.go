package conn

import (
	"testing"
	"time"
)

// limits.idle_time = unlimited arrives here as a time below 0. It must not become the default, which closes
// connections after ten minutes, nor a time that no clock can add.
func TestUnlimitedIdleTimeNeverEnds(t *testing.T) {
	idle := Settings{MaxIdle: -1}.withDefaults().MaxIdle
	now := time.Now()
	if years := now.Add(idle+idle/8).Sub(now).Hours() / 24 / 365; years < 100 {
		t.Errorf("got connections that close after %.1f years without a request, want them to stay", years)
	}
	if got := (Settings{}).withDefaults().MaxIdle; got != 10*time.Minute {
		t.Errorf("got %s where nothing is set, want 10 minutes", got)
	}
}

// Memory becomes free as fast as the disk syncs. Who allows for a slow machine allows for that, too.
func TestRequestWaitsForMemoryAsLongAsAClientMayStall(t *testing.T) {
	for stall, want := range map[time.Duration]time.Duration{
		0: 30 * time.Second, time.Second: 30 * time.Second, 3 * time.Minute: 3 * time.Minute,
	} {
		if got := (Settings{MaxStall: stall}).withDefaults().MaxBudgetWait; got != want {
			t.Errorf("with a stall of %v a request waits %v for memory, want %v", stall, got, want)
		}
	}
}
