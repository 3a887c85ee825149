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
	"github.com/chronik-go/chronik/actors/local/localactor"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition/disks"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/vfs"
)

// controlledShutdown takes a node through steps 1 to 4 of Actor.shutDown. Its state only moves forward, and
// is apart from the phase, because a node that has failed is stopped too.
//
//	state             left when                                        next
//	notAsked          Stop arrives, or the host stops the node         clientsFinish
//	clientsFinish     the client actors of the application are done    draining, or childrenStop
//	draining          step 4 has ended, or the rest of it is skipped   childrenStop
//	childrenStop      the last child has terminated                    ended
//	ended             never; it follows any state if the actor stops
type controlledShutdown struct {
	state   shutdownState
	waiters []kit.Address // the callers of Stop

	// These are set in the state draining.
	within    time.Duration
	janitors  kit.Address
	undrained children // those that have not replied to listener.Drain
}

type shutdownState int

const (
	notAsked shutdownState = iota
	clientsFinish
	draining
	childrenStop
	ended
)

func (s *controlledShutdown) reach(state shutdownState) { s.state = max(s.state, state) }

func (s *controlledShutdown) isAsked() bool { return s.state != notAsked }

func (s *controlledShutdown) isUnderWay() bool { return s.state == draining || s.state == childrenStop }

// receiveShutdown handles the messages that stop the node.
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
	case lingered:
		a.tellOwner()
	default:
		if a.shutdown.isUnderWay() && a.shutdown.receive(c, a.children) {
			a.stopChildren(c)
		}
	}
}

func (a *Actor) onHostStopping(c *kit.Context) {
	a.noteStop(c)
	a.application.drain(c, hostStopTime, func(c *kit.Context) { c.Stop(c.Self()) })
}

// onStop first lets the client actors of the application finish, for up to half of Within, since they need
// a node that serves.
func (a *Actor) onStop(c *kit.Context, m Stop) {
	a.shutdown.waiters = append(a.shutdown.waiters, m.ReplyTo)
	a.noteStop(c)
	if m.Within == 0 {
		m.Within = a.node.options.Config.Limits.DrainTime
	}
	if m.Within < 0 {
		a.application.abort(c)
	}
	a.application.drain(c, m.Within/2, func(c *kit.Context) { a.shutDown(c, m.Within) })
}

// shutDown begins a controlled shutdown (graceful shutdown), which lets a node leave with little disturbance
// to clients. Unlike in Kafka, the controller takes no part: each Raft group that this node leads transfers
// its own leadership. Each step begins when the previous one has replied:
//
//	step                                        time limit               next handler
//	0. begin maintenance, if configured         Within/8, at most 1 s    transferLeaderships
//	1. transfer Raft leaderships                Within/2, at most 3 s    onLeadershipTransferred
//	2. drain the client connections             Within/2                 onDrained
//	3. drain the in-process requests            Within/4                 receive
//	4. write checkpoints                        checkpointTime           receive
//	5. stop the children, one at a time         none                     maybeStopped
//
// Steps 0 to 4 only shorten the outage and the next start, since acknowledged records are durable already.
// They are skipped if the node is not serving or Within is negative, and are cut short after 1.5 times
// Within. A second Stop waits for the first, and skips to step 5 if its Within is negative.
func (a *Actor) shutDown(c *kit.Context, within time.Duration) {
	s := &a.shutdown
	if s.state >= draining {
		if within < 0 {
			a.stopChildren(c)
		}
		return
	}
	a.node.storage.layout.SetLimit(disks.StopLimit)
	a.callers.answer(Ready{Err: errStopping})
	was := a.phase
	a.node.publish(errStopping)
	if a.phase != failed {
		a.phase = stopping
		a.node.eventLog.recordEnd(nil)
	}
	if was != serving || within <= 0 {
		a.stopChildren(c)
		return
	}
	s.state, s.within, s.janitors = draining, within, a.node.storage.janitors(c.Self())
	c.After(within+within/2, shutdownExpired{})
	if !a.node.options.Config.Reconciler.MaintenanceOnStop || !a.maintenance.begin(c, within/8) {
		s.transferLeaderships(c)
	}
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
	err := a.recovery.explainRemoval(m.Err)
	if !errors.As(err, new(*fs.PathError)) && !vfs.IsNoSpace(err) { // The disk may also refuse the identity.
		err = finalError{err}
	}
	a.onFatal(c, err)
}

// leaderTransferTime bounds the leadership transfers of a controlled shutdown. Meanwhile the node still
// serves clients, so they can learn the new leaders from it.
const leaderTransferTime = 3 * time.Second

// checkpointTime bounds how long a controlled shutdown writes checkpoints. Replaying the same data from the
// WAL takes hardly longer, so a higher limit would cost more time than it saves at the next start.
const checkpointTime = time.Second

// receive takes the step that follows a reply, and reports whether step 5 is due.
func (s *controlledShutdown) receive(c *kit.Context, table children) bool {
	switch m := c.Message().(type) {
	case maintenanceBegun:
		if m.err != nil {
			c.Log().Info().Err(m.err).Msg("stopping without maintenance, which the controller has not confirmed")
		}
		if s.state == draining {
			s.transferLeaderships(c)
		}
	case raftactor.Resigned:
		s.onLeadershipTransferred(c, m, table)
	case listener.Drained:
		s.onDrained(c, m, table)
	case localactor.Drained: // Step 4 leaves the next start little of the WAL to replay.
		s.janitors.Tell(janitor.CheckpointNow{Within: checkpointTime, ReplyTo: c.Self()})
	case janitor.CheckpointsMade:
		if m.Err != nil {
			c.Log().Warn().Err(m.Err).Msg("cannot write the last checkpoint; the next start replays the log")
		}
		return true
	case shutdownExpired: // This is a backstop, since each step has its own time limit.
		if s.state == draining {
			c.Log().Warn().Msg("requests or checkpoints did not finish in time; the next start replays the log")
			return true
		}
	}
	return false
}

// transferLeaderships is step 1.
func (s *controlledShutdown) transferLeaderships(c *kit.Context) {
	within := min(leaderTransferTime, s.within/2)
	c.Self().Child(nameRaft).Tell(raftactor.Resign{Within: within, ReplyTo: c.Self()})
}

// onLeadershipTransferred drains the listeners (step 2): they stop accepting, and each connection closes
// after it has responded to its outstanding requests. Most clients have moved to the new leaders by now.
func (s *controlledShutdown) onLeadershipTransferred(c *kit.Context, m raftactor.Resigned, table children) {
	if m.Left > 0 {
		c.Log().Warn().Int("groups", m.Left).
			Msg("could not hand over all leaderships; the groups elect new leaders once this node is gone")
	}
	// Stop the group coordinators first. Requests that wait for a rebalance would otherwise hold up the
	// drain until its deadline.
	c.Stop(c.Self().Child(nameGroups))
	s.undrained = table.filter(func(child *child) bool { return child.started && child.drainAs != "" })
	for _, child := range s.undrained {
		drain := listener.Drain{Name: child.drainAs, Within: s.within / 2, ReplyTo: c.Self()}
		c.Self().Child(child.name).Tell(drain)
	}
}

// onDrained drains the in-process requests (step 3) once all listeners have drained. Their deadline is
// shorter, because they could already finish during step 2. A listener that has failed counts as drained.
func (s *controlledShutdown) onDrained(c *kit.Context, m listener.Drained, table children) {
	s.undrained = slices.DeleteFunc(s.undrained, func(child *child) bool {
		return child.drainAs == m.Name || !isAlive(c, child.name)
	})
	if len(s.undrained) > 0 {
		return
	}
	table.stopListeners(c)
	c.Self().Child(nameLocal).Tell(localactor.Drain{Within: s.within / 4, ReplyTo: c.Self()})
}

// stopChildren begins step 5.
func (a *Actor) stopChildren(c *kit.Context) {
	a.shutdown.reach(childrenStop)
	a.maybeStopped(c)
}

// maybeStopped stops the next live child (step 5), and is called again when that child has terminated. After
// the last child it replies Stopped and stops the broker. It does nothing before step 5, unless a failed
// attempt to start is being abandoned.
func (a *Actor) maybeStopped(c *kit.Context) {
	state := a.shutdown.state
	isDue := a.phase == abandoning || state == childrenStop || state == draining && a.phase == failed
	if !isDue || a.children.stopNext(c) {
		return
	}
	if a.phase == abandoning {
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
	for _, caller := range a.shutdown.waiters {
		caller.Tell(stopped)
	}
	if a.shutdown.state != ended {
		a.callers.notify(stopped)
	}
	a.shutdown = controlledShutdown{state: ended}
}

// onStopping also runs without a controlled shutdown, when the parent stops the broker or the broker panics.
func (a *Actor) onStopping(c *kit.Context) {
	a.node.storage.layout.SetLimit(disks.StopLimit)
	if !a.phase.hasFailed() && c.Failed() == nil {
		a.node.eventLog.recordEnd(nil)
	}
	a.attempts.endSeries(c.Now(), a.shutdown.isAsked())
	a.callers.resumeDialing(c)
	a.application.close()
	a.callers.answer(Ready{Err: errStopping})
	a.end(Stopped{Err: a.err})
}
