package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
)

const (
	// decayEvery is the time of health after a probation that halves the next one.
	decayEvery = 10 * time.Minute
	// forgetLapsesAfter is how long a node has to be healthy until its next probation is the shortest again.
	forgetLapsesAfter = time.Hour
)

var probationTime = backoff.Policy{Min: 30 * time.Second, Max: 30 * time.Minute}

// probation keeps leaderships from returning to a node that may relapse. Every node keeps one for each node,
// so that the restart of the unhealthy node does not end it.
type probation struct {
	lapses  int
	lapsing bool
	since   time.Duration // the end of the last lapse
	length  time.Duration // of the probation after that lapse
}

// observe returns the length of the current probation, or 0.
func (p *probation) observe(now time.Duration, lapsing bool) time.Duration {
	if now-p.since > forgetLapsesAfter {
		p.lapses, p.length = 0, 0
	}
	if lapsing && !p.lapsing {
		halvings := max(now-p.since-p.length, 0) / decayEvery
		p.lapses, p.length = p.lapses+1, probationTime.Next(p.length>>halvings)
	}
	if p.lapsing = lapsing; lapsing {
		p.since = now
	}
	if now-p.since >= p.length {
		return 0
	}
	return p.length
}

// shareProbations reports the probations that this node keeps, and adds those of its peers to the view. A
// node does not know by itself that it was frozen, or what happened before its restart.
func (m *model) shareProbations(view *View) {
	m.own.Probations, m.own.ProbationTimes = nil, nil
	for _, node := range view.Nodes[1:] {
		if node.Probation > 0 {
			if m.own.Probations == nil {
				m.own.Probations, m.own.ProbationTimes = map[int32]int{}, map[int32]time.Duration{}
			}
			m.own.Probations[node.ID], m.own.ProbationTimes[node.ID] = node.Lapses, node.Probation
		}
	}
	for _, p := range m.peers {
		if p.report == nil {
			continue
		}
		for id, lapses := range p.report.Probations {
			if node := view.Node(id); node != &unknownNode && lapses > 0 {
				node.Grade, node.Lapses = max(node.Grade, OnProbation), max(node.Lapses, lapses)
				node.Probation = max(node.Probation, cmp.Or(p.report.ProbationTimes[id], probationTime.Pause(lapses-1)))
			}
		}
	}
}

// limitProbations lets probations keep leaderships from fewer than half of the nodes that could lead, since
// the others would be overloaded. The nodes with the fewest lapses become Healthy, and keep their
// Node.Probation. All nodes know the same lapses, and so choose the same nodes.
func limitProbations(view *View) {
	var onProbation []*Node
	candidates := 0
	for i := range view.Nodes {
		if node := &view.Nodes[i]; node.Reach == Linked && node.Grade <= OnProbation {
			if candidates++; node.Grade == OnProbation {
				onProbation = append(onProbation, node)
			}
		}
	}
	excess := len(onProbation) - (candidates-1)/2
	if excess <= 0 || candidates == 1 {
		return
	}
	slices.SortFunc(onProbation, func(a, b *Node) int { return cmp.Or(a.Lapses-b.Lapses, int(a.ID-b.ID)) })
	for _, node := range onProbation[:excess] {
		node.Grade = Healthy
	}
}
