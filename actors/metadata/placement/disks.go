package placement

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

const (
	// diskMargin is how many percentage points a destination has to stay below Settings.DiskPercent, so that a
	// replica does not have to move again soon.
	diskMargin = 5
	// negligible is the part of a disk below which moving a replica does not relieve it.
	negligible = 1e-5
)

// used returns the bytes that the disk of a node will hold when the moves are complete.
func (n *node) used() int64 { return n.Disk.Total - n.Disk.Free - n.Disk.Replicas + n.replicas.weight }

// percent returns how full the disk will be with more bytes, or 0 if the disk is unknown.
func (n *node) percent(more int64) float64 {
	if n.Disk.Total == 0 {
		return 0
	}
	return 100 * float64(n.used()+more) / float64(n.Disk.Total)
}

// fits reports whether a node would still take records with a replica of the partition. The space of the
// replicas that move away is not free yet.
func (n *node) fits(p *partition) bool {
	return n.Disk.Total == 0 || p.Bytes+n.Disk.Reserve <= min(n.Disk.Free, n.Disk.Total-n.used())
}

// hasRoom reports whether a node would stay well below the limit with a replica of the partition.
func (m *model) hasRoom(n *node, p *partition) bool {
	return n.Disk.Total == 0 || n.percent(p.Bytes) <= float64(m.DiskPercent-diskMargin)
}

// relieveDisks moves replicas from the disks above the limit to nodes with room.
func (m *model) relieveDisks() {
	candidates := make(map[*node][]*partition)
	var tooFull []*node
	for _, n := range m.nodes {
		if n.usable() && n.percent(0) > float64(m.DiskPercent) {
			tooFull, candidates[n] = append(tooFull, n), nil
		}
	}
	if len(tooFull) == 0 {
		return
	}
	for p := range m.each {
		for _, n := range p.replicas {
			if list, is := candidates[n]; is && float64(p.Bytes) > negligible*float64(n.Disk.Total) && p.movable() {
				candidates[n] = append(list, p)
			}
		}
	}
	slices.SortStableFunc(tooFull, func(a, b *node) int { return cmp.Compare(b.percent(0), a.percent(0)) })
	for _, n := range tooFull {
		m.relieve(n, candidates[n])
		if !m.full() && n.percent(0) > float64(m.DiskPercent) {
			m.addObstacle(n.id, "the disk of node %d stays %.0f %% full, because no further replica can move to a "+
				"node with room; add a node or disk space, or shorten the retention", n.id, n.percent(0))
			m.obstacles[len(m.obstacles)-1].Disk = true
		}
	}
}

// relieve moves the largest replicas that other nodes have room for, until a disk is below the limit.
func (m *model) relieve(from *node, candidates []*partition) {
	var roomy []*node
	for _, n := range m.nodes {
		if n.usable() && !n.impaired() && n.Disk.Total > 0 && m.hasRoom(n, &partition{}) {
			roomy = append(roomy, n)
		}
	}
	slices.SortStableFunc(candidates, func(a, b *partition) int { return cmp.Compare(b.Bytes, a.Bytes) })
	for _, p := range candidates {
		if m.full() || from.percent(0) <= float64(m.DiskPercent) {
			return
		}
		var to *node
		for _, n := range roomy {
			if (to == nil || n.percent(0) < to.percent(0)) && m.hasRoom(n, p) && n.fits(p) &&
				p.keepsSpread(from, n, sameRack) {
				to = n
			}
		}
		if to != nil && p.move == 0 {
			m.replace(p, from, to, image.ForDisk)
		}
	}
}
