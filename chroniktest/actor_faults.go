package chroniktest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// Crash makes an actor panic, once. Its supervisor then does what it does in production, which
// Fault.AwaitRestart waits for.
func (b *Broker) Crash(target Target) *Fault {
	b.t.Helper()
	return b.require(b.strike(target, kit.Panic, startTime))
}

// Hang blocks an actor until Fault.End, or until its node is killed. A node notices a hung actor after
// limits.hang_time, four seconds, and works around it. It exits if it cannot do so for a minute, and is then
// started again.
func (b *Broker) Hang(target Target) *Fault {
	b.t.Helper()
	return b.require(b.strike(target, kit.Stall, startTime))
}

// actorRule identifies a rule in the faults of a node, or in those of the application if node is nil.
type actorRule struct {
	node *node
	id   uint64
}

func (b *Broker) faultsOf(n *node) *kit.Faults {
	if n == nil {
		return &b.application
	}
	return n.Faults
}

// trigger makes a fault fire at an idle actor. The actors of a node ignore messages that they do not know.
type trigger struct{}

func (b *Broker) strike(target Target, effect kit.Effect, within time.Duration) (*Fault, error) {
	fault := b.newFault("%s %s", map[kit.Effect]string{kit.Panic: "crash", kit.Stall: "hang"}[effect], target)
	if target.locate == nil {
		return fault, errors.New("the Target is the zero value")
	}
	where, err := target.locate(b, within)
	if err != nil {
		return fault, err
	}
	if len(where.nodes) == 1 && !where.application && where.nodes[0].root().IsZero() {
		return fault, fmt.Errorf("%s is stopped", nameNodes(where.nodes))
	}
	if !where.transient {
		fault.restarted = make(chan struct{})
	}
	fault.arm(func() { b.removeActorRules(fault, actorRule{}) })
	if err := b.addActorRules(fault, where, effect); err != nil {
		return fault, err
	}
	if path := where.paths[0]; !where.application && !strings.ContainsAny(path, `*?[\`) {
		actor := where.nodes[0].root()
		for _, name := range strings.Split(path, "/")[1:] {
			actor = actor.Child(name)
		}
		actor.Tell(trigger{})
		select { // The test's next call, such as Kill, must not overtake a fault that fires at once.
		case <-fault.fired:
		case <-time.After(requestTime): // The actor is busy, or does not exist yet.
		}
	}
	return fault, nil
}

// addActorRules holds the lock throughout, so that onActorFault finds a rule that fires at once.
func (b *Broker) addActorRules(fault *Fault, where site, effect kit.Effect) error {
	owners := slices.Clone(where.nodes)
	if where.application {
		owners = append(owners, nil)
	}
	b.faults.mu.Lock()
	defer b.faults.mu.Unlock()
	if b.faults.actors == nil {
		b.faults.actors = make(map[actorRule]*Fault)
	}
	for _, owner := range owners {
		for _, path := range where.paths {
			id, err := b.faultsOf(owner).Add(kit.Fault{Path: path, Message: where.message, Do: effect})
			if err != nil {
				return err
			}
			b.faults.actors[actorRule{owner, id}] = fault
		}
	}
	return nil
}

// removeActorRules leaves the removed rules in the table, because one of them may be firing.
func (b *Broker) removeActorRules(fault *Fault, except actorRule) {
	b.faults.mu.Lock()
	defer b.faults.mu.Unlock()
	for rule, owner := range b.faults.actors {
		if owner == fault && rule != except {
			b.faultsOf(rule.node).Remove(rule.id)
		}
	}
}

// onActorFault returns the kit.Faults.OnStruck of a node, or of the application if n is nil.
func (b *Broker) onActorFault(n *node) func(kit.Struck) {
	return func(struck kit.Struck) {
		if n != nil && n.current.Load() == nil { // A hang would hold up the kill, and no client sees a crash.
			n.Faults.Remove(struck.Fault)
			return
		}
		rule, actor := actorRule{n, struck.Fault}, nameActor(n, struck.Actor)
		b.faults.mu.Lock()
		fault := b.faults.actors[rule]
		first := fault != nil && !slices.ContainsFunc(b.faults.fallen, func(f fallenActor) bool {
			return f.fault == fault
		})
		if first {
			b.faults.fallen = append(b.faults.fallen, fallenActor{fault: fault, name: successorName(actor)})
		}
		b.faults.mu.Unlock()
		if fault == nil { // It was added over HTTP.
			return
		}
		if n != nil {
			n.harmed.Store(true)
		}
		if first {
			b.removeActorRules(fault, rule)
		}
		fault.fire(actor)
	}
}

// fallenActor is an actor that a fault has hit.
type fallenActor struct {
	fault    *Fault
	name     string // is the successorName
	replaced bool
}

// onActorStarted ends Fault.AwaitRestart if the actor is a successor. n is nil for the application.
func (t *faultTable) onActorStarted(n *node, path string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range t.fallen {
		fallen := &t.fallen[i]
		if fallen.fault.restarted == nil || fallen.replaced || fallen.name != successorName(nameActor(n, path)) {
			continue
		}
		fallen.replaced = true
		fallen.fault.of.timeline.Add("restart of %s", nameActor(n, path))
		close(fallen.fault.restarted)
	}
}

// nameActor names an actor in the same way for a standalone and an embedded node.
func nameActor(n *node, path string) string {
	if n == nil {
		return path
	}
	return fmt.Sprintf("node %d: broker%s", n.Config.NodeID, strings.TrimPrefix(path, n.root().ID()))
}

// successorName returns what the name of an actor has in common with that of its successor. Workers, groups
// and share-partitions have a counter at the end.
func successorName(actor string) string {
	last := actor[strings.LastIndexByte(actor, '/')+1:]
	if kind, _, _ := strings.Cut(last, "-"); kind == "worker" || kind == "consumers" || kind == "share" {
		return strings.TrimRight(actor, "0123456789")
	}
	return actor
}
