package broker

import (
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/listener"
	"github.com/chronik-go/chronik/actors/local"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/storage/janitor"
)

// leaving is the order in which the parts stop after the listeners: those that ask others before those that
// answer.
var leaving = []string{
	nameLocal, nameAdmin, nameConsole, nameBackup, nameExporter, nameTelemetry, nameShares, nameGroups,
	nameTransactions, nameTier, nameRecall, nameBrokers, namePartitions, nameMetadata, nameRaft, nameAudit,
	nameStorage,
}

// onStop begins an orderly stop: requests under way first, then a checkpoint so that the next start has
// nothing to replay, then the parts in reverse order.
func (a *Actor) onStop(c *kit.Context, m Stop) {
	if a.stopping != nil {
		a.alsoStopping = append(a.alsoStopping, m.ReplyTo)
		if m.Within < 0 {
			a.draining = false
			a.maybeStopped(c)
		}
		return
	}
	if m.Within == 0 {
		m.Within = a.options.Config.Limits.DrainTime
	}
	a.stopping = &m
	a.answer(Ready{Err: errStopping})
	was := a.phase
	a.publish(errStopping)
	if a.phase != failed {
		a.phase = stopping
	}
	if was == serving && m.Within > 0 {
		a.draining = true
		c.After(m.Within+m.Within/2, drainLate{})
		c.Self().Child(nameRaft).Tell(raftactor.Resign{Within: min(resignTime, m.Within/2), ReplyTo: c.Self()})
		return
	}
	a.maybeStopped(c)
}

// onRemoved stops a node that was removed from the cluster. One that is already stopping goes on stopping in
// order, since it has not failed.
func (a *Actor) onRemoved(c *kit.Context, m metadata.Removed) {
	if a.phase == stopping {
		c.Log().Info().AnErr("reason", m.Err).Msg("node was removed from the cluster while stopping")
		return
	}
	a.onFatal(c, m.Err)
}

// resignTime bounds how long a node that stops tries to hand its leaderships to others. Clients are served
// meanwhile, and told where to go.
const resignTime = 3 * time.Second

// onResigned lets the requests under way finish. Most clients have gone to the new leaders by now.
func (a *Actor) onResigned(c *kit.Context, m raftactor.Resigned) {
	if a.stopping == nil {
		return
	}
	if m.Left > 0 {
		c.Log().Warn().Int("groups", m.Left).
			Msg("could not hand over all leaderships; the groups elect new leaders once this node is gone")
	}
	// Members that wait for a rebalance would hold up the drain for as long as it may take.
	c.Stop(c.Self().Child(nameGroups))
	within := a.stopping.Within / 2
	for _, one := range a.doors {
		name := one.settings.Name
		c.Self().Child(listenerPrefix + name).Tell(listener.Drain{Name: name, Within: within, ReplyTo: c.Self()})
	}
}

// onDrained lets the requests of this process finish when those of clients have. They had the same time.
func (a *Actor) onDrained(c *kit.Context, m listener.Drained) {
	if a.stopping == nil || !a.drained(c, m.Name) {
		return
	}
	a.stopDoors(c)
	c.Self().Child(nameLocal).Tell(local.Drain{Within: a.stopping.Within / 4, ReplyTo: c.Self()})
}

// checkpointTime limits how long a stopping node writes checkpoints to save work at its next start. Replaying
// all of that takes hardly longer, so more time would be lost than gained.
const checkpointTime = time.Second

// onLocalDrained writes checkpoints for the data that would take the next start long.
func (a *Actor) onLocalDrained(c *kit.Context) {
	if a.stopping == nil {
		return
	}
	a.storage.Janitor.Tell(janitor.CheckpointNow{Within: checkpointTime, ReplyTo: c.Self()})
}

func (a *Actor) onCheckpointsMade(c *kit.Context, m janitor.CheckpointsMade) {
	if m.Err != nil {
		c.Log().Warn().Err(m.Err).Msg("cannot write the last checkpoint; the next start replays the log")
	}
	a.draining = false
	a.maybeStopped(c)
}

// onDrainLate goes on without the answer of a part. Each part has a deadline of its own; the rest of the time
// is for stopping the node.
func (a *Actor) onDrainLate(c *kit.Context) {
	if a.stopping == nil || !a.draining {
		return
	}
	c.Log().Warn().Msg("requests or checkpoints did not finish in time; the next start replays the log")
	a.draining = false
	a.maybeStopped(c)
}

// maybeStopped stops the next part, or answers when the last one has gone.
func (a *Actor) maybeStopped(c *kit.Context) {
	if a.stopping == nil || (a.draining && a.phase != failed) {
		return
	}
	for _, name := range slices.Concat(a.doors.names(), leaving) {
		switch {
		case !a.alive(c, name):
			continue
		case name == nameAudit:
			c.Poison(c.Self().Child(name)) // what clients did last is in its mailbox, and nowhere else
		default:
			c.Stop(c.Self().Child(name))
		}
		return
	}
	err := a.err
	if err != nil {
		err = fmt.Errorf("the node had failed: %w", err)
	}
	a.end(Stopped{Err: err})
	c.Stop(c.Self())
}

// end tells everybody that the node has stopped, once.
func (a *Actor) end(stopped Stopped) {
	if a.unexport != nil {
		a.unexport()
		a.unexport = nil
	}
	if a.handles != nil {
		a.handles.Handles.Settle()
	}
	a.security.close()
	a.security = nil
	if a.pages != nil {
		a.pages.Close()
		a.pages = nil
	}
	if a.stopping != nil {
		for _, asker := range append(a.alsoStopping, a.stopping.ReplyTo) {
			asker.Tell(stopped)
		}
		a.stopping, a.alsoStopping = nil, nil
	}
	if !a.told {
		a.told = true
		a.tell(stopped)
	}
}

// onStopping also comes when the node was stopped from above, or has failed.
func (a *Actor) onStopping() {
	a.answer(Ready{Err: errStopping})
	a.end(Stopped{Err: a.err})
}
