package downgrade

import (
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
)

// Limit says how far a cluster or a node can go back, once storage sort has run.
type Limit struct {
	Oldest Release `json:"oldest_release"`
	// Reasons rule out the release before Oldest. Those that concern only older releases are left out.
	Reasons []string `json:"reasons,omitempty"`
	// Unreported are the nodes that may have data which needs Oldest. If it is set, nothing else does.
	Unreported []int32 `json:"unreported_nodes,omitempty"`
	// Known is Oldest without assumptions about those nodes. Only OfCluster sets it.
	Known Release `json:"-"`
}

// Node describes what one node stores.
type Node struct {
	ID        int32
	Directory int // the version of its data directory
	History   *History

	// These are read from the checkpoints of a stopped node. While it runs, the metadata stands for them.
	Checkpoint int  // the highest partition.CheckpointVersion
	Evicting   bool // see partitionlog.StateInfo
}

// OfNode returns the limit that the files of one node set.
func OfNode(n Node) Limit {
	l := Limit{Oldest: releases[0].release}
	for at, rule := range metadataRules {
		if n.History.has(at) {
			l.require(rule.needs, rule.reason)
		}
	}
	for _, rule := range nodeRules {
		if rule.applies(n) {
			l.require(rule.needs, fmt.Sprintf("node %d %s", n.ID, rule.reason))
		}
	}
	return l
}

// Of returns the limit that the metadata and some nodes set. The map has results of OfNode, by node id.
func Of(i *image.Image, nodes map[int32]Limit) Limit {
	l, byFormat := Limit{Oldest: releases[0].release}, firstReader(i.Format())
	if l.Oldest.Before(byFormat) {
		l.require(byFormat, fmt.Sprintf("the metadata has format %d (%s)", i.Format(), formatCauses[i.Format()]))
	}
	for _, rule := range metadataRules {
		if byFormat.Before(rule.needs) && rule.inImage(i) {
			l.require(rule.needs, rule.reason)
		}
	}
	for _, node := range nodes {
		for _, reason := range node.Reasons {
			l.require(node.Oldest, reason)
		}
	}
	slices.Sort(l.Reasons)
	return l
}

// OfCluster is like Of, but assumes the worst of each registered node that the map lacks.
func OfCluster(i *image.Image, nodes map[int32]Limit) Limit {
	l := Of(i, nodes)
	known := l.Oldest
	for _, broker := range i.Brokers() {
		_, reported := nodes[broker.ID]
		if worst := worstOf(broker); !reported && known.Before(worst) && !worst.Before(l.Oldest) {
			l.require(worst, fmt.Sprintf("node %d has not reported what it stores", broker.ID))
			l.Unreported = append(l.Unreported, broker.ID)
		}
	}
	l.Known = known
	return l
}

// worstOf returns the newest release that the files of a node may need, apart from the format of the
// metadata, which is the same on all nodes.
func worstOf(broker *image.Broker) Release {
	format, newest := broker.Features[features.Format].Max, releases[len(releases)-1]
	if format > newest.format {
		return newest.release // The rules of that node are unknown here.
	}
	worst := releases[0].release
	consider := func(needs Release) {
		if worst.Before(needs) && !newestWith(format).Before(needs) {
			worst = needs
		}
	}
	for _, rule := range metadataRules {
		consider(rule.needs)
	}
	for _, rule := range nodeRules {
		consider(rule.needs)
	}
	return worst
}

func (l *Limit) require(release Release, reason string) {
	if l.Oldest.Before(release) {
		*l = Limit{Oldest: release}
	}
	if l.Oldest == release && !slices.Contains(l.Reasons, reason) {
		l.Reasons = append(l.Reasons, reason)
	}
}

// String returns the release and the reasons, to follow the words "can go back to".
func (l Limit) String() string {
	switch reasons := strings.Join(l.Reasons, "; "); {
	case len(l.Unreported) > 0:
		return fmt.Sprintf("%s, and it is unknown whether further: %s", l.Oldest, reasons)
	case reasons != "":
		return fmt.Sprintf("%s and no further: %s", l.Oldest, reasons)
	}
	return string(l.Oldest)
}
