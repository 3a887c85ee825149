package replicamanager

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/resync"
)

// scanTicks is the number of ticks between two scans of all replicas.
const scanTicks = 2

// onResync makes up for lost messages, also those of the manager's children. It calls the same handlers as
// they do. The messages about images, links and routes are more than a wake-up, because the published state
// does not show what has changed, nor a link that has gone down and come back.
func (a *Actor) onResync(c *kit.Context) {
	if current := a.options.Current; current != nil && current.CaughtUp() {
		if a.cluster.image == nil || a.cluster.image.Version() < a.published {
			a.subscribe(c)
		}
		a.published = current.Image().Version()
	}
	if a.options.Peers != nil {
		a.tracker.links.Repeat(c, a.options.Peers, a.tracker.onUp, a.tracker.onDown)
		a.tracker.followRoutes(c, a.cluster.routes.View())
	}
	a.tickMoves(c)
	if a.ticks++; a.ticks%scanTicks == 0 {
		a.tracker.announcer.repeat()
		a.resyncReplicas(c)
		a.places.save(c)
		a.recovery.renewFailedShards(c)
	}
}

// resyncReplicas sends nothing to a replica that is up to date.
func (a *Actor) resyncReplicas(c *kit.Context) {
	due := make(map[string]*hosted)
	for name, child := range a.actors.names {
		if child.replica.IsStalled() {
			a.recovery.scheduleCheck(c)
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

func (a *Actor) onRefreshLeaders(c *kit.Context) {
	if a.tracker.refresh() {
		a.recovery.scheduleCheck(c)
		a.tracker.scheduleRefresh(c)
	}
}

// onBalance runs the periodic checks.
func (a *Actor) onBalance(c *kit.Context) {
	a.tracker.sweep(c)
	a.tracker.followRoutes(c, a.cluster.routes.View())
	a.tracker.announcer.syncIndirect()
	a.witnesses.scheduleCheck(c)
	if a.cluster.image != nil {
		a.balancer.checkAll(c)
	}
}
