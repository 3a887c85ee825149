package placement

import "slices"

// maxRelayed bounds the partitions of a cluster in which relay searches. With more of them, each is so small
// a part of a node's load that single moves even out the nodes.
const maxRelayed = 2000

// relay makes two leader moves that only help together, and reports whether it has found such a pair. A node
// gives a partition to a second one, which gives another partition to a third node or to the first. That
// reaches a node with which the first one shares no partition, and trades a busy partition for a calmer one.
func (b *balancer) relay() bool {
	if len(b.model.partitions) > maxRelayed || b.model.full() {
		return false
	}
	for _, from := range b.nodes {
		if b.score(from)-b.score(b.nodes[len(b.nodes)-1]) < countWeight*stopTolerance.relative {
			break // pass has sorted the nodes by their scores
		}
		for at, first := range b.candidatesOf(from) {
			for _, via := range first.replicas[1:] {
				if via.excluded || via.Fitness != Fit || first.prefers(from) {
					continue
				}
				if next, to := b.secondMove(from, via, first); to != nil {
					b.take(from, at, via)
					b.take(via, slices.Index(b.candidates[via], next), to)
					return true
				}
			}
		}
	}
	return false
}

// secondMove returns the best partition for via to give away when it gets first from a node, and who takes
// it.
func (b *balancer) secondMove(from, via *node, first *partition) (second *partition, to *node) {
	// growth is the change of a node's term in the sum that the balancer lowers.
	growth := func(n *node, weight int64, count int) float64 {
		s := b.share(n)
		return float64(weight)*float64(2*s.weight+weight)/b.scale()/b.scale() +
			countWeight*float64(count*(2*s.count+count))/b.meanCount/b.meanCount
	}
	least := -stopTolerance.relative * stopTolerance.relative
	for _, p := range b.candidatesOf(via) {
		if p.prefers(via) {
			continue
		}
		given, passed := b.weight(first), b.weight(p)
		for _, n := range p.replicas[1:] {
			change := growth(from, -given, -1) + growth(n, passed, 1)
			if n == from {
				change = growth(from, passed-given, 0)
			}
			if change += growth(via, given-passed, 0); change < least && !n.excluded && n.Fitness == Fit {
				least, second, to = change, p, n
			}
		}
	}
	return second, to
}
