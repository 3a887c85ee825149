package coordinatorkit

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

func TestAProposalEndsWithItsGroupOrAtItsTimeout(t *testing.T) {
	for fails, want := range map[bool]time.Duration{true: 0, false: proposalTimeout} {
		system, clock := kittest.NewInline(t)
		core := system.Spawn("core", kit.Spec{New: func() kit.Actor { return kit.Func(func(*kit.Context) {}) }})
		var proposals Proposals[int]
		began, took, code := clock.Now(), time.Hour, protocol.None
		system.Spawn("coordinator", kit.Spec{New: func() kit.Actor {
			return kit.Func(func(c *kit.Context) {
				switch m := c.Message().(type) {
				case kit.Started:
					proposals.Barrier(c, core, 1)
				case group.Proposed:
					if _, open := proposals.Take(m); open {
						took, code = c.Now().Sub(began), CodeOf(m.Err, protocol.UnknownServerError)
					}
				}
			})
		}})
		if fails {
			system.Stop(core)
		}
		if clock.Advance(time.Minute); took != want || code != protocol.NotCoordinator || clock.Waiting() != 0 {
			t.Errorf("got %v after %v with %d timers, want NOT_COORDINATOR after %v", code, took, clock.Waiting(), want)
		}
	}
}
