package replicamanager

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/resync"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	// scanTicks is the number of ticks between two scans of all replicas.
	scanTicks = 2
	// announcementRepeats is at how many scans a change is announced again. A node that has missed it may
	// still know a former leader, and would never ask.
	announcementRepeats = 2
	// replyTimeout is well beyond the deadline of any request of the manager.
	replyTimeout = 2 * time.Minute
)

// replyOverdue is the timer message that fails the manager because a reply about a reassignment is lost.
// Asking again would not be safe, since a late reply would count for the new request.
type replyOverdue struct{ token uint64 }

var errReplyLost = errors.New("a reply about a reassignment was lost")

// stopOverdue is the timer message that lets the next check stop a witness again.
type stopOverdue struct{ group wal.GroupID }

func (a *Actor) awaitReply(c *kit.Context, token uint64) {
	a.timers.Cancel(replyOverdue{token})
	a.timers.After(c, replyTimeout, replyOverdue{token})
}

// onResync makes up for lost messages, also those of the manager's children.
func (a *Actor) onResync(c *kit.Context) {
	if current := a.options.Current; current != nil && current.CaughtUp() {
		if a.image == nil || a.image.Version() < a.published {
			a.subscribe(c)
		}
		a.published = current.Image().Version()
	}
	if a.options.Peers != nil {
		a.links.Repeat(c, a.options.Peers, a.onUp, a.onDown)
		a.followRoutes(c, a.options.view())
	}
	a.tickMoves(c)
	if a.ticks++; a.ticks%scanTicks == 0 {
		a.repeatAnnouncements()
		a.resyncReplicas(c)
		a.savePlaces(c)
		a.renewFailedShards(c)
	}
}

func (a *Actor) repeatAnnouncements() {
	for id := range a.repeats {
		a.unannounced[id] = struct{}{}
		if a.repeats[id]--; a.repeats[id] == 0 {
			delete(a.repeats, id)
		}
	}
	a.onAnnounce()
}

// resyncReplicas sends nothing to a replica that is up to date.
func (a *Actor) resyncReplicas(c *kit.Context) {
	due := make(map[string]*hosted)
	for name, child := range a.names {
		if partition.IsStalled(child.replica) {
			a.scheduleQuorumCheck(c)
		}
		if !child.failed && (child.state != serving || child.hasNews() || child.lacksTarget() ||
			partition.Missed(child.replica) != nil) {
			due[name] = child
		}
	}
	for _, local := range kit.InOrder(due) {
		if local.state != serving {
			if local.leavingFor++; resync.IsDue(local.leavingFor) {
				local.child.Tell(local.deletion())
			}
			continue
		}
		if local.lacksTarget() {
			local.child.Tell(partition.SetMembers{Want: local.want})
		}
		if local.hasNews() {
			a.onLed(c, partition.Led{Replica: local.replica})
		}
		if missed := partition.Missed(local.replica); missed != nil {
			local.child.Tell(missed)
		}
	}
}

func (h *hosted) hasNews() bool {
	return h.leadership != h.replica.Leadership() || h.members != h.replica.Members()
}

// lacksTarget reports whether the replica has another target membership than it should.
func (h *hosted) lacksTarget() bool {
	if known := h.replica.Want(); known != nil {
		return !h.want.Equal(*known)
	}
	return !h.want.Equal(initialTarget(h.replica))
}
