package resync

import (
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
)

func TestTimerIsDeliveredOnceHoweverOftenItIsLost(t *testing.T) {
	for losses := range 3 {
		system, clock := kittest.NewInline(t)
		var timers Timers
		var got []string
		lost := 0
		system.Spawn("actor", kit.Spec{New: func() kit.Actor {
			return kit.Func(func(c *kit.Context) {
				if c.Message() == "due" && lost < losses {
					lost++
					return
				}
				timers.Observe(c)
				switch m := c.Message().(type) {
				case kit.Started:
					timers.Start(c, Period)
					timers.After(c, time.Second, "due")
					timers.After(c, time.Minute, "later")
					timers.After(c, time.Second, "stopped").Stop()
				case string:
					got = append(got, m)
				}
			})
		}})
		clock.Advance(10 * time.Second)
		if !slices.Equal(got, []string{"due"}) {
			t.Errorf("got %v after %d losses, want one message", got, losses)
		}
	}
}
