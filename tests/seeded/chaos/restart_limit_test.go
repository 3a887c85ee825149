package chaos

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/kit"
)

// ending is what becomes of a part that fails again and again.
type ending uint8

const (
	rebuilt ending = iota // for ever, at growing waits
	offline               // it is offline until a retry succeeds; the rest works on
	stops                 // the node stops and says which part it was
)

// endingOf returns what becomes of an actor, and how many failures that takes.
func endingOf(path string) (ending, int) {
	parts := strings.Split(path, "/")
	switch {
	case len(parts) > 2 && parts[1] == "raft" && strings.HasPrefix(parts[2], "group-"):
		return offline, 6
	case len(parts) == 3 && parts[1] == "partitions" && parts[2] != "cleaner":
		return rebuilt, 6
	case isStorageWorker(path):
		return stops, 6
	case len(parts) == 2:
		return stops, 11
	}
	return rebuilt, 4
}

// pastTheLimit crashes a part, and each time that it is built again, until it is given up. A replica has to
// be spared for that: a node that has just lost its disk has no votes yet.
func (c *campaign) pastTheLimit() {
	if !c.awaitReplicas() {
		return
	}
	n := c.anyNode()
	path := c.burstTarget(n)
	if path == "" {
		return
	}
	kind := nameOf(c.world.kinds.of(path).path)
	end, failures := endingOf(path)
	strikes := 0
	if isCoordinator(path) {
		strikes = c.crashCoordinator(path, failures)
	} else {
		strikes = c.crashRepeatedly(n, path, end, failures)
	}
	c.done += strikes
	c.table.addBurst(kind, strikes)
	what := fmt.Sprintf("%d failures of %s on node %d", strikes, path, n.id)
	err := n.Failure()
	over := err != nil
	switch {
	case end == stops && !over:
		c.load.ledger.violation("%s: the node goes on", what)
	case end == stops && !strings.Contains(err.Error(), lastOf(path)):
		c.load.ledger.violation("%s: the node does not say why it stops: %v", what, err)
	case end != stops && over:
		c.load.ledger.violation("%s: the node has stopped: %v", what, err)
	case end == offline:
		c.serveWithout(n, path, what)
	}
	if end != rebuilt { // The restart also clears the failures and the probation of a replica.
		n.stop()
		n.start()
	}
	c.repair(false, what)
}

// lastOf returns the name of an actor.
func lastOf(path string) string { return path[strings.LastIndexByte(path, '/')+1:] }

// burstTarget picks a part of a kind that has had no burst yet. The children of the root take ten seconds
// until they are given up: a short run has one of them.
func (c *campaign) burstTarget(n *node) string {
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()
	n.alive().await(ctx, func() bool { return n.alive().missing(n.whole) == "" })
	var paths []string
	for path := range n.alive().all() {
		kind := nameOf(c.world.kinds.of(path).path)
		last := kind[strings.LastIndexByte(kind, '/')+1:]
		_, failures := endingOf(path)
		switch {
		case isFatal(kind) || isTemporary(path):
		case strings.Contains(path, "group-meta"): // without it no topic is made any more
		case passing[last] && last != "coordinator":
		case n.budgets.recent(path, time.Now()) > 0: // it would be given up sooner
		case !c.table.mayBurst(kind, failures):
		default:
			paths = append(paths, path)
		}
	}
	if len(paths) == 0 {
		return ""
	}
	slices.Sort(paths)
	chosen := paths[c.random.IntN(len(paths))]
	_, failures := endingOf(chosen)
	if !c.table.claimBurst(nameOf(c.world.kinds.of(chosen).path), failures) {
		return "" // another campaign was faster
	}
	return chosen
}

// crashRepeatedly crashes an actor and each that takes its place, so many times in all, and returns how many crashes
// that were.
func (c *campaign) crashRepeatedly(n *node, path string, end ending, failures int) (strikes int) {
	for len(c.world.hits) > 0 {
		<-c.world.hits
	}
	id, err := n.Faults.Add(kit.Fault{Path: path, Message: "kit.Started", Times: failures - 1})
	if err != nil {
		c.t.Fatal(err)
	}
	defer n.Faults.Remove(id)
	n.crash(path)
	strikes = 1
	timer := time.NewTimer(stepTimeout)
	defer timer.Stop()
	var last hit
	for strikes < failures {
		select {
		case one := <-c.world.hits:
			if one.node == n && one.Fault == id {
				strikes, last = strikes+1, one
			}
		case <-timer.C:
			c.t.Fatalf("%s of node %d was built again %d times, want %d", path, n.id, strikes-1, failures-1)
		}
	}
	await(c.t, last.end, path+" has stopped")
	if end == stops {
		ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
		defer cancel()
		n.alive().await(ctx, func() bool { return n.Failure() != nil })
	}
	return strikes
}

// isCoordinator reports whether an actor is where its partition is led.
func isCoordinator(path string) bool { return strings.HasPrefix(lastOf(path), "coordinator-") }

// crashCoordinator crashes a coordinator so many times, on whichever node it is: it goes with the leadership of its
// partition, which the nodes hand back to the preferred replica at any moment. However often it has failed,
// there is one again that serves.
func (c *campaign) crashCoordinator(path string, failures int) (strikes int) {
	for strikes < failures {
		if c.world.holder(path).crash(path) {
			strikes++
		} else {
			time.Sleep(retryPause)
		}
	}
	if err := c.coordinate(path); err != nil {
		c.load.ledger.violation("%s does not serve after %d failures: %v", path, strikes, err)
	}
	return strikes
}

// holder waits until an actor is somewhere and returns that node.
func (w *world) holder(path string) *node {
	look := time.NewTicker(5 * time.Millisecond)
	defer look.Stop()
	for begun := time.Now(); time.Since(begun) < stepTimeout; <-look.C {
		for _, n := range w.nodes {
			if n.alive().has(path) {
				return n
			}
		}
	}
	w.t.Fatalf("%s is on no node after %v", path, stepTimeout)
	return nil
}

// coordinate asks for something that only this coordinator can do, until it does that.
func (c *campaign) coordinate(path string) error {
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()
	key := ""
	for i := 0; key == "" || !strings.HasSuffix(path, fmt.Sprintf("-%d", coordinatorkit.PartitionOf(key, internal))); i++ {
		key = fmt.Sprintf("asked-%d", i)
	}
	ask := func() error { return commitOffset(ctx, c.prober, key, c.load.orders, 1) }
	if strings.HasPrefix(path, "broker/transactions") {
		ask = func() error { return initProducer(ctx, c.prober, key) }
	}
	err := ask()
	for err != nil && ctx.Err() == nil {
		time.Sleep(retryPause)
		err = ask()
	}
	return err
}

func initProducer(ctx context.Context, client *kgo.Client, id string) error {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID, request.TransactionTimeoutMillis = kmsg.StringPtr(id), 1000
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.ErrorCode)
}

// serveWithout wants all partitions to go on but the one of a replica that was given up, and that one too
// where there are other replicas of it.
func (c *campaign) serveWithout(n *node, path, what string) {
	for p := range int32(partitions) {
		given := len(c.world.nodes) == 1 && strings.Contains(path, fmt.Sprintf("group-%s-%d", orders, p))
		if given {
			continue
		}
		if missing := c.serveEventually(p); missing != "" {
			c.load.ledger.violation("%s: %s", what, missing)
		}
	}
}
