package replicamanager

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
)

const (
	tickInterval = time.Second
	// scanTicks is the number of ticks between two scans of all replicas.
	scanTicks = 2
)

// tick is the timer message for onTick.
type tick struct{}

// onTick advances the moves between disks, and repeats what a network or a disk may have lost or refused.
func (a *Actor) onTick(c *kit.Context) {
	if a.options.Peers != nil {
		a.tracker.followRoutes(c, a.cluster.routes.View())
	}
	a.tickMoves(c)
	if a.ticks++; a.ticks%scanTicks == 0 {
		a.tracker.announcer.repeat()
		a.scanReplicas(c)
		a.places.save(c)
		a.recovery.renewFailedShards(c)
	}
}

// scanReplicas finds the stalled replicas, and repairs what the restart of a replica's actor or of its Raft
// group has left out of date. It sends nothing to a replica that is up to date.
func (a *Actor) scanReplicas(c *kit.Context) {
	due := make(map[string]*hosted)
	for name, local := range a.actors.names {
		if local.replica.IsStalled() {
			a.recovery.scheduleCheck(c)
		}
		if !local.failed && local.state == serving && (local.hasNews() || local.replica.GroupLacksTarget()) {
			due[name] = local
		}
	}
	for _, local := range kit.InOrder(due) {
		if local.replica.GroupLacksTarget() {
			local.child.Tell(partition.SetMembers{Want: local.want})
		}
		a.onLed(c, partition.Led{Replica: local.replica})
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
