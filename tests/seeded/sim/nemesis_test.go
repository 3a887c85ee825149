package sim

import (
	"cmp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// nemesis injects faults at random intervals. Each fault ends after a while, at the latest when the nemesis
// ends. The faults stay within the broker's fault model: at most one disk is lost, and disks never lose
// fsynced data.
type nemesis struct {
	world *world
	over  bool
	pace  time.Duration // mean time between two faults
	wiped bool
	thin  bool           // a partition has been on two nodes, of which none may lose its disk
	done  map[string]int // how often each was done
	all   []fault
	away  *node // who is cut off until somebody has voted; nil: nobody waits for a vote

	diskStruck bool // see strikeDisk
}

// fault is a kind of fault that the nemesis can inject.
type fault struct {
	name   string
	weight int
	do     func(*nemesis) bool // declines with false
}

// faults lists the kinds of faults with their weights.
var faults = []fault{
	{"crash", 10, (*nemesis).crashOne},
	{"crash and back at once", 8, (*nemesis).crashBriefly},
	{"crash of several", 3, (*nemesis).crashSeveral},
	{"crash of all", 3, (*nemesis).crashAll},
	{"crash in a write", 8, (*nemesis).crashInWrite},
	{"orderly stop", 4, (*nemesis).stop},
	{"node cut off", 8, (*nemesis).isolate},
	{"one way blocked", 8, (*nemesis).blockOneWay},
	{"split", 4, (*nemesis).split},
	{"slow network", 8, (*nemesis).slowNetwork},
	{"lossy network", 8, (*nemesis).lossyNetwork},
	{"slow disk", 6, (*nemesis).slowDisk},
	{"disk error", 3, (*nemesis).diskError},
	{"disk full", 3, (*nemesis).diskFull},
	{"freeze", 6, (*nemesis).freeze},
	{"clock jump", 4, (*nemesis).clockJump},
	{diskLost, 2, (*nemesis).wipe},
	{"vote and crash", 5, (*nemesis).voteAndCrash},
	{reassignment, 5, (*nemesis).reassign},
	{"election", 3, (*nemesis).elect},
	{"configuration changed", 3, (*nemesis).configure},
	{morePartitions, 2, (*nemesis).addPartition},
}

// In a run with people these are in the hands of people, or would only be in their way.
const (
	diskLost       = "disk lost"
	reassignment   = "reassignment"
	morePartitions = "partition added"
)

func newNemesis(w *world) *nemesis {
	pace := []time.Duration{4 * time.Second, 12 * time.Second, 40 * time.Second}
	n := &nemesis{world: w, pace: pace[w.scheduler.random.IntN(len(pace))], done: map[string]int{}, all: faults}
	n.pace = cmp.Or(w.options.pace, n.pace)
	ofMachines := slices.DeleteFunc(slices.Clone(faults), func(f fault) bool {
		return f.name == diskLost || f.name == reassignment || f.name == morePartitions
	})
	switch {
	case w.options.salvages:
		n.all = salvageFaults()
	case w.options.shards > 0:
		n.all = slices.Concat(ofMachines, furtherDiskFaults())
	case w.options.people:
		n.all = slices.Concat(ofMachines, operatorActions())
	case w.options.hangs && slices.ContainsFunc(w.options.topics, func(t topic) bool { return t.replicas == 1 }):
		n.all = slices.Concat(ofMachines, healthFaults())
	case w.options.hangs:
		n.all = slices.Concat(faults, healthFaults())
	case w.options.randomFiles:
		n.all = slices.Concat(ofMachines, policyFaults())
	case w.options.reconciling != "":
		n.all = slices.Concat(ofMachines, reconcilerFaults())
	}
	return n
}

func (n *nemesis) begin() {
	s := n.world.scheduler
	s.after(s.about(n.pace), func() {
		if n.over {
			return
		}
		n.strike()
		n.begin()
	})
}

// strike injects one random fault.
func (n *nemesis) strike() {
	total := 0
	for _, f := range n.all {
		total += f.weight
	}
	drawn := n.world.scheduler.random.IntN(total)
	for _, f := range n.all {
		if drawn -= f.weight; drawn < 0 {
			if f.do(n) {
				n.done[f.name]++
				clear(n.world.movesSinceFault)
			}
			return
		}
	}
}

// end repairs everything and starts what is off.
func (n *nemesis) end() {
	w := n.world
	n.over = true
	w.log("everything is repaired")
	clear(w.wire.blocked)
	clear(w.wire.undialable)
	w.wire.least, w.wire.most, w.wire.lose, w.wire.double = 50*time.Microsecond, 500*time.Microsecond, 0, 0
	w.wire.chunkTime = 0
	w.wire.heal()
	for _, one := range w.nodes {
		one.disk.slow, one.disk.full, one.disk.fail, one.disk.until = 0, false, nil, 0
		one.disk.foreign, one.imageLag, one.keptOff, one.disk.hung = 0, 0, false, false
		if l := one.process; l != nil && l.injector != nil {
			l.injector.traps = nil
		}
		one.remount()
		one.restart(0)
	}
}

// later undoes something after a time, unless everything is repaired by then.
func (n *nemesis) later(least, most time.Duration, undo func()) {
	n.world.scheduler.after(n.world.scheduler.between(least, most), func() {
		if !n.over {
			undo()
		}
	})
}

func (n *nemesis) one() *node {
	return n.world.cluster[n.world.scheduler.random.IntN(len(n.world.cluster))]
}

// shuffled returns all nodes in some order.
func (n *nemesis) shuffled() []*node {
	var nodes []*node
	for _, i := range n.world.scheduler.random.Perm(len(n.world.cluster)) {
		nodes = append(nodes, n.world.cluster[i])
	}
	return nodes
}

func (n *nemesis) crashOne() bool {
	one := n.one()
	if one.process == nil {
		return false
	}
	one.crash("a crash")
	one.restart(n.world.scheduler.between(0, 15*time.Second))
	return true
}

// crashBriefly crashes a node that is back before anybody notices.
func (n *nemesis) crashBriefly() bool {
	one := n.one()
	if one.process == nil {
		return false
	}
	one.crash("a crash, back at once")
	one.restart(n.world.scheduler.between(0, 50*time.Millisecond))
	return true
}

func (n *nemesis) crashSeveral() bool {
	nodes := n.shuffled()
	for _, one := range nodes[:1+len(nodes)/2] {
		one.crash("a crash of several")
		one.restart(n.world.scheduler.between(0, 10*time.Second))
	}
	return true
}

func (n *nemesis) crashAll() bool {
	for _, one := range n.world.cluster {
		one.crash("the power is gone")
		one.restart(n.world.scheduler.between(0, 5*time.Second))
	}
	return true
}

// crashInWrite takes the power away at one of the next operations of the disk.
func (n *nemesis) crashInWrite() bool {
	one := n.one()
	if one.process == nil {
		return false
	}
	one.disk.until = 1 + n.world.scheduler.random.IntN(60)
	return true
}

// stop performs a controlled shutdown of a node.
func (n *nemesis) stop() bool { return n.stopNode(n.one()) }

func (n *nemesis) stopNode(one *node) bool {
	l := one.process
	if l == nil || !l.serving {
		return false
	}
	n.world.log("node %d is stopped", one.id)
	if l.injector != nil {
		l.killAfter(30*time.Second, "its service manager has waited too long for it to stop")
	}
	l.broker.Tell(broker.Stop{Within: 5 * time.Second, ReplyTo: kit.AddressFor("stop", func(any) {
		n.world.scheduler.after(time.Millisecond, func() {
			if !l.dead {
				one.crash("it has stopped")
				one.restart(n.world.scheduler.between(0, 5*time.Second))
			}
		})
	})})
	return true
}

func (n *nemesis) block(from, to *node) {
	if from != to {
		n.world.wire.blocked[[2]int32{from.id, to.id}] = true
	}
}

func (n *nemesis) unblock() {
	n.world.log("all ways are open")
	clear(n.world.wire.blocked)
	n.world.wire.heal()
}

func (n *nemesis) isolate() bool {
	one := n.one()
	n.world.log("node %d is cut off", one.id)
	for _, other := range n.world.nodes {
		n.block(one, other)
		n.block(other, one)
	}
	n.later(100*time.Millisecond, 15*time.Second, n.unblock)
	return true
}

// blockOneWay blocks the way from one node to another, or to all others.
func (n *nemesis) blockOneWay() bool {
	nodes := n.shuffled()
	if len(nodes) < 2 {
		return false
	}
	to := nodes[1:2]
	if n.world.scheduler.chance(0.4) {
		to = nodes[1:]
	}
	for _, other := range to {
		n.world.log("the way from node %d to %d is blocked", nodes[0].id, other.id)
		n.block(nodes[0], other)
	}
	n.later(100*time.Millisecond, 15*time.Second, n.unblock)
	return true
}

// split cuts the cluster in two.
func (n *nemesis) split() bool {
	nodes := n.shuffled()
	if len(nodes) < 2 {
		return false
	}
	at := 1 + n.world.scheduler.random.IntN(len(nodes)-1)
	n.world.log("the cluster is split after %d nodes", at)
	for i, one := range nodes {
		for j, other := range nodes {
			if (i < at) != (j < at) {
				n.block(one, other)
			}
		}
	}
	n.later(100*time.Millisecond, 20*time.Second, n.unblock)
	return true
}

func (n *nemesis) slowNetwork() bool {
	w := n.world.wire
	w.most = n.world.scheduler.between(2*time.Millisecond, 250*time.Millisecond)
	n.world.log("the network takes up to %v", w.most)
	n.later(time.Second, 20*time.Second, func() { w.most = 500 * time.Microsecond })
	return true
}

func (n *nemesis) lossyNetwork() bool {
	w, random := n.world.wire, n.world.scheduler.random
	w.lose, w.double = random.Float64()*0.3, random.Float64()*0.3
	n.world.log("of the messages of raft %.2f are lost and %.2f doubled", w.lose, w.double)
	n.later(time.Second, 20*time.Second, func() { w.lose, w.double = 0, 0 })
	return true
}

func (n *nemesis) slowDisk() bool {
	one := n.one()
	one.disk.slow = n.world.scheduler.between(time.Millisecond, 400*time.Millisecond)
	n.world.log("the disk of node %d takes %v", one.id, one.disk.slow)
	n.later(time.Second, 15*time.Second, func() { one.disk.slow = 0 })
	return true
}

// diskError fails one write or sync.
func (n *nemesis) diskError() bool {
	one := n.one()
	if one.process == nil {
		return false
	}
	n.world.log("the disk of node %d fails", one.id)
	one.disk.fail, one.disk.faulted = vfs.ErrInjected, true
	return true
}

func (n *nemesis) diskFull() bool {
	one := n.one()
	n.world.log("the disk of node %d is full", one.id)
	one.disk.full, one.disk.faulted = true, true
	n.later(time.Second, 20*time.Second, func() { one.disk.full = false })
	return true
}

func (n *nemesis) freeze() bool {
	one := n.one()
	if one.process == nil {
		return false
	}
	one.process.freeze(n.world.scheduler.between(50*time.Millisecond, 8*time.Second))
	return true
}

// clockJump sets the clock of a node, forward by up to two hours and back by up to some seconds.
func (n *nemesis) clockJump() bool {
	one, s := n.one(), n.world.scheduler
	by := s.between(0, 10*time.Second)
	switch {
	case s.chance(0.3):
		by = s.between(0, 2*time.Hour)
	case s.chance(0.5):
		by = -min(by, 3*time.Second)
	}
	n.world.log("the clock of node %d jumps by %v", one.id, by)
	one.skew += by
	for _, c := range n.world.clients {
		if one, minds := c.(interface{ jump(now time.Time) }); minds && by > 0 {
			one.jump(n.world.scheduler.now)
		}
	}
	return true
}

// wipe gives a node an empty disk. Another one could not be borne before the first is full again.
func (n *nemesis) wipe() bool {
	if n.wiped || n.thin || !n.world.serving() {
		return false
	}
	n.wiped = true
	one := n.one()
	one.wipe()
	one.restart(n.world.scheduler.between(0, 10*time.Second))
	return true
}

// reassign moves a partition to other nodes.
func (n *nemesis) reassign() bool {
	s := n.world.scheduler
	nodes := n.shuffled()
	count := 3
	if !n.wiped && s.chance(0.3) {
		count, n.thin = 2, true
	}
	n.assign(n.world.places[s.random.IntN(len(n.world.places))], nodes[:count])
	return true
}

// assign gives a partition replicas on some nodes.
func (n *nemesis) assign(place history.Place, nodes []*node) {
	r := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	topic := kmsg.NewAlterPartitionAssignmentsRequestTopic()
	topic.Topic = place.Topic
	one := kmsg.NewAlterPartitionAssignmentsRequestTopicPartition()
	one.Partition, one.Replicas = place.Partition, idsOf(nodes)
	topic.Partitions = append(topic.Partitions, one)
	r.Topics, r.TimeoutMillis = append(r.Topics, topic), 10_000
	r.SetVersion(0)
	n.world.log("%s is to be on %v", nameOf(place), one.Replicas)
	n.request(r)
}

// elect requests a preferred leader election.
func (n *nemesis) elect() bool {
	r := kmsg.NewPtrElectLeadersRequest()
	r.TimeoutMillis = 10_000
	r.SetVersion(1)
	n.request(r)
	return true
}

// request sends a request and ignores the response.
func (n *nemesis) request(body kmsg.Request) {
	c := &caller{world: n.world, name: "nemesis"}
	c.request(c.anyNode(), body, func(kmsg.Response, error) {})
}

// voteAndCrash tests that Raft votes are durable. It isolates one node and waits for an election among the
// others. A node that grants a vote crashes and restarts at once. Its candidate is then isolated, and the
// first node returns and requests a vote in the same term. The voter must not vote twice.
func (n *nemesis) voteAndCrash() bool {
	if n.away != nil || !n.world.serving() {
		return false
	}
	n.away = n.one()
	n.alone(n.away)
	n.later(6*time.Second, 10*time.Second, func() {
		n.away = nil
		n.unblock()
	})
	return true
}

// alone cuts one node off, and nobody else.
func (n *nemesis) alone(one *node) {
	n.world.log("node %d is cut off, and nobody else", one.id)
	clear(n.world.wire.blocked)
	for _, other := range n.world.nodes {
		n.block(one, other)
		n.block(other, one)
	}
	n.world.wire.heal()
}

// voted hears that a node is about to make a vote for another one durable.
func (n *nemesis) voted(l *process, candidate int32) {
	if n.away == nil || n.over || l.node == n.away || candidate == l.node.id {
		return
	}
	n.away = nil
	n.world.scheduler.after(n.world.scheduler.between(200*time.Microsecond, 1200*time.Microsecond), func() {
		if n.over || l.dead {
			return
		}
		l.node.crash("it has voted")
		l.node.restart(n.world.scheduler.between(0, 20*time.Millisecond))
		n.alone(n.world.nodes[candidate-1])
	})
}
