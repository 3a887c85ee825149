package sim

import (
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
)

// supported lists the operator mistakes that the broker tolerates. The flag -every enables all of them.
var supported = struct {
	directories bool // a node notices that its directory lacks something or is an older copy
	removal     bool // a node that is taken out is done without before it goes
	givenUp     bool // a group without a majority goes on with a whole copy that is left
	founding    bool // nobody founds a cluster beside one that is there
	returning   bool // a registration that waits for a majority is void when the disk is back before it
	oldFiles    bool // an empty node finds a cluster that has grown since its configuration was written
}{directories: true, removal: true, givenUp: true, founding: true, returning: true, oldFiles: true}

func tolerates(on bool) bool { return on || *every }

// operatorActions returns the enabled operations on nodes and disks, with their weights.
func operatorActions() []fault {
	all := []struct {
		fault
		on bool
	}{
		{fault{"disk replaced", 6, (*nemesis).replaceDisk}, true},
		{fault{"directory lacks something", 10, (*nemesis).deleteFiles}, supported.directories},
		{fault{"directory copied", 6, (*nemesis).backUp}, supported.directories},
		{fault{"older copy put back", 6, (*nemesis).restore}, supported.directories},
		{fault{"disk not mounted", 6, (*nemesis).unmount}, supported.directories},
		{fault{"most disks not mounted", 3, (*nemesis).unmountMost}, supported.returning},
		{fault{"all disks not mounted", 3, (*nemesis).unmountAll}, supported.founding},
		{fault{"node added", 8, (*nemesis).addNode}, true},
		{fault{"nodes added by their files", 4, (*nemesis).grow}, supported.founding},
		{fault{"removed node started", 4, (*nemesis).wake}, supported.removal},
		{fault{"node removed", 6, (*nemesis).removeNode}, supported.removal},
		{fault{"living node removed with force", 4, (*nemesis).forceNode}, supported.removal},
		{fault{"dead node removed", 6, (*nemesis).removeDead}, supported.removal},
		{fault{"copies changed", 8, (*nemesis).changeReplicas}, true},
		{fault{"rebalance", 3, (*nemesis).rebalance}, true},
	}
	var on []fault
	for _, one := range all {
		if tolerates(one.on) || *deed == one.name {
			on = append(on, one.fault)
		}
	}
	return on
}

// machines is the number of machines in a run with operators, including those outside the cluster.
const machines = 6

// operatorOptions returns the options of a run with operators: one to five initial nodes and, as far as the
// nodes suffice, topics with replication factors of one, two and more.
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

// mayLose reports whether the nodes may lose their disks now. If so, it excuses the resulting data loss.
func (n *nemesis) mayLose(nodes ...*node) bool {
	ruined, may := n.world.without(nodes...)
	if leaving := n.world.leaving; may && leaving != nil { // it may be gone before the others have a new disk
		_, may = n.world.without(append(slices.Clone(nodes), leaving)...)
	}
	if !may || len(ruined) > 0 && !tolerates(supported.givenUp) {
		return false
	}
	for _, place := range ruined {
		n.world.excuseDataLoss(place)
	}
	return true
}

// deleteFiles crashes a node and deletes a part of its data directory. Half of the time the operator still
// has that part, and puts it back if the node rejects the directory.
func (n *nemesis) deleteFiles() bool {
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

// restore replaces a node's data directory with an older copy. It skips single-node clusters, which cannot
// detect that. It also skips very recent copies: peers need a few seconds to record a node's progress
// durably, and they may lose power too.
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

// belongs reports whether the node's data directory has a cluster id.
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

// unmountMost restarts so many nodes without their disks that the metadata quorum is lost. All disks are
// mounted again later.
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

// unmountAll restarts all nodes without their disks, one at a time, each while another node knows that the
// cluster exists. The first node learns of the cluster, and must keep the others from bootstrapping a second
// one.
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

// knowsCluster reports whether the directory of a node remembers that there is a cluster.
func (n *node) knowsCluster() bool {
	card, err := vfs.ReadFile(n.disk.mem.DurableClone(), "/data/meta.properties", 1<<20)
	return err == nil && (strings.Contains(string(card), "heard=") || strings.Contains(string(card), "cluster.id="))
}

// busy reports whether the node is out of the cluster or an operator action on its disk is in progress.
func (n *node) busy() bool {
	return n.touched != nil && !n.touched.empty || n.unmountedDisk != nil || n.out
}

// unmount gives a node an empty directory in the place of its disk, which may be as empty.
func (n *node) unmount() {
	n.unmountedDisk, n.unmountedDamage = n.disk.mem, n.touched
	n.emptyDirectory()
}

// remount mounts the node's old disk again, unless the node has registered with its new directory. If a
// majority returned to directories that are no longer registered, no leader could be elected.
func (n *node) remount() {
	if n.unmountedDisk != nil && n.known(n.disk.mem) {
		n.world.log("node %d goes on without its old disk", n.id)
		n.unmountedDisk = nil
	}
	n.mount()
}

// mount gives a node its disk back, if it still waits for it.
func (n *node) mount() {
	if n.unmountedDisk == nil {
		return
	}
	if n.maybeRejoined() { // others may have left since, counting on its vote
		n.unmountedDisk = nil
		return
	}
	if n.needed() {
		n.world.log("node %d goes on without its old disk", n.id)
		n.unmountedDisk = nil
		return
	}
	n.crash("its disk is to be mounted")
	n.world.log("the disk of node %d is mounted", n.id)
	newer := n.disk.mem
	n.disk.mem, n.unmountedDisk = n.unmountedDisk, nil
	if n.unmountedDamage != nil && n.unmountedDamage.empty && !n.known(n.disk.mem) && !n.known(newer) { // it is as new as it was
		n.touched = n.unmountedDamage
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

// needed reports whether the node is registered with its current directory and the cluster cannot afford to
// lose that directory.
func (n *node) needed() bool {
	if !n.known(n.disk.mem) {
		return false
	}
	_, may := n.world.without(n)
	return !may
}

// touch records that an operator has tampered with the node's directory, so that the node may reject it.
func (n *node) touch(what string) {
	n.touched, n.doubtful, n.everTouched = &touched{what: what}, true, true
}

// forget clears the record that touch made.
func (n *node) forget() { n.touched, n.doubtful = nil, false }

// emptyDirectory gives a node an empty directory. Its configuration may be older than the cluster, as long as
// one of the nodes in it has its data: docs/reference/membership.md says they could bootstrap a cluster
// otherwise.
func (n *node) emptyDirectory() {
	n.disk.empty()
	n.renewed = n.starts > 0
	n.touched, n.doubtful = &touched{what: "a new disk", empty: true}, false
	whole := func(id int32) bool {
		other := n.world.nodes[id-1]
		return other != n && slices.Contains(n.world.cluster, other) && !other.out && other.unmountedDisk == nil && !other.diskless()
	}
	if !tolerates(supported.oldFiles) || !slices.ContainsFunc(n.file, whole) { // that would be a cluster of its own
		n.file = idsOf(n.world.cluster)
	}
}

// changeReplicas reassigns a random partition, possibly of an internal topic, and may change its replication
// factor.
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
