package chaos

import "github.com/chronik-go/chronik/actors/kit"

// peculiar are the kinds that only clusters have. A short run might never come to one of them by itself.
var peculiar = []string{"broker/raft/server", "broker/raft/link-*", "broker/raft/group-*/catchup"}

// crashPeculiar has a node lose its disk: what only clusters have is built there, and crashes at once.
func (c *campaign) crashPeculiar() {
	n, loss := c.anyNode(), provocation{cuts: true, wipes: true}
	if !c.ready(loss, n) {
		c.t.Fatal("the replicas do not get in sync")
	}
	var shots []shot
	for _, path := range peculiar {
		one := target{path: c.world.kinds.of(path).path, message: "kit.Started"}
		shots = append(shots, shot{target: one, point: kit.Before, node: n, path: path})
	}
	c.fire(shots, func() { c.carryOut(loss, n, false) }, patience)
	c.repair(false, describe(shots))
}

// crashOverlooked starts a node again for each kind that chance has spared so far, and crashes that as it starts.
// Some kinds get hardly any other message.
func (c *campaign) crashOverlooked() {
	for _, one := range c.world.kinds.targets(false) {
		if c.t.Failed() || one.message != "kit.Started" || isFatal(one.kind()) || c.table.crashes(one.kind()) > 0 {
			continue
		}
		n := c.anyNode()
		c.renew(n) // nothing has failed in a new life, so everything may
		if path := c.instance(n, one, false); path != "" {
			shots := []shot{{target: one, point: kit.Before, node: n, path: path}}
			c.fire(shots, func() { c.carryOut(provocation{cuts: true}, n, false) }, patientTime)
			c.repair(false, describe(shots))
		}
	}
}
