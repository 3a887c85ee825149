package metadata

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
)

// sweepEvery is how often the controller removes expired delegation tokens. They cannot be used to
// authenticate in the meantime. The timer does not run if there are no tokens.
const sweepEvery = time.Minute

// watchTokens starts the sweep timer if there are tokens and this broker is the controller.
func (a *Actor) watchTokens(c *kit.Context) {
	if a.leader.Ready && a.image.Tokens().Len() > 0 && !a.nextSweep.IsSet() {
		a.nextSweep.Set(c, sweepEvery, sweep{})
	}
}

func (a *Actor) onSweep(c *kit.Context) {
	if a.leader.Ready {
		// Retried by the next sweep.
		a.proposeOwn(c, forSweeping, controller.SweepTokens{Now: c.Now().UnixMilli()})
	}
	a.watchTokens(c)
}
