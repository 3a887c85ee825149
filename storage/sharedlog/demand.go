package sharedlog

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/storage/wal"
)

// The Store counts how much of each zone of a file readers want, from the first read that needs the disk on.
//
//	within a few seconds they want   then
//	half of a zone or more           it and the next zones are read ahead in order, for all partitions at once;
//	                                 readAheadOfDense has the exception for large batches
//	repairs of several partitions    it is read in order, for all partitions at once
//	less                             a group's next small batches are read ahead, and are worth sorting
const (
	zoneBytes = 8 << 20
	// maxZones bounds the memory if nobody calls TakeColdReads.
	maxZones = 1 << 16
	// A read of fewer batches is as fast as it would be from a segment.
	minColdBatches = 4
	// Repairs of fewer partitions may stem from segment files, and need only a small part of a zone.
	minRepairedGroups = 4
)

type zoneKey struct{ file, number uint32 }

func zoneOf(b *Batch) zoneKey { return zoneKey{b.file.sequence, uint32(b.position / zoneBytes)} }

// zone has the recent demand for a part of a file.
type zone struct {
	wanted      int64
	isDense     bool
	isReadAhead bool
	coldReads   []Claim       // that have ended in it, until it is dense
	repaired    []wal.GroupID // up to minRepairedGroups
}

// demand has the zones that were used since the last two calls of TakeColdReads.
type demand struct {
	hasZones   atomic.Bool
	mu         sync.Mutex
	young, old map[zoneKey]*zone
	ahead      map[wal.GroupID]aheadRange
}

// aheadRange has the batches of a group that were last asked of the disk ahead of their read.
type aheadRange struct {
	from, to Address
	isOld    bool // TakeColdReads has been called since.
}

// aheadOf returns the end of the batches that were asked of the disk, if they include an address.
func (d *demand) aheadOf(group wal.GroupID, at Address) (to Address, found bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	r := d.ahead[group]
	return r.to, r.from <= at && at < r.to
}

func (d *demand) setAhead(group wal.GroupID, from, to Address) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.ahead == nil {
		d.ahead = map[wal.GroupID]aheadRange{}
	}
	d.ahead[group] = aheadRange{from: from, to: to}
}

// zone returns nil for an unknown zone, unless create is set and there is room.
func (d *demand) zone(key zoneKey, create bool) *zone {
	z := d.young[key]
	if z != nil {
		return z
	}
	if z = d.old[key]; z == nil && (!create || len(d.young) >= maxZones) {
		return nil
	}
	if z == nil {
		z = new(zone)
	}
	if delete(d.old, key); d.young == nil {
		d.young = map[zoneKey]*zone{}
	}
	d.young[key] = z
	d.hasZones.Store(true)
	return z
}

// note counts the batches of a read. It returns the number of their zones, and whether the last one or one
// of the two before it is dense: readers that move together have only begun with the last zones of a read. If
// slow is not nil, the read is a consumer's that sorting would speed up.
func (d *demand) note(batches []Batch, isCold bool, slow *Claim) (zones int, isDense bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var z *zone
	for i := range batches {
		b := &batches[i]
		key := zoneOf(b)
		if i == 0 || key != zoneOf(&batches[i-1]) {
			z, zones = d.zone(key, isCold), zones+1
		}
		if z == nil {
			continue
		}
		size := min(zoneBytes, int64(b.file.extent.Load())-int64(key.number)*zoneBytes)
		if z.wanted += int64(b.Size); size > 0 && z.wanted >= size/2 {
			z.isDense, z.coldReads = true, nil
		}
	}
	if z != nil && !z.isDense && slow != nil {
		z.coldReads = append(z.coldReads, *slow)
	}
	last := zoneOf(&batches[len(batches)-1])
	for back := range min(last.number, 2) + 1 {
		key := zoneKey{last.file, last.number - back}
		if near := cmp.Or(d.young[key], d.old[key]); near != nil && near.isDense {
			return zones, true
		}
	}
	return zones, false
}

// noteRepair counts a group that is repaired from a zone, and reports whether there are several.
func (d *demand) noteRepair(key zoneKey, group wal.GroupID) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	z := d.zone(key, true)
	if z != nil && len(z.repaired) < minRepairedGroups && !slices.Contains(z.repaired, group) {
		z.repaired = append(z.repaired, group)
	}
	return z != nil && len(z.repaired) == minRepairedGroups
}

// claimAhead reports whether the caller is the first to read a zone ahead.
func (d *demand) claimAhead(key zoneKey) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	z := d.zone(key, true)
	if z == nil || z.isReadAhead {
		return false
	}
	z.isReadAhead = true
	return true
}

// TakeColdReads returns, by group, the small batches that consumers have read from the disk while nobody
// wanted the rest of their files. It leaves out those near which anything was read since the last call. The
// time between two calls is thus how long readers count as reading together.
func (s *Store) TakeColdReads() map[wal.GroupID][]Claim {
	d := &s.demand
	if !d.hasZones.Load() {
		return nil
	}
	d.mu.Lock()
	unused := d.old
	d.young, d.old = nil, d.young
	d.hasZones.Store(len(d.old) > 0)
	for group, r := range d.ahead {
		if d.ahead[group] = (aheadRange{r.from, r.to, true}); r.isOld {
			delete(d.ahead, group)
		}
	}
	d.mu.Unlock()
	reads := map[wal.GroupID][]Claim{}
	for _, z := range unused {
		for _, c := range z.coldReads {
			reads[c.Group] = append(reads[c.Group], c)
		}
	}
	for _, group := range slices.Collect(maps.Keys(reads)) {
		reads[group] = Merge(reads[group])
	}
	return reads
}
