package sharedlog

import (
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	// Dense zones are read ahead as many zones further as a read has touched, within these bounds. The upper one
	// is lower on a node with little memory.
	minZonesAhead, maxZonesAhead = 2, 16
	// Scattered batches are asked of the disk for so many further reads, which keeps its queue full.
	readsAhead = 2
)

// prefetch asks the disk for the batches of a read, and for what readers will want next. list has their
// pieces. It reports whether the read may have to wait for the disk.
func (p *Pieces) prefetch(group wal.GroupID, batches []Batch, list []piece) (needsDisk bool) {
	if p.IsRepair {
		p.store.readForRepairs(group, batches)
	}
	if len(list) == 0 || len(list) == 1 && list[0].size < SendBytes {
		return false
	}
	d, isCold := &p.store.demand, isCold(list)
	if !isCold && !d.hasZones.Load() {
		return false
	}
	if isCold {
		prefetchSmall(list)
	}
	first, last := &batches[0], &batches[len(batches)-1]
	asked, wasAsked := d.aheadOf(group, first.At)
	isSlow := (isCold || wasAsked) && len(batches) >= minColdBatches && isScattered(batches)
	var slow *Claim
	if isSlow && p.IsConsumer {
		slow = &Claim{group, first.Base, last.Next}
	}
	end := last.At + Address(last.Size)
	if zones, isDense := d.note(batches, isCold || wasAsked, slow); isDense {
		p.store.readAheadOfDense(last, (end-first.At)/Address(len(batches)), zones, isCold)
	} else if isSlow {
		if !wasAsked {
			asked = end
		}
		d.setAhead(group, last.At, p.store.prefetchBatches(group, max(asked, end), end+readsAhead*(end-first.At)))
	}
	return isCold || wasAsked
}

// readAheadOfDense follows a read of so many dense zones. Large batches are left to the kernel's read-ahead,
// whose large pages need a fifth less CPU time, unless its few requests wait behind writes. Then only their
// own zone is read, since a longer queue of reads would take the disk from the producers. The writes of other
// shards on the same disk are not seen.
func (s *Store) readAheadOfDense(last *Batch, meanBytes int64, zones int, isCold bool) {
	if meanBytes <= spanBytes {
		s.readAhead(last, min(max(zones, minZonesAhead), s.buffers.zonesAhead()))
	} else if isCold && s.streams.added.Swap(0) > spanBytes {
		s.readAhead(last, 0)
	}
}

// prefetchBatches asks the disk for the batches of a group between two addresses, and returns up to where it
// has. It stops at batches that are cached, so that their readers do not count as reading from the disk.
func (s *Store) prefetchBatches(group wal.GroupID, from, to Address) Address {
	next := s.NewPieces()
	defer next.Close()
	next.Verified = true
	if _ = next.Add(group, from, to); next.Len() == 0 || !isCold(next.list) { // Their read reports the error.
		return from
	}
	prefetchSmall(next.list)
	return from + next.Len()
}

func (b *sendBuffers) zonesAhead() int {
	return int(min(max(2*b.limit/zoneBytes, minZonesAhead), maxZonesAhead))
}

// readAhead asks the disk for one zone: the first that is not read ahead yet among that of a batch and so
// many after it. The readers of a dense zone come often enough to keep ahead.
func (s *Store) readAhead(from *Batch, zones int) {
	f, key := from.file, zoneOf(from)
	for ; f != nil && zones >= 0; zones-- {
		start, extent := int64(key.number)*zoneBytes, int64(f.extent.Load())
		if start < extent && s.readZone(key) {
			return
		}
		if key.number++; start+zoneBytes >= extent {
			f, key = s.file(key.file+1), zoneKey{file: key.file + 1}
		}
	}
}

// readZone asks the disk for a zone, and reports whether nobody has done so before.
func (s *Store) readZone(key zoneKey) bool {
	if !s.demand.claimAhead(key) {
		return false
	}
	s.withFile(key.file, false, func(f *file, opened vfs.File) {
		start := int64(key.number) * zoneBytes
		prefetchRange(opened, start, min(start+zoneBytes, int64(f.extent.Load())))
	})
	return true
}

// readForRepairs reads the zones in order from which several partitions are repaired. Replicas write the same
// batches at about the same time, so the other node has then lost a part of its WAL, and will ask for the
// other partitions too, one after the other.
func (s *Store) readForRepairs(group wal.GroupID, batches []Batch) {
	for i, zones := 0, 0; i < len(batches) && zones < s.buffers.zonesAhead(); i++ {
		key := zoneOf(&batches[i])
		if i > 0 && key == zoneOf(&batches[i-1]) {
			continue
		}
		if s.demand.noteRepair(key, group) && s.readZone(key) {
			zones++
		}
	}
}

// prefetchRange asks for large parts, which become few requests to the disk. Linux cuts each part to a limit
// of the device, so the parts shrink until their ends arrive.
func prefetchRange(opened vfs.File, from, to int64) {
	const largest, smallest = 1 << 20, 128 << 10
	for part := int64(largest); from < to; {
		end := min(from+part, to)
		if vfs.Prefetch(opened, from, end-from); part > smallest && !vfs.Cached(opened, end-1) {
			part /= 2
		} else {
			from = end
		}
	}
}
