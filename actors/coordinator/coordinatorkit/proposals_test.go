package coordinatorkit

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/raftactor/group"
)

func TestLostReplyIsToldFromASlowQuorum(t *testing.T) {
	for name, test := range map[string]struct {
		firstAnswered uint64 // token
		stopsAfter    int    // seconds; 0: never
	}{"answered": {1, 0}, "lost": {2, 4}, "slow": {100, 31}} {
		system, clock := kittest.NewInline(t)
		core := kit.AddressFor("core", func(message any) {
			if m := message.(group.Propose); m.Token >= test.firstAnswered {
				m.ReplyTo.Tell(group.Proposed{Token: m.Token})
			}
		})
		var proposals Proposals[int]
		began, stoppedAfter := clock.Now(), 0
		system.Spawn("coordinator", kit.Spec{New: func() kit.Actor {
			return kit.Func(func(c *kit.Context) {
				switch m := c.Message().(type) {
				case kit.Started:
					proposals.Barrier(c, core, 1)
				case group.Proposed:
					proposals.Take(m)
				case Overdue:
					proposals.CheckTimeouts(c, core)
				case kit.Stopping:
					stoppedAfter = int(c.Now().Sub(began) / time.Second)
				}
				proposals.Watch(c, false)
			})
		}})
		clock.Advance(time.Minute)
		if stoppedAfter != test.stopsAfter || clock.Waiting() != 0 {
			t.Errorf("%s: got a stop after %d s and %d timers, want %d s and none",
				name, stoppedAfter, clock.Waiting(), test.stopsAfter)
		}
	}
}
