package chaos

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/kit"
)

// campaign is a series of injected crashes on one cluster under load.
type campaign struct {
	t      *testing.T
	world  *world
	load   *load
	random *rand.Rand
	table  *table
	prober *kgo.Client
	done   int            // crashes
	missed map[string]int // of a target and point: how often it was waited for in vain
	turns  int            // provocations so far, from a place of its own on
}

// plannedCrash names the node, actor, message type and fault point of a crash to inject.
type plannedCrash struct {
	target
	point kit.Point
	node  *node
	path  string // pattern of the actor
}

func (s plannedCrash) key() string { return s.target.key() + " " + string(s.point) }

func (s plannedCrash) String() string {
	return fmt.Sprintf("%s %s at %s on node %d", s.kind(), s.point, s.message, s.node.id)
}

func newCampaign(t *testing.T, size int, random *rand.Rand, results *table) *campaign {
	return newCampaignOn(newWorld(t, size), random, results)
}

// newCampaignOn starts a campaign on a running cluster.
func newCampaignOn(w *world, random *rand.Rand, results *table) *campaign {
	c := &campaign{
		t: w.t, world: w, random: random, table: results, missed: map[string]int{}, turns: random.IntN(100),
	}
	if w.t.Failed() {
		w.t.FailNow()
	}
	for _, n := range w.nodes {
		n.sortSeed = random.Uint64()
	}
	c.load = w.load()
	w.t.Cleanup(c.load.stop)
	c.prober = c.newProber()
	w.t.Cleanup(func() { c.prober.Close() })
	c.awaitService("at the start")
	c.awaitCoordinators()
	c.awaitRegistration()
	c.settle()
	return c
}

// newProber returns a producer without retries, so that none of its records is duplicated.
func (c *campaign) newProber() *kgo.Client {
	return c.world.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableIdempotentWrite(),
		kgo.MaxProduceRequestsInflightPerBroker(1), kgo.RecordRetries(0), kgo.ProduceRequestTimeout(5*time.Second))
}

// awaitCoordinators waits until the load has caused the group and transaction coordinators to start.
func (c *campaign) awaitCoordinators() {
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()
	there := c.world.nodes[0].alive().await(ctx, func() bool {
		names := c.world.kinds.names()
		return slices.Contains(names, "groups/coordinator/consumers") &&
			slices.Contains(names, "transactions/coordinator")
	})
	if !there {
		c.t.Fatal("no coordinators")
	}
}

// settleTime is how long an actor tree must stay unchanged to count as complete.
const settleTime = 300 * time.Millisecond

// settle waits until the actor trees stop changing, and records them as the expected trees.
func (c *campaign) settle() {
	for _, n := range c.world.nodes {
		tree, quiet := n.alive(), time.NewTimer(settleTime)
		n.whole = tree.permanent()
		for changing, end := true, time.Now().Add(stepTimeout); changing && time.Now().Before(end); {
			changed := tree.next()
			if now := tree.permanent(); len(now) != len(n.whole) {
				n.whole = now
				quiet.Reset(settleTime)
			}
			select {
			case <-changed:
			case <-quiet.C:
				changing = false
			}
		}
		quiet.Stop()
	}
}

// run injects crashes: alone, several at once, at messages that have to be provoked, and in bursts.
func (c *campaign) run(count int) {
	begun := time.Now()
	for told, idle := 0, 0; c.done < count && idle < maxMisses && !c.t.Failed(); {
		before := c.done
		switch draw := c.random.IntN(100); {
		case draw < 48:
			c.alone()
		case draw < 68:
			c.crashSeveral()
		case draw < 96:
			c.provoke()
		default:
			c.pastTheLimit()
		}
		idle++
		if c.done > before {
			idle = 0
		}
		if c.done/100 > told {
			told = c.done / 100
			c.t.Logf("%d crashes after %v, %d records acked", c.done, time.Since(begun).Round(time.Second),
				c.load.ledger.count())
		}
	}
	if c.done < count && !c.t.Failed() {
		c.t.Errorf("got %d crashes, want %d: nothing is hit any more", c.done, count)
	}
	for range 4 * maxMisses { // a short run may have measured too little
		if c.t.Failed() || !c.table.lacksTimes() {
			break
		}
		c.alone()
	}
}

// maxMisses bounds how many attempts in a row may hit nothing.
const maxMisses = 50

// simultaneousCrashes is how many crashes are injected at once.
const simultaneousCrashes = 5

// alone injects one crash and measures how long it takes until everything is as before.
func (c *campaign) alone() {
	n := c.anyNode()
	plannedCrashes := c.choose(crashFilter{
		node: n, often: true, count: 1, fatal: true, taken: map[string]bool{}, hits: c.table.alone,
	})
	if len(plannedCrashes) == 0 {
		c.renew(n)
		return
	}
	c.repair(false, "nothing")
	errors := c.load.errors.Load()
	hits := c.fire(plannedCrashes, nil, strikeTime)
	if one, struck := hits[0]; struck {
		fatal := c.repair(isFatal(plannedCrashes[0].kind()), plannedCrashes[0].String())
		c.table.addAlone(plannedCrashes[0].kind(), time.Since(one.at), c.load.errors.Load()-errors, fatal)
	}
}

// crashSeveral injects several crashes at once, in units that are supervised apart, on all nodes.
func (c *campaign) crashSeveral() {
	taken := map[string]bool{}
	var plannedCrashes []plannedCrash
	for range simultaneousCrashes {
		one := crashFilter{node: c.anyNode(), often: true, count: 1, taken: taken, hits: c.table.crashes}
		plannedCrashes = append(plannedCrashes, c.choose(one)...)
	}
	if len(plannedCrashes) == 0 {
		c.renew(c.anyNode())
		return
	}
	c.fire(plannedCrashes, nil, strikeTime)
	c.repair(false, describe(plannedCrashes))
}

// renew restarts a node whose supervisors have used up their crash budgets.
func (c *campaign) renew(n *node) {
	n.cut()
	n.start()
	c.repair(false, fmt.Sprintf("start of node %d", n.id))
}

func (c *campaign) anyNode() *node { return c.world.nodes[c.random.IntN(len(c.world.nodes))] }

func describe(plannedCrashes []plannedCrash) string {
	var texts []string
	for _, one := range plannedCrashes {
		texts = append(texts, one.String())
	}
	return strings.Join(texts, "; ")
}

// crashFilter restricts the crashes that choose may pick.
type crashFilter struct {
	node  *node
	often bool // at messages that come often, or at all others
	count int
	fatal bool                  // also those after which a node stops
	taken map[string]bool       // units of supervision that others are of
	hits  func(kind string) int // what there has been
	// sort says which provocation there will be, "" for none.
	sort string
}

// ranked is a candidate crash with its sort keys.
type ranked struct {
	plannedCrash
	unit                 string
	kinds, messages, own int // how often there has been such a one
	rare                 int // at how many sorts of provocations it comes
	draw                 uint64
}

// choose picks crashes that match w. It prefers the actor kinds, and then the messages and fault points, that
// have been hit least. No two of the crashes are in the same unit of supervision.
func (c *campaign) choose(w crashFilter) []plannedCrash {
	var all []ranked
	for _, one := range c.world.kinds.targets(w.often) {
		path, fatal := c.instance(w.node, one, w.often), isFatal(one.kind())
		if path == "" || fatal && !w.fatal || w.fatal && !w.often && !fatal {
			continue
		}
		rare, likely := c.table.rarity(one.key(), w.sort)
		if !likely {
			continue
		}
		unit, _ := unitOf(path)
		unit = fmt.Sprint(w.node.id, cmp.Or(unit, one.kind()))
		for _, point := range []kit.Point{kit.Before, kit.Middle, kit.After} {
			s := plannedCrash{target: one, point: point, node: w.node, path: path}
			if c.missed[s.key()] > 2 && c.random.IntN(10) > 0 {
				continue // it is not worth the wait each time
			}
			all = append(all, ranked{
				rare: rare, plannedCrash: s, unit: unit, kinds: w.hits(one.kind()), messages: c.table.hit(one.key()),
				own: c.table.hit(s.key()) + c.missed[s.key()], draw: c.random.Uint64(),
			})
		}
	}
	slices.SortFunc(all, func(a, b ranked) int {
		kinds, own := cmp.Compare(a.kinds, b.kinds), cmp.Compare(a.own, b.own)
		if !w.often {
			kinds = 0 // what a kind was hit by often does not count for what is rare
		}
		return cmp.Or(kinds, own, cmp.Compare(a.rare, b.rare), cmp.Compare(a.messages, b.messages),
			cmp.Compare(a.kinds, b.kinds), cmp.Compare(a.draw, b.draw))
	})
	var chosen []plannedCrash
	for _, one := range all {
		if len(chosen) < w.count && !w.taken[one.unit] {
			w.taken[one.unit] = true
			chosen = append(chosen, one.plannedCrash)
		}
	}
	return chosen
}

// instance returns the path of an actor of the target's kind that has crash budget left, or "". For
// short-lived actors it returns a pattern.
func (c *campaign) instance(n *node, one target, often bool) string {
	pattern := c.world.kinds.pattern(one)
	switch {
	case one.passing:
		return temporary(pattern)
	case !isNamed(pattern):
		return pattern
	}
	var paths []string
	for _, path := range one.actors(often) {
		if n.budgets.allows(path, time.Now()) && n.alive().has(path) {
			paths = append(paths, path)
		}
	}
	if len(paths) == 0 {
		return ""
	}
	return paths[c.random.IntN(len(paths))]
}

// temporary narrows a pattern to the replicas of the topics that the load keeps creating and deleting. They
// handle messages that no other replica receives.
func temporary(pattern string) string {
	return strings.NewReplacer("/group-*", "/group-temporary-*", "/partition-*", "/partition-temporary-*").
		Replace(pattern)
}

// fire arms the faults, provokes their messages, and returns the faults that triggered, by their index in
// plannedCrashes. The crashed actors have stopped when it returns.
func (c *campaign) fire(plannedCrashes []plannedCrash, provoke func(), within time.Duration) map[int]hit {
	for len(c.world.hits) > 0 {
		<-c.world.hits
	}
	type armed struct {
		node *node
		id   uint64
	}
	places := map[armed]int{}
	for i, one := range plannedCrashes {
		id, err := one.node.Faults.Add(kit.Fault{
			Path: one.path, Message: literal.Replace(one.message), Point: one.point, Step: 1 + c.random.IntN(3),
		})
		if err != nil {
			c.t.Fatal(err)
		}
		places[armed{one.node, id}] = i
	}
	if provoke != nil {
		provoke()
	}
	hits := map[int]hit{}
	timer := time.NewTimer(within)
	defer timer.Stop()
	for waiting := true; waiting && len(hits) < len(plannedCrashes); {
		select {
		case one := <-c.world.hits:
			if place, ours := places[armed{one.node, one.Fault}]; ours {
				hits[place] = one
			} else {
				one.node.budgets.spend(one.Actor, one.at) // one beside
			}
		case <-timer.C:
			waiting = false
		}
	}
	for one := range places {
		one.node.Faults.Remove(one.id)
	}
	for len(c.world.hits) > 0 { // one that struck while the others were being removed
		if one := <-c.world.hits; one.node != nil {
			if place, ours := places[armed{one.node, one.Fault}]; ours {
				hits[place] = one
			}
		}
	}
	for i, one := range plannedCrashes {
		if struck, is := hits[i]; is {
			c.account(one, struck)
		} else {
			c.missed[one.key()]++
		}
	}
	return hits
}

// literal makes a pattern of a type's name.
var literal = strings.NewReplacer("[", `\[`)

// account waits until the crashed actor has stopped, and records the crash.
func (c *campaign) account(one plannedCrash, struck hit) {
	select {
	case <-struck.end:
	case <-time.After(stepTimeout):
		c.t.Fatalf("%s goes on after a panic %s", struck.Actor, one)
	}
	c.done++
	c.missed[one.key()] = 0
	struck.node.budgets.spend(struck.Actor, struck.at)
	c.table.add(one)
}

// repair waits until the actor trees are complete and all partitions accept records. Like a service manager,
// it restarts a node that shut down because its WAL or root actor failed.
func (c *campaign) repair(mayStop bool, what string) (fatal bool) {
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()
	for ; ; time.Sleep(retryPause) {
		for _, n := range c.world.nodes {
			tree := n.alive()
			tree.await(ctx, func() bool {
				return n.Failure() != nil || tree.missing(n.whole) == ""
			})
			if err := n.Failure(); err != nil {
				fatal = true
				n.stop()
				// A node of a cluster may open its partitions when others serve them already.
				if !n.repairDirectory(err) && !mayStop {
					c.load.ledger.violation("%s stopped node %d: %v", what, n.id, err)
				}
				n.start()
			}
		}
		missing := c.missing()
		if missing == "" {
			if missing = c.serve(0, 1, 2); missing == "" {
				for _, n := range c.world.nodes {
					n.remedy = nil // it has opened everything
				}
				return fatal
			}
		}
		if ctx.Err() != nil {
			c.t.Fatalf("%s: %s is missing after %v\n%s", what, missing, stepTimeout, c.diagnostics())
		}
	}
}

// missing returns an actor that has to be there and is not, "" if the trees are whole.
func (c *campaign) missing() string {
	for _, n := range c.world.nodes {
		if n.Running() == nil {
			return fmt.Sprintf("node %d", n.id)
		}
		if path := n.alive().missing(n.whole); path != "" {
			return fmt.Sprintf("%s of node %d", path, n.id)
		}
	}
	return ""
}

// awaitService returns when every partition has taken a record.
func (c *campaign) awaitService(what string) {
	if missing := c.serveEventually(0, 1, 2); missing != "" {
		c.t.Fatalf("%s: %s after %v\n%s", what, missing, stepTimeout, c.diagnostics())
	}
}

// serveEventually retries serve until it succeeds or stepTimeout has passed.
func (c *campaign) serveEventually(partitions ...int32) (missing string) {
	for over := after(stepTimeout); ; time.Sleep(retryPause) {
		if missing = c.serve(partitions...); missing == "" || over() {
			return missing
		}
	}
}

// serve produces a record to each partition within a second. It describes a failure, or returns "".
func (c *campaign) serve(partitions ...int32) (missing string) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	var records []*kgo.Record
	for _, p := range partitions {
		value := c.load.ledger.next(fmt.Sprintf("service-%d", p))
		records = append(records, &kgo.Record{Topic: orders, Partition: p, Value: []byte(value)})
	}
	for _, result := range c.prober.ProduceSync(ctx, records...) {
		if result.Err != nil {
			missing = fmt.Sprintf("partition %d does not serve: %v", result.Record.Partition, result.Err)
			continue
		}
		c.load.ledger.ack(string(result.Record.Value), result.Record.Partition, result.Record.Offset)
	}
	return missing
}
