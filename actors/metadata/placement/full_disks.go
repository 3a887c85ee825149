package placement

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// fullDisk is a volume above the limit.
type fullDisk struct {
	*volume
	node       *node
	candidates []*partition // whose replicas could relieve it, the largest first
	pinned     int          // the replicas that stay because an operator has put them there
}

// relieveDisks moves replicas from the disks above the limit to other nodes, as far as the other disks of
// their own nodes have no room.
func (m *model) relieveDisks() {
	for _, disk := range m.fullDisks() {
		cause := "automatic moves are off; chronik-server cluster rebalance moves replicas to disks with room"
		if m.improves() {
			disk.leaveToNode()
			m.relieve(disk)
			cause = "no further replica can move to a node with room; add a node or disk space, or shorten the " +
				"retention"
		}
		if m.full() || !disk.tooFull() {
			continue
		}
		name := "the disk"
		if len(disk.node.Disks) > 0 {
			name += " " + disk.Path
		}
		if disk.percentOf(disk.overhead()-disk.Freeing) > float64(m.DiskPercent) {
			cause = "other files than replicas take that space; remove them, or add disk space"
		} else if disk.pinned > 0 && m.improves() {
			cause += fmt.Sprintf("; chronik-server cluster rebalance releases what was placed there by hand (%d)",
				disk.pinned)
		}
		m.addObstacle(disk.node.id, "%s of node %d stays %.0f %% full, because %s",
			name, disk.node.id, disk.percent(0), cause)
		m.obstacles[len(m.obstacles)-1].Disk = true
	}
}

// fullDisks returns the disks above the limit, the fullest first.
func (m *model) fullDisks() (disks []*fullDisk) {
	byVolume := make(map[*volume]*fullDisk)
	for _, n := range m.nodes {
		for _, v := range n.volumes {
			if v.Freeing > 0 && v.Percent() > m.DiskPercent { // It has yet to show whether enough has moved.
				n.Rearranging = true
			}
			if n.usable() && v.tooFull() {
				byVolume[v] = &fullDisk{volume: v, node: n}
				disks = append(disks, byVolume[v])
			}
		}
	}
	if len(disks) == 0 || !m.improves() {
		return disks
	}
	for p := range m.each {
		for _, n := range p.replicas {
			switch disk := byVolume[p.volumeOn(n)]; {
			case disk == nil || !disk.notices(p.Bytes):
			case p.pinnedOn(n):
				disk.pinned++
			default:
				disk.candidates = append(disk.candidates, p)
			}
		}
	}
	for _, disk := range disks {
		slices.SortStableFunc(disk.candidates, func(a, b *partition) int { return cmp.Compare(b.Bytes, a.Bytes) })
	}
	slices.SortStableFunc(disks, func(a, b *fullDisk) int { return cmp.Compare(b.percent(0), a.percent(0)) })
	return disks
}

// leaveToNode counts the moves that the node makes by itself, as ShardPlanner.relieve does.
func (d *fullDisk) leaveToNode() {
	n := d.node
	if len(n.volumes) == 1 {
		return
	}
	d.candidates = slices.DeleteFunc(d.candidates, func(p *partition) bool {
		to := n.volumeFor(p.Bytes)
		if !d.tooFull() || to.Closed || !to.hasRoom(p.Bytes) || p.placeOn(n).Mobility > MovesForSpace {
			return false
		}
		d.staying, d.leaving = d.staying-p.Bytes, d.leaving+p.Bytes
		p.reserve(n)
		return true
	})
}

// relieve moves the largest replicas that other nodes have room for, until a disk is below the limit.
func (m *model) relieve(disk *fullDisk) {
	var roomy []*node
	for _, n := range m.nodes {
		if v := n.volumeFor(0); disk.tooFull() && n.usable() && !n.impaired() && v.Total > 0 && v.hasRoom(0) {
			roomy = append(roomy, n)
		}
	}
	for _, p := range disk.candidates {
		if m.full() || !disk.tooFull() {
			return
		}
		if p.move != 0 || !p.movable() {
			continue
		}
		var to *node
		var least float64
		for _, n := range roomy {
			v := n.volumeFor(p.Bytes)
			if (to == nil || v.percent(0) < least) && v.hasRoom(p.Bytes) && p.keepsSpread(disk.node, n, sameRack) {
				to, least = n, v.percent(0)
			}
		}
		if to != nil {
			m.replace(p, disk.node, to, image.ForDisk)
		}
	}
}
