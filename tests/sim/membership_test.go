package sim

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/replicamanager"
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

var errLate = errors.New("it takes too long")

// outsiders returns the machines that are not in the cluster.
func (n *nemesis) outsiders() (all []*node) {
	for _, one := range n.world.nodes {
		if one.out && one.process == nil && !slices.Contains(n.world.cluster, one) {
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

// removal is a remove-node command, with all that is done until the node has left.
type removal struct {
	*command
	node    *node
	force   bool
	silence time.Duration // after which a node is given up, with force
	told    bool          // to be forgotten: it may have left, whatever the answers say
	then    func()        // when it has left; nil: nothing
}

// remove starts the removal of a node. If the cluster rejects the removal, the node is started again.
func (n *nemesis) remove(one *node, force bool, then func()) bool {
	w := n.world
	if !n.removable() {
		return false
	}
	w.log("node %d is to be removed, with force: %t", one.id, force)
	w.leaving = one
	r := &removal{command: n.command("remove-node"), node: one, force: force, then: then}
	r.silence = time.Minute
	if one.out { // it will not come back, and who takes it out knows that
		r.silence = w.scheduler.between(2*time.Second, 20*time.Second)
	}
	r.drain()
	return true
}

// drain moves the node's replicas to other nodes.
func (r *removal) drain() {
	r.submit(controller.Drain{Broker: r.node.id, FewerReplicas: r.force}, r.node, func(_ image.Event, err error) {
		if err == nil && r.world.holds(r.node) {
			r.told = false // it has not left, and has been given replicas that may have to wait for anything
		}
		switch {
		case codeOf(err) == protocol.BrokerIDNotRegistered:
			r.end(nil)
		case err != nil:
			r.again(err)
		case !r.world.holds(r.node):
			r.forget()
		case r.force:
			r.forceRemove()
		default:
			r.again(nil)
		}
	})
}

// forceRemove gives up the replicas of an unreachable node. If their partitions wait for other nodes that
// have lost their disks too, the removal fails, because those nodes must be removed first.
func (r *removal) forceRemove() {
	r.command.forceRemove(r.node, r.silence, func(m replicamanager.ForceRemoved) {
		others := slices.ContainsFunc(m.Waiting, func(one replicamanager.BlockedPartition) bool {
			return slices.ContainsFunc(one.For, func(id int32) bool {
				return id != r.node.id && r.world.nodes[id-1].diskless()
			})
		})
		if others && m.Silent >= r.silence {
			r.end(errOthers)
			return
		}
		r.again(nil)
	})
}

var errOthers = errors.New("its partitions wait for others that have lost their disks")

func (c *command) forceRemove(one *node, silence time.Duration, answered func(replicamanager.ForceRemoved)) {
	c.askPart(c.anyNode(), func(broker kit.Address) kit.Address { return broker.Child("partitions") },
		func(replyTo kit.Address) any {
			return replicamanager.ForceRemove{Broker: one.id, Silence: silence, ReplyTo: replyTo}
		}, func(message any, _ error) {
			m, _ := message.(replicamanager.ForceRemoved) // without an answer nothing is known
			answered(m)
		})
}

// recoverLostQuorums periodically confirms that replaced disks are lost. A partition that lost a majority of
// its disks at once waits for that confirmation. It has no effect for a node that has lost nothing.
func (n *nemesis) recoverLostQuorums() {
	// Nobody is to be given up for his silence. Unlike a real one, a simulated clock that jumps makes it longer.
	const never = 10_000 * time.Hour
	s := n.world.scheduler
	s.after(10*time.Second, func() {
		for _, one := range n.world.cluster {
			if one.renewed && one.unmountedDisk == nil {
				n.command("remove-node").forceRemove(one, never, func(replicamanager.ForceRemoved) {})
			}
		}
		n.recoverLostQuorums()
	})
}

// forget unregisters a node that has no replicas left.
func (r *removal) forget() {
	r.told = true
	r.submit(controller.UnregisterBroker{ID: r.node.id}, r.node, func(_ image.Event, err error) {
		if err != nil && codeOf(err) != protocol.BrokerIDNotRegistered {
			r.again(err)
			return
		}
		r.end(nil)
	})
}

func (r *removal) again(err error) {
	switch {
	case refused(err):
		r.end(err)
	case r.late() && !r.told:
		r.end(cmp.Or(err, errLate))
	default:
		r.world.scheduler.after(time.Second, r.drain)
	}
}

func (r *removal) end(err error) {
	w, one := r.world, r.node
	w.leaving = nil
	if err != nil {
		w.log("node %d stays: %v", one.id, err)
		one.out, one.doubtful = false, false
		one.restart(w.scheduler.between(0, 5*time.Second))
		return
	}
	w.log("node %d has left", one.id)
	one.out = true
	w.cluster = slices.DeleteFunc(slices.Clone(w.cluster), func(other *node) bool { return other == one })
	w.scheduler.after(w.scheduler.between(0, 10*time.Second), func() {
		if one.out && !one.maybeRejoined() {
			one.crash("it is not needed any more")
		}
		if r.then != nil {
			r.then()
		}
	})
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
