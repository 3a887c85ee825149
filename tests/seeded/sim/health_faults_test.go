package sim

import (
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// healthFaults come on top of the usual ones. They leave the process alive, and most last longer than
// stallTime.
func healthFaults() []fault {
	single := func(*nemesis) int { return 1 }
	majority := func(n *nemesis) int { return len(n.world.cluster)/2 + 1 }
	all := func(n *nemesis) int { return len(n.world.cluster) }
	return []fault{
		{"hung disk", 10, onNodes(single, (*node).hangDisk)},
		{"most disks hung", 3, onNodes(majority, (*node).hangDisk)},
		{"lastingly slow disk", 6, onNodes(single, (*node).delayDisk)},
		{"all disks slow", 3, onNodes(all, (*node).delayDisk)},
		{"lastingly full disk", 6, onNodes(single, (*node).exhaustDisk)},
		{"most disks full", 2, onNodes(majority, (*node).exhaustDisk)},
		{"actor panics", 25, onActor("panic", (*injector).panicInTurn)},
		{"actor hangs for good", 25, onActor("hang for good", (*injector).hangForGood)},
		{"actor hangs and wakes", 25, onActor("hang and wake", (*injector).hangAndWake)},
		{"message lost", 25, onActor("lose a message", (*injector).loseMessage)},
		{"crash loop of a replica", 8, (*nemesis).loopReplica},
		{"dials fail one way", 8, (*nemesis).failDials},
		{"broken link", 6, (*nemesis).breakLink},
		{"repeated freezes", 5, onNodes(single, (*node).freezeRepeatedly)},
		{"all nodes paused", 3, (*nemesis).pauseAll},
	}
}

// The bounds for the length of a fault. The longest ones outlast limits.exit_after_hang.
const minSickness, maxSickness = 2 * time.Second, 80 * time.Second

// onNodes returns a fault that begins on several nodes together, and ends on each after a time of its own.
func onNodes(count func(*nemesis) int, begin func(*node) (end func())) func(*nemesis) bool {
	return func(n *nemesis) bool {
		for _, victim := range n.shuffled()[:count(n)] {
			end := begin(victim)
			n.later(minSickness, maxSickness, func() {
				n.world.log("a fault of node %d ends", victim.id)
				end()
			})
		}
		return true
	}
}

func (n *node) hangDisk() (end func()) {
	n.world.log("the disk of node %d hangs", n.id)
	n.disk.hung = true
	return func() { n.disk.hung = false }
}

func (n *node) delayDisk() (end func()) {
	n.disk.slow = n.world.scheduler.between(100*time.Millisecond, 400*time.Millisecond)
	n.world.log("the disk of node %d takes %v", n.id, n.disk.slow)
	return func() { n.disk.slow = 0 }
}

func (n *node) exhaustDisk() (end func()) {
	n.world.log("another program fills the disk of node %d", n.id)
	n.disk.foreign = sharedDiskBytes
	return func() { n.disk.foreign = 0 }
}

func (n *node) freezeRepeatedly() (end func()) {
	s, ended := n.world.scheduler, false
	var freeze func()
	freeze = func() {
		if ended || n.world.nemesis.over || n.process == nil {
			return
		}
		length := s.between(time.Second, 6*time.Second)
		n.process.freeze(length)
		s.after(length+s.between(200*time.Millisecond, 12*time.Second), freeze)
	}
	freeze()
	return func() { ended = true }
}

func (n *nemesis) pauseAll() bool {
	length := n.world.scheduler.between(minSickness, maxSickness)
	for _, victim := range n.world.cluster {
		if victim.process != nil {
			victim.process.freeze(length)
		}
	}
	return true
}

// failDials keeps a node from dialling the others, or the others from dialling it.
func (n *nemesis) failDials() bool {
	nodes, outgoing := n.shuffled(), n.world.scheduler.chance(0.5)
	var ways [][2]int32
	for i, other := range nodes[1:] {
		switch {
		case i > 0 && n.world.scheduler.chance(0.25):
		case outgoing:
			ways = append(ways, [2]int32{nodes[0].id, other.id})
		default:
			ways = append(ways, [2]int32{other.id, nodes[0].id})
		}
	}
	return n.forbidDials(ways)
}

func (n *nemesis) breakLink() bool {
	ids := idsOf(n.shuffled())
	return len(ids) > 1 && n.forbidDials([][2]int32{{ids[0], ids[1]}, {ids[1], ids[0]}})
}

// forbidDials ends the connections that some nodes have dialled to others, and lets new attempts time out.
func (n *nemesis) forbidDials(ways [][2]int32) bool {
	if len(ways) == 0 {
		return false
	}
	w := n.world.wire
	n.world.log("the dials %v fail", ways)
	for _, way := range ways {
		w.undialable[way] = true
	}
	for _, c := range slices.Clone(w.conns) {
		if w.undialable[[2]int32{c.from.node.id, c.node}] {
			c.fail(errReset)
		}
	}
	n.later(minSickness, maxSickness, func() {
		n.world.log("the dials %v work again", ways)
		for _, way := range ways {
			delete(w.undialable, way)
		}
	})
	return true
}

// onActor returns a fault that hits any actor of a node. It draws the kind first, so that the many actors of
// partitions do not crowd out the others.
func onActor(what string, effect func(*injector, kit.Address)) func(*nemesis) bool {
	return func(n *nemesis) bool {
		l := n.one().process
		if l == nil || !l.serving {
			return false
		}
		kinds := slices.Sorted(maps.Keys(l.injector.spawned))
		l.setTrap(kinds[n.world.scheduler.random.IntN(len(kinds))], what, effect)
		return true
	}
}

// setTrap sets a trap for an actor of a kind in the live tree. If that actor ends first, or if there is none,
// the next one of the kind takes its place.
func (l *process) setTrap(kind, what string, effect func(*injector, kit.Address)) *trap {
	w, t := l.node.world, &trap{kind: kind, times: 1, effect: effect}
	if paths := actorPaths(l.system.Tree(), "", kind); len(paths) > 0 {
		t.path = paths[w.scheduler.random.IntN(len(paths))]
		clock{l}.AfterFunc(5*time.Second, func() {
			if t.times == 1 && !slices.Contains(actorPaths(l.system.Tree(), "", kind), t.path) {
				t.path = ""
			}
		})
	}
	w.log("node %d: an actor of the kind %s is to %s", l.node.id, kind, what)
	l.injector.traps = append(l.injector.traps, t)
	return t
}

func actorPaths(actors []kit.Node, parent, kind string) (paths []string) {
	for _, actor := range actors {
		if actor.Kind == kind {
			paths = append(paths, parent+actor.Name)
		}
		paths = append(paths, actorPaths(actor.Children, parent+actor.Name+"/", kind)...)
	}
	return paths
}

// loopReplica makes an actor of one replica panic again after each restart.
func (n *nemesis) loopReplica() bool {
	l, random := n.one().process, n.world.scheduler.random
	if l == nil || !l.serving {
		return false
	}
	t := l.setTrap([]string{"group", "applier"}[random.IntN(2)], "keep panicking", (*injector).panicInTurn)
	t.times = 20 + random.IntN(40)
	n.later(minSickness, maxSickness, func() { t.times = 0 })
	return true
}

func (i *injector) panicInTurn(who kit.Address) {
	random := i.process.node.world.scheduler.random
	point := []kit.Point{kit.Before, kit.Middle, kit.After}[random.IntN(3)]
	fault := kit.Fault{Do: kit.Panic, Point: point, Step: 1 + random.IntN(3)}
	if message := i.current.message.String(); message == "kit.Started" { // Handlers do their work here.
		fault.Message = message
	}
	i.inject(who, fault)
}

func (i *injector) loseMessage(who kit.Address) { i.inject(who, kit.Fault{Do: kit.Drop}) }

func (i *injector) hangAndWake(kit.Address) {
	i.hung = true
	i.sleep(i.process.node.world.scheduler.between(time.Second, 30*time.Second))
}

// operatorTime is how long an operator leaves a node alone that hangs. It is longer than
// limits.exit_after_hang, so the operator restarts only the nodes that must not exit by themselves.
const operatorTime = 90 * time.Second

// hangForGood outlasts the end of the faults. The operator helps only if the node has noticed the hang.
func (i *injector) hangForGood(who kit.Address) {
	i.hung = true
	isNoticed := func(t kit.LongTurn) bool { return t.Hung && t.Path == who.ID() }
	for {
		if i.sleep(operatorTime); slices.ContainsFunc(i.process.system.LongTurns(), isNoticed) {
			i.process.killAfter(0, "an operator restarts it for its hung actor")
		}
	}
}

// killAfter restarts the node if this process still runs after a time.
func (l *process) killAfter(d time.Duration, why string) {
	s := l.node.world.scheduler
	s.alarms.Set(s.now.Add(d), l, func() {
		l.node.crash(why)
		l.node.restart(time.Second)
	})
}
