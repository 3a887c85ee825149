package sim

import (
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/damage"
)

// landed says what the nodes can bear by now; -every takes all of it for granted.
var landed = struct {
	directories bool // a node notices that its directory lacks something or is an older copy
	removal     bool // a node that is taken out is done without before it goes
	givenUp     bool // a group without a majority goes on with a whole copy that is left
	founding    bool // nobody founds a cluster beside one that is there
	returning   bool // a registration that waits for a majority is void when the disk is back before it
	oldFiles    bool // an empty node finds a cluster that has grown since its configuration was written
}{directories: true, removal: true, givenUp: true, founding: true, returning: true, oldFiles: true}

func tolerates(on bool) bool { return on || *every }

// operatorActions are what people do to nodes and disks, each with whether the nodes can bear it by now. The one that meets a
// planted mistake comes ten times as often.
func operatorActions(o *options) []fault {
	all := []struct {
		fault
		on bool
	}{
		{fault{"disk replaced", 6, (*nemesis).replaceDisk}, true},
		{fault{"directory lacks something", 10, (*nemesis).takePart}, landed.directories},
		{fault{"directory copied", 6, (*nemesis).backUp}, landed.directories},
		{fault{"older copy put back", 6, (*nemesis).restore}, landed.directories},
		{fault{"disk not mounted", 6, (*nemesis).unmount}, landed.directories},
		{fault{"most disks not mounted", 3, (*nemesis).unmountMost}, landed.returning},
		{fault{"all disks not mounted", 3, (*nemesis).unmountAll}, landed.founding},
		{fault{"node added", 8, (*nemesis).addNode}, true},
		{fault{"nodes added by their files", 4, (*nemesis).grow}, landed.founding},
		{fault{"removed node started", 4, (*nemesis).wake}, landed.removal},
		{fault{"node removed", 6, (*nemesis).removeNode}, landed.removal},
		{fault{"living node removed with force", 4, (*nemesis).forceNode}, landed.removal},
		{fault{"dead node removed", 6, (*nemesis).removeDead}, landed.removal},
		{fault{"copies changed", 8, (*nemesis).changeReplicas}, true},
		{fault{"rebalance", 3, (*nemesis).rebalance}, true},
	}
	var on []fault
	for _, one := range all {
		if o.bug != nil && o.bug.deed == one.name {
			one.weight *= 10
		}
		if tolerates(one.on) || *deed == one.name {
			on = append(on, one.fault)
		}
	}
	return on
}

// machines is how many there are in a run with people, most of them in the cluster.
const machines = 6

// operatorOptions returns what a run with people is like: one to five nodes at its start, a topic with one copy, one with
// two, and one with more if there are nodes for them.
func operatorOptions(o options) options {
	random := rand.New(rand.NewPCG(o.seed, 0xb0d1e5))
	o.people, o.spare, o.length = true, machines, 2*runLength
	o.nodes = []int{1, 2, 3, 3, 3, 4, 5}[random.IntN(7)]
	o.topics = []topic{{"alone", 1, 1}}
	if o.nodes > 1 {
		o.topics = append(o.topics, topic{"pair", 1, 2})
	}
	if o.nodes > 2 {
		o.topics = append(o.topics, topic{"several", 1, int16(3 + random.IntN(o.nodes-2))})
	}
	return o
}

// replaceDisk gives a node an empty disk, some time after the old one has broken.
func (n *nemesis) replaceDisk() bool {
	one := n.one()
	if one.busy() || !n.mayLose(one) {
		return false
	}
	one.crash("its disk is broken")
	one.emptyDirectory()
	one.restart(n.world.scheduler.between(0, 20*time.Second))
	return true
}

// mayLose tells whether a node may lose its disk now, and notes what goes with it.
func (n *nemesis) mayLose(nodes ...*node) bool {
	ruined, may := n.world.without(nodes...)
	if leaving := n.world.leaving; may && leaving != nil { // it may be gone before the others have a new disk
		_, may = n.world.without(append(slices.Clone(nodes), leaving)...)
	}
	if !may || len(ruined) > 0 && !tolerates(landed.givenUp) {
		return false
	}
	for _, place := range ruined {
		n.world.excuseDataLoss(place)
	}
	return true
}

// takePart takes something out of the directory of a node that is off. Half of the time it is still there somewhere,
// and comes back if the node asks for it.
func (n *nemesis) takePart() bool {
	one, s := n.one(), n.world.scheduler
	if one.busy() {
		return false
	}
	kept := s.chance(0.5) || len(n.world.cluster) == 1
	which := damage.Parts[s.random.IntN(len(damage.Parts))]
	if len(n.world.cluster) > 1 && !n.mayLose(one) {
		return false
	}
	one.crash("somebody looks for room on its disk")
	name := which.Find(one.disk.mem, "/data", s.random)
	if name == "" {
		one.restart(s.between(0, 5*time.Second))
		return false
	}
	n.world.log("node %d lacks %s: %s", one.id, which.Name, name)
	before := one.touched
	one.touch(which.Name)
	if kept {
		whole := one.disk.mem.DurableClone()
		one.touched.right = func() {
			if _, err := one.disk.mem.Stat(path.Dir(name)); err == nil { // or the node has put away what it was part of
				damage.Bring(whole, one.disk.mem, name)
			}
			if before != nil { // it is as new as it was
				one.touched = before
			}
		}
	}
	damage.Remove(one.disk.mem, name)
	one.restart(s.between(0, 5*time.Second))
	return true
}

// backUp copies the directory of a node, while it runs or not.
func (n *nemesis) backUp() bool {
	one := n.one()
	n.world.log("the directory of node %d is copied", one.id)
	one.backup, one.copied = one.disk.mem.CrashClone(n.world.scheduler.random), n.world.scheduler.now
	return true
}

// restore puts an older copy of its directory in the place of the present one. On a cluster of one nobody could know.
// What the copy lacks, the others remember for good a few seconds later only, and they may lose power, too.
func (n *nemesis) restore() bool {
	one := n.one()
	young := n.world.scheduler.now.Sub(one.copied) < 5*time.Second
	if one.backup == nil || young || one.busy() || len(n.world.cluster) == 1 || !n.mayLose(one) {
		return false
	}
	one.crash("somebody has a copy of its directory")
	n.world.log("node %d gets an older copy of its directory", one.id)
	one.touch("an older copy")
	one.disk.mem, one.backup = one.backup, nil
	one.disk.mem.Recopy()
	one.touched.empty = !one.belongs() // it was copied while the disk was away
	if len(one.file) < 2 {             // it would ask nobody, and the others may be off or cut off from it
		one.file = idsOf(n.world.cluster)
	}
	one.restart(n.world.scheduler.between(0, 5*time.Second))
	return true
}

// belongs tells whether the directory of a node is that of a cluster.
func (n *node) belongs() bool {
	card, err := vfs.ReadFile(n.disk.mem, "/data/meta.properties", 1<<20)
	return err == nil && strings.Contains(string(card), "cluster.id=")
}

// unmount starts a node without its disk, and with it some time later.
func (n *nemesis) unmount() bool {
	one, s := n.one(), n.world.scheduler
	if one.busy() || len(n.world.cluster) == 1 || !n.mayLose(one) {
		return false
	}
	one.crash("a restart")
	n.world.log("the disk of node %d is not mounted", one.id)
	one.unmount()
	one.restart(s.between(0, 5*time.Second))
	n.later(time.Second, 40*time.Second, one.mount)
	return true
}

// unmountMost starts so many nodes without their disks that the others cannot let them in. All come back with them.
func (n *nemesis) unmountMost() bool {
	w, s, nodes := n.world, n.world.scheduler, n.shuffled()
	if len(nodes) < 2 || w.joining != nil || w.leaving != nil || slices.ContainsFunc(nodes, (*node).busy) {
		return false
	}
	without := nodes[:(len(nodes)+1)/2]
	if w.image == nil || w.hasMetadataQuorum(without...) || len(w.readAllBut(without...)) == 0 {
		return false // or there would be nobody who knows that there is a cluster
	}
	w.log("the disks of nodes %v are not mounted", idsOf(without))
	for _, one := range without {
		one.crash("a restart")
		one.unmount()
		one.restart(s.between(0, 5*time.Second))
	}
	n.later(time.Second, 40*time.Second, func() {
		for _, one := range without {
			one.mount()
		}
	})
	return true
}

// unmountAll starts all nodes without their disks, one after the other, each when another one knows that there is a
// cluster. The first one hears of it, and has to keep the others from founding another one when nobody else is left.
func (n *nemesis) unmountAll() bool {
	w, s, nodes := n.world, n.world.scheduler, n.shuffled()
	if len(nodes) < 2 || w.image == nil || w.joining != nil || w.leaving != nil || slices.ContainsFunc(nodes, (*node).busy) {
		return false
	}
	w.log("the disks of nodes %v are not mounted, one after the other", idsOf(nodes))
	over := false
	var next func(i int)
	next = func(i int) {
		switch {
		case n.over || over || i == len(nodes):
		case nodes[i].busy() || !slices.ContainsFunc(nodes, func(other *node) bool { return other != nodes[i] && other.knowsCluster() }):
			s.after(time.Second, func() { next(i) })
		default:
			nodes[i].crash("a restart")
			nodes[i].unmount()
			nodes[i].restart(s.between(0, 2*time.Second))
			s.after(s.between(0, 5*time.Second), func() { next(i + 1) })
		}
	}
	next(0)
	n.later(20*time.Second, time.Minute, func() {
		over = true
		for _, one := range nodes {
			one.remount()
		}
	})
	return true
}

// knowsCluster tells whether the directory of a node remembers that there is a cluster.
func (n *node) knowsCluster() bool {
	card, err := vfs.ReadFile(n.disk.mem.DurableClone(), "/data/meta.properties", 1<<20)
	return err == nil && (strings.Contains(string(card), "heard=") || strings.Contains(string(card), "cluster.id="))
}

// busy tells whether somebody is at the disk of a node.
func (n *node) busy() bool { return n.touched != nil && !n.touched.empty || n.shelf != nil || n.out }

// unmount gives a node an empty directory in the place of its disk, which may be as empty.
func (n *node) unmount() {
	n.shelf, n.shelved = n.disk.mem, n.touched
	n.emptyDirectory()
}

// remount gives a node its disk back, unless the cluster has taken it in without that. With the old disks of most
// nodes there would be no leader, and all would say that they are not on the directories that the cluster knows.
func (n *node) remount() {
	if n.shelf != nil && n.known(n.disk.mem) {
		n.world.log("node %d goes on without its old disk", n.id)
		n.shelf = nil
	}
	n.mount()
}

// mount gives a node its disk back, if it still waits for it.
func (n *node) mount() {
	if n.shelf == nil {
		return
	}
	if n.maybeRejoined() { // others may have left since, counting on its vote
		n.shelf = nil
		return
	}
	if n.needed() {
		n.world.log("node %d goes on without its old disk", n.id)
		n.shelf = nil
		return
	}
	n.crash("its disk is to be mounted")
	n.world.log("the disk of node %d is mounted", n.id)
	newer := n.disk.mem
	n.disk.mem, n.shelf = n.shelf, nil
	if n.shelved != nil && n.shelved.empty && !n.known(n.disk.mem) && !n.known(newer) { // it is as new as it was
		n.touched = n.shelved
		n.restart(n.world.scheduler.between(0, 5*time.Second))
		return
	}
	n.touch("a disk that was away")
	t := n.touched
	t.right = func() { n.disk.mem = newer } // where the node has gone on meanwhile
	n.restart(n.world.scheduler.between(0, 5*time.Second))
	n.world.scheduler.after(30*time.Second, func() {
		if n.touched == t && t.refusals == 0 && !n.out && n.known(newer) {
			n.crash("the others say that it is not on the directory that they know")
			n.followAdvice()
			n.restart(0)
		}
	})
}

// needed tells whether the cluster has taken a node in with its present directory, and cannot do without that now.
func (n *node) needed() bool {
	if !n.known(n.disk.mem) {
		return false
	}
	_, may := n.world.without(n)
	return !may
}

// touch notes that somebody has done something to the directory of a node: it may refuse it.
func (n *node) touch(what string) {
	n.touched, n.doubtful = &touched{what: what}, true
}

// forget notes that nothing is left of what was wrong with the directory of a node.
func (n *node) forget() { n.touched, n.doubtful = nil, false }

// emptyDirectory gives a node an empty directory. Its configuration may be older than the cluster, as long as one of the
// nodes in it has its data: docs/nodes-and-disks.md says that all get the new list when nodes are added.
func (n *node) emptyDirectory() {
	n.disk.empty()
	n.renewed = n.starts > 0
	n.touched, n.doubtful = &touched{what: "a new disk", empty: true}, false
	whole := func(id int32) bool {
		other := n.world.nodes[id-1]
		return other != n && slices.Contains(n.world.cluster, other) && !other.out && other.shelf == nil && !other.diskless()
	}
	if !tolerates(landed.oldFiles) || !slices.ContainsFunc(n.file, whole) { // that would be a cluster of its own
		n.file = idsOf(n.world.cluster)
	}
}

// changeReplicas gives a partition other replicas, one to five, or those of a topic that the nodes have made.
func (n *nemesis) changeReplicas() bool {
	w := n.world
	if w.image == nil {
		return false
	}
	groups := w.groups()[1:]
	g := groups[w.scheduler.random.IntN(len(groups))]
	nodes := n.shuffled()
	count := 1 + w.scheduler.random.IntN(len(nodes))
	if slices.Contains(w.kept(), g.place) || !slices.Contains(w.places, g.place) {
		count = max(count, min(2, len(nodes)))
	} else {
		count = 1
	}
	n.assign(g.place, nodes[:count])
	return true
}
