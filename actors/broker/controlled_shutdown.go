package broker

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/local"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition/disks"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/vfs"
)

// receiveShutdown handles the messages that stop the node, and that end the maintenance of a stop.
func (a *Actor) receiveShutdown(c *kit.Context) {
	switch m := c.Message().(type) {
	case Stop:
		a.onStop(c, m)
	case hostStopping:
		a.onHostStopping(c)
	case Stopped:
		a.application.onMemberStopped(m)
	case kafkaclient.Drained:
		a.application.onFlushed(c, m)
	case kafkaclient.Continuation:
		m(c)
	case maintenanceBegun:
		a.onMaintenanceBegun(c, m)
	case checkMaintenance:
		a.onCheckMaintenance(c)
	case raftactor.Resigned:
		a.onLeadershipTransferred(c, m)
	case listener.Drained:
		a.onDrained(c, m)
	case local.Drained:
		a.onLocalDrained(c)
	case janitor.CheckpointsMade:
		a.onCheckpointsMade(c, m)
	case lingered:
		a.tellOwner()
	case shutdownExpired:
		a.onShutdownExpired(c)
	}
}

func (a *Actor) onHostStopping(c *kit.Context) {
	a.stopAsked = true
	a.maybeGiveUp(c)
	a.application.drain(c, hostStopTime, func(c *kit.Context) { c.Stop(c.Self()) })
}

// onStop first lets the client actors of the application finish, for up to half of Within, since they need
// a node that serves.
func (a *Actor) onStop(c *kit.Context, m Stop) {
	a.stopAsked, a.stopWaiters = true, append(a.stopWaiters, m.ReplyTo)
	a.maybeGiveUp(c)
	if m.Within == 0 {
		m.Within = a.node.options.Config.Limits.DrainTime
	}
	if m.Within < 0 {
		a.application.abort(c)
	}
	a.application.drain(c, m.Within/2, func(c *kit.Context) { a.shutDown(c, m) })
}

// shutDown begins a controlled shutdown (graceful shutdown), which lets a node leave with little disturbance
// to clients. Unlike in Kafka, the controller takes no part: each Raft group that this node leads transfers
// its own leadership. Each step begins when the previous one has replied:
//
//	step                                        time limit               next handler
//	0. begin maintenance, if configured         Within/8, at most 1 s    onMaintenanceBegun
//	1. transfer Raft leaderships                Within/2, at most 3 s    onLeadershipTransferred
//	2. drain the client connections             Within/2                 onDrained
//	3. drain the in-process requests            Within/4                 onLocalDrained
//	4. write checkpoints                        checkpointTime           onCheckpointsMade
//	5. stop the children, one at a time         none                     maybeStopped
//
// Steps 0 to 4 only shorten the outage and the next start, since acknowledged records are durable already.
// They are skipped if the node is not serving or Within is negative, and are cut short after 1.5 times
// Within. A second Stop waits for the first, and skips to step 5 if its Within is negative.
func (a *Actor) shutDown(c *kit.Context, m Stop) {
	if a.stopping != nil {
		if m.Within < 0 {
			a.draining = false
			a.maybeStopped(c)
		}
		return
	}
	a.stopping = &m
	a.node.storage.layout.SetLimit(disks.StopLimit)
	a.answer(Ready{Err: errStopping})
	was := a.phase
	a.node.publish(errStopping)
	if a.phase != failed {
		a.phase = stopping
		a.node.eventLog.recordEnd(nil)
	}
	if was == serving && m.Within > 0 {
		a.draining = true
		c.After(m.Within+m.Within/2, shutdownExpired{})
		a.beginMaintenance(c)
		return
	}
	a.maybeStopped(c)
}

// onRemoved fails a node that was removed from the cluster. If a controlled shutdown is in progress, it
// continues, and the removal is not an error.
func (a *Actor) onRemoved(c *kit.Context, m metadata.Removed) {
	if a.phase >= serving && a.node.current.Image().StateOf(a.node.self) == image.Removed {
		a.node.changer.NoteOwnRemoval()
	}
	if a.phase == stopping {
		c.Log().Info().AnErr("reason", m.Err).Msg("node was removed from the cluster while stopping")
		return
	}
	err := a.explainRemoval(m.Err)
	if !errors.As(err, new(*fs.PathError)) && !vfs.IsNoSpace(err) { // The disk may also refuse the identity.
		err = finalError{err}
	}
	a.onFatal(c, err)
}

// leaderTransferTime bounds the leadership transfers of a controlled shutdown. Meanwhile the node still
// serves clients, so they can learn the new leaders from it.
const leaderTransferTime = 3 * time.Second

// transferLeaderships is step 1.
func (a *Actor) transferLeaderships(c *kit.Context) {
	within := min(leaderTransferTime, a.stopping.Within/2)
	c.Self().Child(nameRaft).Tell(raftactor.Resign{Within: within, ReplyTo: c.Self()})
}

// onLeadershipTransferred drains the listeners (step 2): they stop accepting, and each connection closes
// after it has responded to its outstanding requests. Most clients have moved to the new leaders by now.
func (a *Actor) onLeadershipTransferred(c *kit.Context, m raftactor.Resigned) {
	if a.stopping == nil {
		return
	}
	if m.Left > 0 {
		c.Log().Warn().Int("groups", m.Left).
			Msg("could not hand over all leaderships; the groups elect new leaders once this node is gone")
	}
	// Stop the group coordinators first. Requests that wait for a rebalance would otherwise hold up the
	// drain until its deadline.
	c.Stop(c.Self().Child(nameGroups))
	a.undrained = a.children.filter(func(child *child) bool { return child.started && child.drainAs != "" })
	for _, child := range a.undrained {
		drain := listener.Drain{Name: child.drainAs, Within: a.stopping.Within / 2, ReplyTo: c.Self()}
		c.Self().Child(child.name).Tell(drain)
	}
}

// onDrained drains the in-process requests (step 3) once all listeners have drained. Their deadline is
// shorter, because they could already finish during step 2. A listener that has failed counts as drained.
func (a *Actor) onDrained(c *kit.Context, m listener.Drained) {
	a.undrained = slices.DeleteFunc(a.undrained, func(child *child) bool {
		return child.drainAs == m.Name || !a.alive(c, child.name)
	})
	if a.stopping == nil || len(a.undrained) > 0 {
		return
	}
	a.stopListeners(c)
	c.Self().Child(nameLocal).Tell(local.Drain{Within: a.stopping.Within / 4, ReplyTo: c.Self()})
}

// checkpointTime bounds how long a controlled shutdown writes checkpoints. Replaying the same data from the
// WAL takes hardly longer, so a higher limit would cost more time than it saves at the next start.
const checkpointTime = time.Second

// onLocalDrained writes checkpoints (step 4), so that the next start has little of the WAL to replay.
func (a *Actor) onLocalDrained(c *kit.Context) {
	if a.stopping == nil {
		return
	}
	a.node.storage.janitors(c.Self()).Tell(janitor.CheckpointNow{Within: checkpointTime, ReplyTo: c.Self()})
}

func (a *Actor) onCheckpointsMade(c *kit.Context, m janitor.CheckpointsMade) {
	if m.Err != nil {
		c.Log().Warn().Err(m.Err).Msg("cannot write the last checkpoint; the next start replays the log")
	}
	a.draining = false
	a.maybeStopped(c)
}

// onShutdownExpired skips to step 5 if a child has not replied by the overall deadline. It is a backstop,
// since each step has its own time limit.
func (a *Actor) onShutdownExpired(c *kit.Context) {
	if a.stopping == nil || !a.draining {
		return
	}
	c.Log().Warn().Msg("requests or checkpoints did not finish in time; the next start replays the log")
	a.draining = false
	a.maybeStopped(c)
}

// maybeStopped stops the next live child (step 5), and is called again when that child has terminated. After
// the last child it replies Stopped and stops the broker. It does nothing before step 5, unless a failed
// attempt to start is being abandoned.
func (a *Actor) maybeStopped(c *kit.Context) {
	abandoned := a.attempts != nil && a.attempts.abandoned
	if !abandoned && (a.stopping == nil || a.draining && a.phase != failed) {
		return
	}
	for _, child := range a.children.inStopOrder() {
		switch {
		case !a.alive(c, child.name):
			continue
		case child.poison:
			c.Poison(c.Self().Child(child.name))
		default:
			c.Stop(c.Self().Child(child.name))
		}
		return
	}
	if abandoned {
		a.backOff(c)
		return
	}
	a.node.storage.unlock()
	err := a.err
	if err != nil {
		err = fmt.Errorf("the node had failed: %w", err)
	}
	a.end(Stopped{Err: err})
	c.Stop(c.Self())
}

// end releases the node's shared resources and sends Stopped to callers and subscribers. It is idempotent.
func (a *Actor) end(stopped Stopped) {
	a.node.release()
	if a.application.err != nil {
		stopped.Err = errors.Join(stopped.Err, a.application.err)
	}
	for _, caller := range a.stopWaiters {
		caller.Tell(stopped)
	}
	a.stopping, a.stopWaiters = nil, nil
	if !a.notified {
		a.notified = true
		a.notify(stopped)
	}
}

// onStopping also runs without a controlled shutdown, when the parent stops the broker or the broker panics.
func (a *Actor) onStopping(c *kit.Context) {
	a.node.storage.layout.SetLimit(disks.StopLimit)
	if a.phase != failed && c.Failed() == nil {
		a.node.eventLog.recordEnd(nil)
	}
	a.endSeries(c)
	a.resumeDialing(c)
	a.application.close()
	a.answer(Ready{Err: errStopping})
	a.end(Stopped{Err: a.err})
}
