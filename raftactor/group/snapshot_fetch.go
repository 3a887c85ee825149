package group

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/catchup"
)

// catchUp starts a snapshot transfer. It reports a failure to the core if there is no network, or if an
// earlier transfer has not terminated yet.
func (a *Actor) catchUp(c *kit.Context, m CatchUp) {
	if a.config.Fetch == nil && a.config.Pull == nil || !a.catchup.IsZero() {
		a.core.CatchUpFailed()
		return
	}
	c.Log().Info().Str("group", a.config.Name).Uint64("from", m.From).
		Msg("replica is catching up from another one")
	a.catchup = c.Spawn("catchup", catchup.Spec(catchup.Config{
		Group: a.config.Group, From: a.config.NodeOf(m.From), Open: a.config.Fetch,
		Pull: a.config.Pull, Applier: a.applier, Janitor: a.config.Janitor, Admission: a.config.Admission,
	}))
}

// stopFetch cancels a snapshot transfer that is no longer needed.
func (a *Actor) stopFetch(c *kit.Context) {
	if !a.catchup.IsZero() {
		c.Stop(a.catchup)
	}
}
