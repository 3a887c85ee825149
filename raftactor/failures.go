package raftactor

import (
	"cmp"
	"errors"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// The restart policy for a failed unit. The first backoff is short, since most callers wait less than a
// second for a leader.
const (
	restartLimit  = 5
	restartWithin = 30 * time.Second
	restartMin    = 50 * time.Millisecond
	restartMax    = 5 * time.Second
	// forgetAfter is how long a unit has to run until its failures no longer count.
	forgetAfter = time.Hour
)

var (
	// retryBackoff paces the rebuilds of a unit that has passed its restart limit.
	retryBackoff = backoff.Policy{Min: 5 * time.Second, Max: 30 * time.Second}
	// probations are the lengths of a replica's successive probations.
	probations = backoff.Policy{Min: 15 * time.Second, Max: 10 * time.Minute}
)

// failures is the recent history of a unit that has failed. The package comment describes what follows.
type failures struct {
	restarts   kit.Restarts
	retryPause time.Duration // 0 unless the unit has passed its restart limit and not recovered
	probation  time.Duration // the length of the last probation
	remaining  time.Duration // of that probation
	hung       bool
}

func (u *unit) isOffline() bool { return u.failures != nil && u.status.Events().Offline != nil }

// isNoSpace reports a failure that is no fault of the unit. A full disk heals when checkpoints, retention or
// an operator make room, and a lack of file descriptors heals when clients leave.
func isNoSpace(err error) bool { return errors.Is(err, wal.ErrNoSpace) || vfs.IsNoSpace(err) }

// failed records the panic or hang of a unit. The unit or kit answers the callers that waited for it.
func (h *host) failed(c *kit.Context, m kit.ChildFailed) {
	u := h.names[m.Who.Name()]
	if u == nil {
		return // For a link or the server, see terminated.
	}
	if u.cause = asError(m.Reason); u.state != Running {
		return
	}
	h.becomeFailed(u)
	hang, hangs := errors.AsType[*kit.HangError](u.cause)
	holdsFiles := hangs && hang.Actor == u.address.Child(applier.Name).ID()
	relapses := u.isOffline() || u.failures.remaining > 0 || hangs && u.failures.hung
	u.failures.hung = u.failures.hung || hangs
	if holdsFiles || relapses || isNoSpace(u.cause) {
		h.takeOffline(c, u)
	}
}

func (h *host) becomeFailed(u *unit) {
	u.state, u.ticks = Failed, 0
	u.failures = cmp.Or(u.failures, &failures{
		restarts: kit.Restarts{Limit: restartLimit, Within: restartWithin, Min: restartMin, Max: restartMax},
	})
}

// terminated handles the termination of a child or subscriber. For a unit it completes a Stop, or decides
// about a rebuild.
func (h *host) terminated(c *kit.Context, m kit.Terminated) {
	u := h.names[m.Who.Name()]
	if u == nil {
		h.networkTerminated(c, m.Who)
		return
	}
	h.reviewDisks(c) // A disk that has gone offline explains the end of a unit.
	u.gone = true
	h.routes.drop(u.spec.Group)
	if u.state == Stopping {
		h.finishStop(c, u)
		return
	}
	if h.diskOf(u) >= diskStalled {
		h.awaitDisk(c, u)
		return
	}
	if u.state == Running && u.repair.reopening || u.awaitsDisk {
		h.spawn(c, u)
		return
	}
	h.becomeFailed(u)
	h.noteUnreadable(c, u)
	switch dataLost, accepted := isDataLoss(u.cause); {
	case dataLost && !accepted:
		u.state = GivenUp
		if !h.loseDisk(c, u) {
			h.stopNode(u)
		}
	case isFinal(u.cause):
		u.state = GivenUp
		h.takeOffline(c, u)
	default:
		h.scheduleRebuild(c, u)
	}
}

func (h *host) scheduleRebuild(c *kit.Context, u *unit) {
	f := u.failures
	wait, tolerated := restartMax, f.retryPause == 0
	if tolerated && !isNoSpace(u.cause) {
		wait, tolerated = f.restarts.Failed(c.Now())
	}
	if u.state = Waiting; !tolerated {
		f.retryPause = retryBackoff.Next(f.retryPause)
		u.state, wait = GivenUp, f.retryPause
		h.takeOffline(c, u)
	}
	u.describe(c.Log().Warn()).Err(u.cause).Dur("wait", wait).Msg("raft group failed; restarting it")
	c.After(wait, rebuild{u.spec.Group, u.incarnation})
}

func (h *host) rebuild(c *kit.Context, m rebuild) {
	u := h.units[m.group]
	if u != nil && (u.state == Waiting || u.state == GivenUp) && u.incarnation == m.incarnation {
		h.spawn(c, u)
	}
}

// takeOffline tells the peers of each failure, since the replica may have been elected since the last one.
// It tells the owner only what is new.
func (h *host) takeOffline(c *kit.Context, u *unit) {
	h.publishCondition(u, down)
	h.tellPeers(offlineNotice(u))
	event := Offline{Group: u.spec.Group, Err: u.cause, Transient: u.state != GivenUp}
	if before := u.status.Events().Offline; before != nil && (event.Transient || !before.Transient) {
		return
	}
	u.status.SetOffline(&event)
	u.spec.Events.Tell(event)
	if !event.Transient {
		u.describe(c.Log().Error()).Err(u.cause).Msg("raft group is offline")
	}
}

// reviewFailures advances a unit that has failed by one review, and returns its condition.
func (h *host) reviewFailures(c *kit.Context, u *unit) condition {
	switch f, offline := u.failures, u.isOffline(); {
	case u.state == Failed && !offline && u.ticks > 1: // Its applier does not end.
		h.takeOffline(c, u)
		return down
	case offline && u.state != Running:
		return down
	case offline && !u.status.Events().CaughtUp:
		return recovering
	case offline:
		f.probation = probations.Next(f.probation)
		f.remaining, f.retryPause = f.probation, 0
		u.status.SetOffline(nil)
		u.spec.Events.Tell(Online{Group: u.spec.Group})
		u.describe(h.sampled.Info()).Dur("probation", f.probation).Msg("raft group is online again")
		return onProbation
	case f.remaining > 0:
		f.remaining -= reviewInterval
		return onProbation
	case u.state == Running && time.Duration(u.ticks)*reviewInterval > forgetAfter:
		u.failures = nil
	}
	return healthy
}

func (h *host) publishCondition(u *unit, now condition) {
	h.config.Lost.set(u.key(), h.stateOf(u, now))
}

// stateOf adds the disk of a unit to its condition. A replica on an impaired disk should not lead.
func (h *host) stateOf(u *unit, now condition) replicaState {
	state := replicaState{node: h.config.NodeOf(u.spec.Replica), condition: now, disk: h.diskOf(u)}
	if state.disk == diskImpaired {
		state.condition = max(now, onProbation)
	}
	return state
}

func (u *unit) describe(line *zerolog.Event) *zerolog.Event {
	return line.Uint64("group", uint64(u.spec.Group)).Str("name", u.spec.Name)
}
