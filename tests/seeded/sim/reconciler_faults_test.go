package sim

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

// reconcilerFaults returns the failures and the actions of operators that give the reconciler work or disturb it.
// None of them needs an operator afterwards, and none excuses the loss of a record.
func reconcilerFaults() []fault {
	oneNode := func(n *nemesis) []*node { return []*node{n.one()} }
	return []fault{
		{"node dead for good", 10, func(n *nemesis) bool { return n.killForGood(oneNode(n)) }},
		{"rack dead for good", 5, func(n *nemesis) bool { return n.killForGood(n.oneRack()) }},
		{"node returns late", 8, func(n *nemesis) bool { return n.keepOff(oneNode(n)) }},
		{"rack returns late", 5, func(n *nemesis) bool { return n.keepOff(n.oneRack()) }},
		{"disk replaced", 3, (*nemesis).replaceSpareDisk},
		{"disk above the limit", 4, (*nemesis).crowdDisk},
		{"controller crash", 8, (*nemesis).crashController},
		{"reconciler panic", 6, (*nemesis).panicReconciler},
		{"lagging image", 8, (*nemesis).delayImage},
		{"maintenance", 6, (*nemesis).maintain},
		{"drain", 6, func(n *nemesis) bool { return n.drainLiving(longerThanAnyOutage) }},
		{"drain and cancel", 6, func(n *nemesis) bool { return n.drainLiving(n.world.scheduler.about(2 * time.Second)) }},
		{"dead node removed", 4, (*nemesis).drainDead},
		{"node added", 12, (*nemesis).addNode},
		{"move by hand", 6, (*nemesis).moveByHand},
		{"rebalance", 4, func(n *nemesis) bool {
			return n.intend(controller.Rebalance{KeepManual: n.world.scheduler.chance(0.5)})
		}},
		{"automatic moves off", 3, (*nemesis).switchOff},
	}
}

// onMove often adds a fault when moves begin. Moves are so short that few faults would hit them by chance.
func (n *nemesis) onMove() {
	w := n.world
	if w.options.reconciling != "" && !w.options.sized && w.scheduler.now.Sub(w.lastMove) > time.Second && w.scheduler.chance(0.5) {
		n.later(0, w.scheduler.about(20*time.Millisecond+2*w.wire.chunkTime), n.strike)
	}
}

// intend sends an intent once, and ignores the answer.
func (n *nemesis) intend(intent any) bool {
	n.world.log("an operator asks for %T%+v", intent, intent)
	n.command("intent").submit(intent, nil, func(image.Event, error) {})
	return true
}

// oneRack returns the nodes of a random rack, or nothing if the cluster has no racks.
func (n *nemesis) oneRack() []*node {
	if rack := n.one().rack; rack != "" {
		return n.world.racks()[rack]
	}
	return nil
}

// repairable reports whether three nodes remain, and at most a third is dead, after more have died or left.
func (w *world) repairable(dying, leaving int) bool {
	living, dead := -dying-leaving, dying
	for _, n := range w.nodes {
		switch {
		case n.lost:
			dead++
		case n != w.leaving && !n.out && n.joined():
			living++
		}
	}
	return living >= 3 && 2*dead <= living
}

// maxOutage limits how long nodes that return late leave the metadata without a quorum. Nothing but retries happens
// in such a time, and those cost much CPU time.
const maxOutage = 3 * time.Minute

// survives reports whether all groups have a quorum within maxOutage if the disks of some nodes are gone.
func (w *world) survives(nodes ...*node) bool {
	for _, n := range w.cluster {
		if n.keptOff && w.options.repairAfter > maxOutage {
			nodes = append(slices.Clip(nodes), n)
		}
	}
	return w.keepsQuorums(nodes...)
}

func (n *nemesis) killForGood(nodes []*node) bool {
	w := n.world
	unregistered := slices.ContainsFunc(nodes, func(one *node) bool { return !one.joined() })
	if len(nodes) == 0 || unregistered || !w.repairable(len(nodes), 0) || !w.survives(nodes...) {
		return false
	}
	w.lose(nodes...)
	return true
}

// lose crashes nodes, which stay registered and which nobody starts or asks again.
func (w *world) lose(nodes ...*node) {
	for _, n := range nodes {
		w.log("node %d is dead", n.id)
		n.crash("for good")
		n.out, n.lost, w.cluster = true, true, w.others(n)
	}
}

// keepOff crashes nodes that return shortly before their repair, during it, or long after it.
func (n *nemesis) keepOff(nodes []*node) bool {
	w := n.world
	if len(nodes) == 0 || slices.ContainsFunc(w.cluster, func(one *node) bool { return one.keptOff }) {
		return false
	}
	least, most := w.options.repairAfter-time.Second, w.options.repairAfter+5*time.Second
	if w.scheduler.chance(0.6) {
		most *= 2
	}
	if most > maxOutage && !w.hasMetadataQuorum(nodes...) {
		least, most = 0, maxOutage
	}
	for _, one := range nodes {
		one.crash("for a long time")
		one.keptOff = true
		n.later(least, most, func() {
			one.keptOff = false
			one.restart(0)
		})
	}
	return true
}

// replaceSpareDisk gives a node an empty disk, if no quorum needs the old one.
func (n *nemesis) replaceSpareDisk() bool {
	w, one := n.world, n.one()
	if one == w.leaving || !w.survives(one) {
		return false
	}
	one.wipe()
	one.file = idsOf(w.cluster)
	one.restart(w.scheduler.between(0, 20*time.Second))
	return true
}

func (n *nemesis) crowdDisk() bool {
	one := n.one()
	n.world.log("other files fill 85 %% of the disk of node %d", one.id)
	one.disk.foreign = sharedDiskBytes * 85 / 100
	n.later(10*time.Second, 2*time.Minute, func() { one.disk.foreign = 0 })
	return true
}

func (n *nemesis) crashController() bool {
	one := n.world.controller
	if one.process == nil {
		return false
	}
	one.crash("it is the controller")
	one.restart(n.world.scheduler.between(0, 15*time.Second))
	return true
}

// injectedPanic makes the actor that receives it panic; see process.trace.
type injectedPanic struct{}

func (n *nemesis) panicReconciler() bool {
	l := n.world.controller.process
	if l == nil || !l.serving {
		return false
	}
	n.world.log("the reconciler of node %d panics", l.node.id)
	l.broker.Child("reconciler").Tell(injectedPanic{})
	return true
}

// delayImage makes a node apply the metadata log late, while its Raft groups run at full speed.
func (n *nemesis) delayImage() bool {
	one := n.one()
	one.imageLag = n.world.scheduler.between(50*time.Millisecond, 5*time.Second)
	n.world.log("the image of node %d lags by %v", one.id, one.imageLag)
	n.later(time.Second, 30*time.Second, func() { one.imageLag = 0 })
	return true
}

// maintain puts a node into maintenance for a while, and sometimes switches it off meanwhile.
func (n *nemesis) maintain() bool {
	one := n.one()
	if n.world.scheduler.chance(0.3) {
		n.later(0, 5*time.Second, func() { n.keepOff([]*node{one}) })
	}
	n.later(time.Second, 2*n.world.options.repairAfter, func() { n.insist(controller.SetMaintenance{Broker: one.id}) })
	return n.intend(controller.SetMaintenance{Broker: one.id, On: true})
}

func (n *nemesis) switchOff() bool {
	n.later(time.Second, 2*n.world.options.repairAfter, func() { n.insist(controller.SetAutomaticMoves{On: true}) })
	return n.intend(controller.SetAutomaticMoves{})
}

// insist repeats an intent until the controller has answered it. The result holds that answer from then on.
func (n *nemesis) insist(intent any) *intentResult {
	n.world.log("an operator insists on %T%+v", intent, intent)
	c, result := n.command("intent"), new(intentResult)
	var try func()
	try = func() {
		c.submit(intent, nil, func(_ image.Event, err error) {
			if result.answered, result.err = err == nil || refused(err), err; !result.answered {
				c.again(try)
			}
		})
	}
	try()
	return result
}

type intentResult struct {
	answered bool
	err      error
}

// resumeRepairs ends every maintenance and switches automatic moves on. It keeps looking, because an earlier
// request may still be on its way.
func (n *nemesis) resumeRepairs() {
	w := n.world
	if w.image.AutomaticMoves() != image.MovesOn {
		n.intend(controller.SetAutomaticMoves{On: true})
	}
	for _, b := range w.image.Brokers() {
		if b.State == image.Maintenance {
			n.intend(controller.SetMaintenance{Broker: b.ID})
		}
	}
	w.scheduler.after(operatorDelay, n.resumeRepairs)
}

func (n *nemesis) drainLiving(patience time.Duration) bool {
	one := n.one()
	return one.joined() && n.world.repairable(0, 1) && n.drain(controller.Drain{Broker: one.id}, patience, nil)
}

// drainDead removes a dead node without force, before or after its repair. Its machine can then join again.
func (n *nemesis) drainDead() bool {
	at := slices.IndexFunc(n.world.nodes, func(one *node) bool { return one.lost })
	return at >= 0 && n.drain(controller.Drain{Broker: n.world.nodes[at].id}, longerThanAnyOutage, nil)
}

// moveByHand moves a partition to random nodes, and keeps its replication factor.
func (n *nemesis) moveByHand() bool {
	w := n.world
	place := w.places[w.scheduler.random.IntN(len(w.places))]
	n.assign(place, n.shuffled()[:w.factors[place]])
	return true
}
