package report

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

// countingClock counts timers, and fires none.
type countingClock struct {
	kit.Clock
	timers int
}

func (c *countingClock) AfterFunc(time.Duration, func()) kit.Timer {
	c.timers++
	return nil
}

func TestManyRequestsScheduleOneNotice(t *testing.T) {
	r, clock := &Reporter{Sources: Sources{Peers: new(link.Peers)}}, new(countingClock)
	r.exchange.clock = clock
	for range 100 {
		r.ShareSoon()
	}
	if clock.timers != 1 {
		t.Errorf("got %d pending notices, want 1", clock.timers)
	}
}
