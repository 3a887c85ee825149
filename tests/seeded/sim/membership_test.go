package sim

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// command simulates a cluster subcommand, which the operator retries until it succeeds.
type command struct {
	caller
	until time.Time
}

func (n *nemesis) command(name string) *command {
	w := n.world
	return &command{caller{world: w, name: name}, w.scheduler.now.Add(time.Minute)}
}

// submit sends a metadata change to a random node, as the admin API does. It fails if it picks the node but.
func (c *command) submit(request any, but *node, answer func(image.Event, error)) {
	to := c.anyNode()
	if but != nil && to == but.id {
		answer(nil, errNoNode)
		return
	}
	c.askPart(to, func(broker kit.Address) kit.Address { return broker.Child("metadata") },
		func(replyTo kit.Address) any { return metadata.Submit{Request: request, ReplyTo: replyTo} },
		func(message any, err error) {
			m, is := message.(metadata.Submitted)
			if err == nil && is {
				err = m.Err
			}
			answer(m.Event, err)
		})
}

// refused reports whether err is a non-retriable rejection.
func refused(err error) bool {
	switch codeOf(err) {
	case protocol.None, protocol.RequestTimedOut, protocol.NotController:
		return false
	}
	return true
}

// late reports whether the command's deadline has passed.
func (c *command) late() bool { return c.world.scheduler.now.After(c.until) }

// outsiders returns the machines that are not in the cluster.
func (n *nemesis) outsiders() (all []*node) {
	for _, one := range n.world.nodes {
		if one.out && !one.lost && one.process == nil && !slices.Contains(n.world.cluster, one) {
			all = append(all, one)
		}
	}
	return all
}

// addNode announces a new node to the controller and starts the node, in either order.
func (n *nemesis) addNode() bool {
	all := n.outsiders()
	return len(all) > 0 && n.add(all[0])
}

func (n *nemesis) add(one *node) bool {
	w := n.world
	if w.joining != nil {
		return false
	}
	w.log("node %d is to be added", one.id)
	w.joining = one
	one.install(append(idsOf(w.cluster), one.id))
	one.restart(w.scheduler.between(0, 10*time.Second))
	c := n.command("add-node")
	var ask func()
	ask = func() {
		request := controller.ExpectBroker{ID: one.id, Raft: nodeAddress(one.id), Kafka: clientAddress(one.id)}
		c.submit(request, nil, func(_ image.Event, err error) {
			if err != nil && (!refused(err) || w.image.Broker(one.id) == nil) {
				c.again(ask)
				return
			}
			w.log("node %d may join", one.id)
			w.joining = nil
			w.cluster = append(slices.Clone(w.cluster), one)
		})
	}
	w.scheduler.after(w.scheduler.between(0, 10*time.Second), ask)
	return true
}

// install prepares a new node with an empty directory and the given peer list.
func (n *node) install(file []int32) {
	n.emptyDirectory()
	n.backup, n.file, n.out = nil, file, false
}

// grow adds one or two nodes by giving all nodes the same peer list. The existing nodes restart with that
// list, before or after the new ones start.
func (n *nemesis) grow() bool {
	w, s, fresh := n.world, n.world.scheduler, n.outsiders()
	if len(fresh) == 0 || w.joining != nil || w.leaving != nil {
		return false
	}
	fresh = fresh[:min(len(fresh), 1+s.random.IntN(2))]
	all := slices.Concat(w.cluster, fresh)
	w.log("nodes %v get the peers %v", idsOf(fresh), idsOf(all))
	for _, one := range fresh {
		one.install(idsOf(all))
		one.restart(s.between(0, 10*time.Second))
	}
	for _, one := range w.cluster {
		one.file = idsOf(all)
		s.after(s.between(0, 20*time.Second), func() {
			one.crash("it gets another configuration")
			one.restart(s.between(0, time.Second))
		})
	}
	w.cluster = all
	return true
}

// wake starts a machine that was a node of the cluster, with the directory that it had then.
func (n *nemesis) wake() bool {
	all := n.outsiders()
	if len(all) == 0 {
		return false
	}
	one := all[n.world.scheduler.random.IntN(len(all))]
	if !one.belongs() {
		return false // it would come as a new one
	}
	n.world.log("node %d is started though it was removed", one.id)
	one.start()
	return true
}

func idsOf(nodes []*node) (ids []int32) {
	for _, one := range nodes {
		ids = append(ids, one.id)
	}
	return ids
}

// removeNode decommissions a running node.
func (n *nemesis) removeNode() bool {
	one := n.one()
	return one.joined() && n.remove(one, false, nil)
}

// joined reports whether the node is registered. A node that has yet to register cannot be removed.
func (n *node) joined() bool { return n.world.image != nil && n.world.image.Broker(n.id) != nil }

// forceNode force-removes a running node. That must lose no data, even if the node is down for a while.
func (n *nemesis) forceNode() bool {
	one := n.one()
	return one.process != nil && one.joined() && n.remove(one, true, nil)
}

// removeDead shuts a node down permanently and force-removes it.
func (n *nemesis) removeDead() bool {
	one := n.one()
	if !n.removable() || one.busy() || !n.mayLose(one) {
		return false
	}
	one.crash("for good")
	one.out, one.doubtful = true, true
	return n.remove(one, true, nil)
}

// replace removes a node whose disk is lost and adds it as a new node, once no other membership change is in
// progress.
func (n *nemesis) replace(one *node) {
	one.out = true
	switch {
	case n.world.joining != one && !slices.Contains(n.world.cluster, one): // somebody has taken it out by now
		n.rejoin(one)
	case !n.remove(one, true, func() { n.rejoin(one) }):
		n.world.scheduler.after(time.Second, func() {
			if one.out { // or it has been added anew
				n.replace(one)
			}
		})
	}
}

// rejoin adds a node again, unless somebody has done so.
func (n *nemesis) rejoin(one *node) {
	if one.out && !slices.Contains(n.world.cluster, one) && !n.add(one) {
		n.world.scheduler.after(time.Second, func() { n.rejoin(one) })
	}
}

// removable reports whether a node may be taken out: one at a time, and not the last one.
func (n *nemesis) removable() bool {
	w := n.world
	unmounted := func(one *node) bool { return one.unmountedDisk != nil }
	return w.leaving == nil && w.joining == nil && len(w.cluster) > 1 && !slices.ContainsFunc(w.cluster, unmounted)
}

// maybeRejoined reports whether a removed node has registered again, and then counts it as a member. That
// happens when a node is removed while it is joining with an empty directory.
func (n *node) maybeRejoined() bool {
	w := n.world
	if !n.out || slices.Contains(w.cluster, n) || !n.known(n.disk.mem) {
		return false
	}
	w.log("node %d has joined again", n.id)
	n.out, w.cluster = false, append(slices.Clone(w.cluster), n)
	return true
}

// holds reports whether a node has replicas.
func (w *world) holds(one *node) bool {
	return slices.ContainsFunc(w.groups()[1:], func(g groupOf) bool {
		return slices.ContainsFunc(g.replicas, func(r image.ReplicaID) bool { return r.Broker() == one.id })
	})
}

// rebalance spreads replicas and leaders evenly.
func (n *nemesis) rebalance() bool {
	n.command("rebalance").submit(controller.Rebalance{}, nil, func(image.Event, error) {})
	return true
}
