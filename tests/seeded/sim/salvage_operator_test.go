package sim

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/cmd/commands/offline"
	"github.com/chronik-go/chronik/cmd/commands/offline/salvage"
)

// advice is a partition that the log of a node tells the operator to give up there.
type advice struct {
	node *node
	name string
	at   time.Time
}

const (
	// operatorPatience is how long the operator lets the whole cluster run before anything is given up.
	operatorPatience = 15 * time.Second
	// maxRemedies bounds how often the operator waits, and follows advice, in one round.
	maxRemedies = 16
)

var giveUpAdvice = regexp.MustCompile(`storage salvage --give-up (\S+)$`)

// noteAdvice reads a line of a node's log. Later lines of the node take the advice for a partition back.
func (r *salvageRun) noteAdvice(n *node, line []byte) {
	var entry struct {
		Message, Group, Name, Topic string
		Partition                   int32
	}
	_ = json.Unmarshal(line, &entry) // Some lines have a number as their group.
	name, isAdvised := entry.Group, giveUpAdvice.MatchString(entry.Message)
	switch {
	case strings.HasPrefix(entry.Message, "this node has lost recent entries"):
		r.waiting[n] = r.waiting[n] || name == metadataName
	case strings.HasPrefix(entry.Message, "this node has lost all of meta"):
		r.needsRestore = len(r.damaged) == len(r.world.cluster)
	case entry.Message == "cannot fetch damaged records again", entry.Message == "damaged records were fetched again":
		name, isAdvised = fmt.Sprintf("%s-%d", entry.Topic, entry.Partition), strings.HasPrefix(entry.Message, "cannot")
	case entry.Message == "replicas have different records":
		r.world.violate("node %d: %s", n.id, line)
		return
	case strings.HasPrefix(entry.Message, "replacing a damaged replica"):
		name = entry.Name
	default:
		return
	}
	r.advice = slices.DeleteFunc(r.advice, func(a advice) bool { return a.node == n && a.name == name })
	if isAdvised {
		r.advice = append(r.advice, advice{n, name, r.world.scheduler.now})
	}
}

// salvage runs storage salvage on a stopped node.
func (r *salvageRun) salvage(n *node, giveUp ...string) {
	settings := n.settings()
	options := offline.SalvageOptions(context.Background(), n.disk.mem, &settings)
	options.GiveUp = giveUp
	report, err := salvage.Salvage(context.Background(), options)
	r.world.log("node %d is salvaged, giving up %v: %+v", n.id, giveUp, report.Findings)
	r.world.expect(err == nil, "the salvage of node %d fails: %v", n.id, err)
	r.advice = slices.DeleteFunc(r.advice, func(a advice) bool { return a.node == n })
}

// repair waits until all partitions take records and have equal replicas. Meanwhile it follows the advice of
// the nodes, one piece at a time.
func (r *salvageRun) repair(load writers) {
	w, waits := r.world, ""
	for remedy := range maxRemedies {
		from := w.scheduler.now
		for w.broken == nil && w.scheduler.now.Sub(from) < operatorPatience {
			if w.pass(time.Second); r.hasLostTopic() {
				w.exposure[lostTopics]++
				return
			}
			if w.broken == nil {
				if waits = r.waitsFor(load, from); waits == "" {
					r.repaired()
					return
				}
			}
		}
		r.advice = slices.DeleteFunc(r.advice, r.isOutdated)
		if len(r.advice) > 0 && w.broken == nil {
			r.giveUp(r.advice[0])
		} else if remedy == maxRemedies/2 && w.broken == nil {
			r.maybeRecover()
		}
	}
	w.violate("the cluster is not repaired: %s", waits)
}

// maybeRecover runs chronik-server recover if no node serves, on one that does not wait for the others.
func (r *salvageRun) maybeRecover() {
	w := r.world
	at := slices.IndexFunc(w.cluster, func(n *node) bool { return !r.waiting[n] })
	if at < 0 || slices.ContainsFunc(w.cluster, func(n *node) bool { return n.process != nil && n.process.serving }) {
		return
	}
	n := w.cluster[at]
	w.exposure[recoveries]++
	n.crash("the operator makes it the only voter")
	err := n.recover()
	w.expect(err == nil, "node %d cannot be recovered: %v", n.id, err)
	n.restart(0)
}

// isOutdated reports whether the replica has left its node.
func (r *salvageRun) isOutdated(a advice) bool {
	for place, p := range partitionsOf(r.world.image) {
		if _, isThere := p.ReplicaOn(a.node.id); place.String() == a.name {
			return !isThere
		}
	}
	return false
}

func (r *salvageRun) giveUp(a advice) {
	w := r.world
	w.exposure[givenUp]++
	a.node.crash("the operator gives up " + a.name)
	r.salvage(a.node, a.name)
	a.node.restart(0)
}
