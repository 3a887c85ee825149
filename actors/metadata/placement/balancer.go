package placement

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/storage/wal"
)

// A balancer evens out one dimension, replicas or leaders, in which each node has a weight (bytes or traffic)
// and a count. With W and C as the means, every move lowers this sum over all nodes:
//
//	(weight / W)² + countWeight × (count / C)²
//
// So balancing ends and never goes in circles. The weight decides about partitions that have one, and the
// count spreads those that are still empty or idle.
const countWeight = 0.1

// dimension is what a balancer evens out.
type dimension struct {
	unit       int64 // the least W, so that tiny weights do not outweigh the counts
	worthwhile int64 // the least difference in weight that starts the balancing
	free       bool  // moves copy no data

	share   func(*node) *share
	weight  func(*partition) int64
	holders func(*partition) []*node // the nodes whose shares include the partition
	allowed func(p *partition, from, to *node) bool
	move    func(p *partition, from, to *node)
}

// tolerance is the difference between two nodes that causes no move.
type tolerance struct {
	relative float64 // times the mean
	swing    float64 // times the fluctuation that retention and compaction cause
	absolute int64   // in weight
	count    float64
}

// The gap between these two tolerances is the hysteresis that keeps a steady cluster still.
var (
	startTolerance = tolerance{relative: 0.2, swing: 1.5, count: 1}
	stopTolerance  = tolerance{relative: 0.02, swing: 0.5}
)

// searchBudget bounds how many partitions one pass over all pairs of nodes examines in vain.
const searchBudget = 4_000_000

type balancer struct {
	dimension
	model      *model
	nodes      []*node // the usable ones
	meanWeight float64
	meanCount  float64
	candidates map[*node][]*partition // by weight; filled when first needed
	sorted     map[*node]bool
}

func (m *model) newBalancer(d dimension) *balancer {
	b := &balancer{dimension: d, model: m}
	for _, n := range m.nodes {
		if n.usable() {
			b.nodes = append(b.nodes, n)
			b.meanWeight += float64(d.share(n).weight)
			b.meanCount += float64(d.share(n).count)
		}
	}
	b.meanWeight /= float64(max(len(b.nodes), 1))
	b.meanCount = max(b.meanCount/float64(max(len(b.nodes), 1)), 1)
	return b
}

// due reports whether the nodes are so uneven that balancing has to start.
func (b *balancer) due() bool {
	t := startTolerance
	t.absolute = b.worthwhile
	for _, from := range b.nodes {
		for _, to := range b.nodes {
			if b.choose(from, to, t) >= 0 {
				return true
			}
		}
	}
	return false
}

// run plans moves until the nodes are even or the plan is full.
func (b *balancer) run() {
	for b.pass() || b.free && b.relay() {
	}
}

// pass moves from the most to the least loaded nodes, and reports whether it has moved anything. It does not
// return to a pair of nodes that has had no move.
func (b *balancer) pass() (moved bool) {
	exhausted := make(map[*node]bool)
	failed := make(map[[2]*node]bool)
	for len(exhausted) < len(b.nodes) && !b.model.full() {
		slices.SortStableFunc(b.nodes, func(x, y *node) int { return cmp.Compare(b.score(y), b.score(x)) })
		from := b.nodes[slices.IndexFunc(b.nodes, func(n *node) bool { return !exhausted[n] })]
		exhausted[from] = true
		for _, to := range slices.Backward(b.nodes) {
			if failed[[2]*node{from, to}] {
				continue
			}
			if at := b.choose(from, to, stopTolerance); at >= 0 {
				b.take(from, at, to)
				delete(exhausted, from)
				moved = true
				break
			}
			failed[[2]*node{from, to}] = true
		}
	}
	return moved
}

func (b *balancer) scale() float64 { return max(b.meanWeight, float64(b.unit)) }

func (b *balancer) score(n *node) float64 {
	s := b.share(n)
	return float64(s.weight)/b.scale() + countWeight*float64(s.count)/b.meanCount
}

// take moves the candidate with an index from one node to another.
func (b *balancer) take(from *node, at int, to *node) {
	p := b.candidates[from][at]
	b.candidates[from] = slices.Delete(b.candidates[from], at, at+1)
	b.move(p, from, to)
	if b.free {
		list := b.candidatesOf(to)
		b.candidates[to] = slices.Insert(list, b.search(list, float64(b.weight(p))), p)
	}
}

// choose returns the index of the candidate that should move between two nodes, or -1. It prefers the weight
// with which the differences in weight and in count would vanish together, which takes the fewest moves.
func (b *balancer) choose(from, to *node, t tolerance) int {
	liveness.Advance()
	x, y := b.share(from), b.share(to)
	if y.count == 0 {
		t.swing = 0 // no fluctuation explains an empty node
	}
	gap, countGap := float64(x.weight-y.weight), float64(x.count-y.count)
	excess := gap - t.relative*b.meanWeight - t.swing*math.Sqrt(max(x.swing+y.swing, 0))
	tooMany := countGap-1 > max(t.relative*b.meanCount, t.count)
	if !tooMany && excess <= float64(t.absolute) {
		return -1
	}
	list, ideal := b.candidatesOf(from), gap/max(countGap, 2)
	countGain := countWeight * (countGap - 1) * (b.scale() / b.meanCount) * (b.scale() / b.meanCount)
	above := b.search(list, ideal)
	below := above - 1
	for range min(len(list), max(searchBudget/len(b.nodes)/len(b.nodes), 64)) {
		at := above
		if above == len(list) || below >= 0 && float64(b.weight(list[below])+b.weight(list[above])) > 2*ideal {
			at, below = below, below-1
		} else {
			above++
		}
		weight := float64(b.weight(list[at]))
		needed := tooMany || weight > 0 && excess-weight > float64(t.absolute)
		if needed && weight*(excess-weight)+countGain > 0 && b.allowed(list[at], from, to) {
			return at
		}
	}
	return -1
}

// search returns the index of the first candidate that has at least a weight.
func (b *balancer) search(list []*partition, weight float64) int {
	return sort.Search(len(list), func(at int) bool { return float64(b.weight(list[at])) >= weight })
}

// candidatesOf returns the partitions that may leave a node, by weight. Those of the same weight are in a
// pseudo-random order, so that a new node gets a part of every topic.
func (b *balancer) candidatesOf(n *node) []*partition {
	if b.candidates == nil {
		b.candidates, b.sorted = make(map[*node][]*partition), make(map[*node]bool)
		for p := range b.model.each {
			if p.movable() {
				for _, holder := range b.holders(p) {
					b.candidates[holder] = append(b.candidates[holder], p)
				}
			}
		}
	}
	if list := b.candidates[n]; !b.sorted[n] {
		b.sorted[n] = true
		type keyed struct {
			weight  int64
			shuffle uint64
			p       *partition
		}
		keys := make([]keyed, len(list))
		for at, p := range list {
			keys[at] = keyed{b.weight(p), shuffle(p.Group, n.id), p}
		}
		slices.SortFunc(keys, func(x, y keyed) int {
			if x.weight != y.weight {
				return cmp.Compare(x.weight, y.weight)
			}
			return cmp.Compare(x.shuffle, y.shuffle)
		})
		for at := range keys {
			list[at] = keys[at].p
		}
	}
	return b.candidates[n]
}

// shuffle gives the partitions of a node a pseudo-random order.
func shuffle(group wal.GroupID, node int32) uint64 {
	const golden = 0x9e3779b97f4a7c15
	return (uint64(group) + uint64(node)<<20) * golden
}
