package sim

import (
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// removal is a remove-node command. The operator stores the drain, watches, and cancels it if it takes too long.
type removal struct {
	*command
	node *node
	then func() // when it has left; nil: nothing
}

// longerThanAnyOutage is the silence after which a node that is expected back would be given up. Unlike a real
// clock, a simulated one that jumps makes a silence longer.
const longerThanAnyOutage = 10_000 * time.Hour

var errCancelled = errors.New("its drain was cancelled")

// remove starts the removal of a node. If the removal is rejected or cancelled, the node is started again.
func (n *nemesis) remove(one *node, force bool, then func()) bool {
	w := n.world
	drain := controller.Drain{Broker: one.id, FewerReplicas: force}
	switch {
	case force && one.out: // it will not come back, and who takes it out knows that
		drain.ForceAfter = w.scheduler.between(2*time.Second, 20*time.Second)
	case force:
		drain.ForceAfter = longerThanAnyOutage
	}
	return n.drain(drain, time.Minute, then)
}

// drain starts a removal that is cancelled if the node has not left when the operator's patience ends.
func (n *nemesis) drain(drain controller.Drain, patience time.Duration, then func()) bool {
	w := n.world
	if !n.removable() {
		return false
	}
	w.log("node %d is to be removed: %+v", drain.Broker, drain)
	w.leaving = w.nodes[drain.Broker-1]
	r := &removal{command: n.command("remove-node"), node: w.leaving, then: then}
	r.until = w.scheduler.now.Add(patience)
	r.store(drain)
	return true
}

func (r *removal) store(drain controller.Drain) {
	r.submit(drain, r.node, func(_ image.Event, err error) {
		switch {
		case codeOf(err) == protocol.BrokerIDNotRegistered:
			r.end(nil)
		case err == nil:
			r.watch()
		case refused(err) || r.late():
			r.world.log("the drain of node %d fails: %v", r.node.id, err)
			r.cancel() // an earlier attempt may have been stored
		default:
			r.again(func() { r.store(drain) })
		}
	})
}

func (r *removal) watch() {
	r.world.scheduler.after(min(time.Second, r.until.Sub(r.world.scheduler.now)+1), func() {
		switch {
		case !r.node.joined():
			r.end(nil)
		case r.late():
			r.cancel()
		default:
			r.watch()
		}
	})
}

func (r *removal) cancel() {
	r.submit(controller.CancelDrain{Broker: r.node.id}, r.node, func(_ image.Event, err error) {
		switch {
		case codeOf(err) == protocol.BrokerIDNotRegistered:
			r.end(nil)
		case err == nil:
			r.end(errCancelled)
		default:
			r.again(r.cancel)
		}
	})
}

func (r *removal) end(err error) {
	w, one := r.world, r.node
	w.leaving = nil
	if err != nil {
		w.log("node %d stays: %v", one.id, err)
		one.out, one.doubtful = one.lost, false
		one.restart(w.scheduler.between(0, 5*time.Second))
		return
	}
	w.log("node %d has left", one.id)
	one.out, one.lost = true, false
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

// quorumLost is logged for a partition that waits until an operator accepts the loss of most of its disks.
var quorumLost = []byte("partition has lost the disks of most replicas")

// onQuorumLost follows the advice of that log line: until the partition has a new group, the operator tries to
// remove one of its nodes that has a new disk, with force.
func (n *nemesis) onQuorumLost(line []byte) {
	w := n.world
	var place history.Place
	if err := json.Unmarshal(line, &place); err != nil {
		w.violate("cannot decode %s: %v", line, err)
		return
	}
	before, _ := w.image.Topic(place.Topic).Partition(place.Partition)
	var look func()
	look = func() {
		p, _ := w.image.Topic(place.Topic).Partition(place.Partition)
		if p.Group != before.Group {
			return
		}
		for _, one := range n.shuffled() {
			if _, holds := p.ReplicaOn(one.id); holds && one.renewed && n.remove(one, true, nil) {
				break
			}
		}
		w.scheduler.after(operatorDelay, look)
	}
	w.scheduler.after(operatorDelay, look)
}
