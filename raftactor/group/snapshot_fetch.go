package group

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/catchup"
)

// catchUp starts a snapshot transfer. It reports a failure to the core if there is no network, or if an
// earlier transfer has not terminated yet. During a recopy it waits for the leader to repeat MsgSnap.
func (a *Actor) catchUp(c *kit.Context, m CatchUp) {
	if r := a.recopy; a.config.Unreadable || r != nil && (r.running || r.machine != nil) {
		a.core.snapshotTransfer.running = false
		return
	}
	if !a.canFetch() || !a.catchup.IsZero() {
		a.core.CatchUpFailed()
		return
	}
	from := a.nextSource(m.From)
	c.Log().Info().Str("group", a.config.Name).Uint64("from", from).
		Msg("replica is catching up from another one")
	config := a.fetchConfig(from)
	if from != m.From {
		config.MinIndex = a.core.log.hard.Commit + 1
	}
	a.catchup = c.Spawn("catchup", catchup.Spec(config))
}

// nextSource returns the leader, unless a transfer from it has broken off, as it does at damage. Then each of
// the other replicas gets one turn.
func (a *Actor) nextSource(leader uint64) uint64 {
	others := slices.DeleteFunc(a.core.members.sources(a.core.snapshotTransfer.voters),
		func(id uint64) bool { return id == leader })
	if a.failedSources == 0 || a.failedSources > len(others) || !a.config.AnySource {
		a.failedSources = 0
		return leader
	}
	return others[a.failedSources-1]
}

func (a *Actor) canFetch() bool { return a.config.Fetch != nil || a.config.Pull != nil }

func (a *Actor) fetchConfig(from uint64) catchup.Config {
	return catchup.Config{
		Group: a.config.Group, From: a.config.NodeOf(from), Open: a.config.Fetch,
		Pull: a.config.Pull, Applier: a.applier, Janitor: a.config.Janitor, Admission: a.config.Admission,
	}
}

// stopFetch cancels a snapshot transfer that is no longer needed.
func (a *Actor) stopFetch(c *kit.Context) {
	if !a.catchup.IsZero() {
		c.Stop(a.catchup)
	}
}
