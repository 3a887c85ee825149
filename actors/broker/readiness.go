package broker

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
)

// readinessInterval is the time between two checks whether a starting node can serve clients.
const readinessInterval = 10 * time.Millisecond

// onLeadersReady starts serving clients once this node's replicas are open, its group and transaction
// coordinators have loaded their logs, the node is a voter of the metadata quorum, and the metadata has
// stored its reports of loss.
//
// Leaders alone are not enough, because other nodes may lead all partitions long before that. A rolling
// restart would then stop the next node too early, and a node with an incomplete data directory would report
// that it is ready just before it fails.
func (a *Actor) onLeadersReady(c *kit.Context) {
	a.readinessCheck.Stop()
	if a.phase != joining || a.elected {
		return
	}
	if !opened(a.node.table) || !a.coordinatorsLoaded(c) || a.awaitsPromotion() || !a.reportLosses(c) {
		a.readinessCheck.Set(c, readinessInterval, checkReadiness{})
		return
	}
	a.serve(c)
}

// awaitsPromotion reports whether this node has yet to become a voter of the metadata quorum.
func (a *Actor) awaitsPromotion() bool {
	return slices.Contains(a.node.current.PendingVoters(), a.node.self)
}

// coordinatorsLoaded reports whether this node's group and transaction coordinators have loaded their logs.
// Until then, lists of groups and transactions would wrongly be empty. It also prompts the coordinators'
// managers, which otherwise check only once a second.
func (a *Actor) coordinatorsLoaded(c *kit.Context) bool {
	if a.node.coordinators.areLoaded() {
		return true
	}
	for _, name := range []string{nameGroups, nameTransactions} {
		c.Self().Child(name).Tell(coordinatorkit.Look{})
	}
	return false
}

// opened reports whether every local replica has either opened its log or gone offline.
func opened(table *partition.Table) bool {
	all := true
	table.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			if replica != nil && replica.Log() == nil && !replica.Offline() {
				all = false
			}
		}
		return all
	})
	return all
}
