package chaos

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
)

// clusterOnlyKinds are the actor kinds that a single node does not have, and the policy actor, which only in
// a cluster has to admit its node. A short run might never pick them by chance.
var clusterOnlyKinds = []string{
	"broker/raft/server", "broker/raft/link-*", "broker/raft/group-*/catchup", "broker/reconciler",
	"broker/policy",
}

// crashClusterOnlyKinds wipes a node, and crashes the clusterOnlyKinds as they start on it.
func (c *campaign) crashClusterOnlyKinds() {
	n, loss := c.anyNode(), provocation{cuts: true, wipes: true}
	if !c.ready(loss, n) {
		c.t.Fatal("the replicas do not get in sync")
	}
	var plannedCrashes []plannedCrash
	for _, path := range clusterOnlyKinds {
		kind := c.world.kinds.of(path).path
		one := target{path: kind, name: nameOf(kind), message: "kit.Started"}
		plannedCrashes = append(plannedCrashes, plannedCrash{target: one, point: kit.Before, node: n, path: path})
	}
	c.fire(plannedCrashes, func() { c.carryOut(loss, n, false) }, stepTimeout)
	c.repair(false, describe(plannedCrashes))
}

// crashOverlooked starts a node again for each kind that chance has spared so far, and crashes that as it starts.
// Some kinds get hardly any other message.
func (c *campaign) crashOverlooked() {
	const attempts = 3 // an actor that comes and goes may not start while the fault waits
	all := slices.Concat(c.world.kinds.targets(false), c.world.kinds.targets(true))
	for _, one := range slices.Repeat(all, attempts) {
		if c.t.Failed() || one.message != "kit.Started" || c.table.crashes(one.kind()) > 0 {
			continue
		}
		n, fatal := c.anyNode(), isFatal(one.kind())
		c.renew(n) // a restart resets all crash budgets
		if path := c.instance(n, one, false); path != "" {
			plannedCrashes := []plannedCrash{{target: one, point: kit.Before, node: n, path: path}}
			c.fire(plannedCrashes, func() { c.carryOut(provocation{cuts: true}, n, fatal) }, patientTime)
			c.repair(fatal, describe(plannedCrashes))
		}
	}
}
