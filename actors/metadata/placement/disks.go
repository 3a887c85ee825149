package placement

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage/wal"
)

// This file keeps track of the disk of each replica, in the plan for the cluster.

// Place says on which of Node.Disks a replica is, or is expected.
type Place struct {
	Node     int32
	Disk, To uint16 // indexes; To is that of Disk unless the replica moves
	Moving   bool   // the node copies it to another shard
	Mobility Mobility
}

// Arrival tells a node with several shards about a replica that it has yet to copy.
type Arrival struct {
	Bytes int64  `json:"bytes"`
	Disk  string `json:"disk,omitempty"` // on which the plan has reserved them; "" if it has not
}

// Arrivals are those of one node.
type Arrivals map[wal.GroupID]Arrival

// nodeDisks is the space of a node.
type nodeDisks struct {
	byDisk   []*volume // for each of Node.Disks
	volumes  []*volume // each once
	open     []*volume // those that take replicas
	emptiest *volume   // of open; nil if it has to be found again
}

func newNodeDisks(n Node, limit int) (d nodeDisks) {
	if d.byDisk = newVolumes(n.Disks, limit); len(n.Disks) == 0 {
		d.byDisk = newVolumes([]Disk{n.Disk}, limit)
	}
	for _, v := range d.byDisk {
		if !slices.Contains(d.volumes, v) {
			d.volumes = append(d.volumes, v)
		}
	}
	d.open = slices.DeleteFunc(slices.Clone(d.volumes), func(v *volume) bool { return v.Closed })
	if len(d.open) == 0 { // A node takes its replicas even if all of its disks are cordoned.
		d.open = d.volumes
	}
	return d
}

// placeOn returns the place of the partition's replica on a node, or nil if that is not known.
func (p *partition) placeOn(n *node) *Place {
	for at := range p.Places {
		if p.Places[at].Node == n.id {
			return &p.Places[at]
		}
	}
	return nil
}

// volumeOn returns the volume on which a replica is when the moves are complete. It returns nil if a node
// with several shards has not reported the replica, because it is empty or its disk has failed.
func (p *partition) volumeOn(n *node) *volume {
	if len(n.Disks) == 0 {
		return n.volumes[0]
	}
	if place := p.placeOn(n); place != nil {
		return n.byDisk[place.To]
	}
	return nil
}

// countOnDisk adds a stored replica to its volume, and reports whether that is known.
func (p *partition) countOnDisk(n *node, stays bool) bool {
	v := p.volumeOn(n)
	switch {
	case v == nil:
		return false
	case stays:
		v.staying += p.Bytes
	default:
		v.leaving += p.Bytes
	}
	if len(n.Disks) > 0 {
		if place := p.placeOn(n); place.Moving {
			n.byDisk[place.Disk].leaving += p.Bytes
		}
	}
	return true
}

// volumeFor returns the volume on which a node would put a new replica. The replica may not fit there.
func (n *node) volumeFor(bytes int64) *volume {
	if n.emptiest == nil {
		n.emptiest = slices.MinFunc(n.open, func(a, b *volume) int {
			return cmp.Compare(a.percentOf(a.peak()), b.percentOf(b.peak()))
		})
	}
	if len(n.open) == 1 || n.emptiest.hasRoom(bytes) {
		return n.emptiest
	}
	return slices.MinFunc(n.open, func(a, b *volume) int {
		return cmp.Or(a.tightness(bytes)-b.tightness(bytes),
			cmp.Compare(a.percentOf(a.peak()+bytes), b.percentOf(b.peak()+bytes)))
	})
}

func (n *node) fits(p *partition) bool { return n.volumeFor(p.Bytes).fits(p.Bytes) }

func (n *node) hasRoom(p *partition) bool { return n.volumeFor(p.Bytes).hasRoom(p.Bytes) }

// reserve counts a new replica on the volume that suits it.
func (p *partition) reserve(n *node) {
	v := n.volumeFor(p.Bytes)
	if v.staying, n.emptiest = v.staying+p.Bytes, nil; len(n.Disks) == 0 {
		return
	}
	at := uint16(slices.Index(n.byDisk, v))
	p.forgetPlace(n)
	p.Places = append(p.Places, Place{Node: n.id, Disk: at, To: at})
}

// forgetPlace copies the places, which belong to the caller of Reconcile.
func (p *partition) forgetPlace(n *node) {
	p.Places = slices.DeleteFunc(slices.Clone(p.Places), func(place Place) bool { return place.Node == n.id })
}

// followOnDisks moves the bytes of a partition to the nodes in next.
func (p *partition) followOnDisks(next []*node) {
	shift := func(n *node, bytes int64) {
		if v := p.volumeOn(n); v != nil {
			v.staying, n.emptiest = v.staying+bytes, nil
			if _, stored := p.ReplicaOn(n.id); stored {
				v.leaving -= bytes
			}
		}
	}
	for _, n := range p.replicas {
		if !slices.Contains(next, n) {
			shift(n, -p.Bytes)
		}
	}
	for _, n := range next {
		switch _, stored := p.ReplicaOn(n.id); {
		case slices.Contains(p.replicas, n):
		case stored:
			shift(n, p.Bytes)
		default:
			p.reserve(n)
		}
	}
}

// pinnedOn reports whether an operator has put the replica on a node on its disk.
func (p *partition) pinnedOn(n *node) bool {
	place := p.placeOn(n)
	return place != nil && place.Mobility == Pinned
}

// catchesUpOn reports whether the replica on a node is being copied.
func (p *partition) catchesUpOn(n *node) bool {
	return slices.Contains(image.BrokersOf(p.Adding), n.id) || slices.Contains(p.Learners, n.id)
}

// expect notes that a node has yet to copy a replica. That matters only to a node with several shards.
func (m *model) expect(p *partition, n *node, reserved bool) {
	if len(n.Disks) == 0 || !slices.ContainsFunc(n.volumes, func(v *volume) bool { return v.notices(p.Bytes) }) {
		return
	}
	arrival := Arrival{Bytes: p.Bytes}
	if v := p.volumeOn(n); v != nil && reserved {
		arrival.Disk = v.Path
	}
	if m.arrivals[n.id] == nil {
		m.arrivals[n.id] = Arrivals{}
	}
	m.arrivals[n.id][p.Group] = arrival
}

// listArrivals returns the replicas that are being copied, are offline, or belong to a move that starts.
func (m *model) listArrivals() map[int32]Arrivals {
	if !slices.ContainsFunc(m.nodes, func(n *node) bool { return len(n.Disks) > 0 }) {
		return nil
	}
	m.arrivals = make(map[int32]Arrivals)
	for index := range m.partitions {
		p := &m.partitions[index]
		if p.move+len(p.Adding)+len(p.Learners)+len(p.offline) == 0 {
			continue
		}
		starts := p.move > 0 && m.moves[p.move-1].Start
		for _, n := range p.replicas {
			_, stored := p.ReplicaOn(n.id)
			if !stored && starts || p.catchesUpOn(n) || slices.Contains(p.offline, n) {
				m.expect(p, n, starts || !slices.Contains(p.offline, n))
			}
		}
	}
	return m.arrivals
}
