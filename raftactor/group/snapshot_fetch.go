package group

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/catchup"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// inlining is the step before a snapshot transfer in which the WAL inlines the data that it only refers to.
// Large entries are written directly to the state machine's segment files (Config.NewDirectWriter). The
// snapshot will overwrite those that are not applied yet, although this replica may have acknowledged them.
// So:
//
//  1. The actor turns off direct writes, and asks the WAL to inline all unapplied entries.
//  2. When the WAL has confirmed, the actor spawns catchup, which fetches the snapshot.
//  3. When catchup has terminated, direct writes are allowed again.
type inlining struct {
	active bool   // set from step 1 until step 3
	from   uint64 // replica to fetch from in step 2; 0 once the fetch is started or cancelled
}

// forbidsDirectWrites reports whether all entries must be written to the WAL itself.
func (e *inlining) forbidsDirectWrites() bool { return e.active }

// catchUp starts a snapshot transfer. It reports a failure to the core if there is no network, or if an
// earlier transfer has not terminated yet.
func (a *Actor) catchUp(c *kit.Context, m CatchUp) {
	switch {
	case a.config.Fetch == nil && a.config.Pull == nil, !a.catchup.IsZero(), a.inlining.active:
		a.core.CatchUpFailed()
	case a.directWriter == nil:
		a.fetch(c, m.From)
	default:
		a.inlining = inlining{active: true, from: m.From}
		a.config.WAL.Tell(walactor.InlineEntries{
			Group: a.config.Group, From: a.core.applied + 1, DirectWriter: a.directWriter, ReplyTo: c.Self(),
			Token: token(a.config.Incarnation, 0),
		})
	}
}

func (a *Actor) inlined(c *kit.Context, m walactor.EntriesInlined) {
	if !ofIncarnation(m.Token, a.config.Incarnation) || a.core == nil {
		return
	}
	from := a.inlining.from
	a.inlining.from = 0
	switch {
	case from == 0: // cancelled meanwhile
		a.inlining = inlining{}
	case errors.As(m.Err, new(*wal.CorruptError)):
		panic(fmt.Errorf("make room for a fetch in raft group %d: %w", a.config.Group, m.Err))
	case m.Err != nil:
		a.inlining = inlining{}
		c.Log().Warn().Err(m.Err).Str("group", a.config.Name).Msg("cannot reserve disk space for catching up")
		a.core.CatchUpFailed()
	default:
		a.fetch(c, from)
	}
}

func (a *Actor) fetch(c *kit.Context, from uint64) {
	c.Log().Info().Str("group", a.config.Name).Uint64("from", from).
		Msg("replica is catching up from another one")
	a.catchup = c.Spawn("catchup", catchup.Spec(catchup.Config{
		Group: a.config.Group, From: a.config.NodeOf(from), Open: a.config.Fetch,
		Pull: a.config.Pull, Applier: a.applier, Janitor: a.config.Janitor, Admission: a.config.Admission,
	}))
}

// stopFetch cancels a snapshot transfer that is no longer needed.
func (a *Actor) stopFetch(c *kit.Context) {
	a.inlining.from = 0
	if !a.catchup.IsZero() {
		c.Stop(a.catchup)
	}
}
