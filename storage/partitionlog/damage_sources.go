package partitionlog

import (
	"encoding/binary"
	"errors"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/wal"
)

// Copy has batches for a Repair. The last one may be incomplete.
type Copy struct {
	Batches    []byte
	Compaction *CompactionState // of the source while they were read; nil if it is not known
	own        bool             // they are the bytes that were reported as damaged
}

// ReadCopy returns about maxBytes of a group's log for the Repair of another replica. Errors: ErrClosed, and
// those of View.Read.
func (s *Shared) ReadCopy(group wal.GroupID, from protocol.Offset, maxBytes int) (Copy, error) {
	l := s.log(group)
	if l == nil {
		return Copy{}, ErrClosed
	}
	before := l.CompactionState()
	v := l.View()
	q := query{from: from, to: v.end, maxBytes: maxBytes, atLeastOne: true, isRepair: true}
	data, err := regionBytes(v.readAnywhere(q))
	state := l.CompactionState()
	state.Compacted = before.Compacted
	if s.log(group) != l {
		return Copy{}, ErrClosed
	}
	return Copy{Batches: data, Compaction: &state}, err
}

func regionBytes(region Region, err error) ([]byte, error) {
	if err != nil || region.Length == 0 {
		return nil, err
	}
	defer region.Release()
	data := make([]byte, region.Length)
	_, err = region.ReadAt(data, 0)
	return data, err
}

// InBucket reports whether any of the wanted batches were uploaded.
func (r *Repair) InBucket() bool { return len(r.log.View().remote.Between(r.start, r.extent.Next)) > 0 }

// ReadBucket returns about maxBytes of the wanted batches, or a *NotCachedError while they are downloaded.
func (r *Repair) ReadBucket(maxBytes int) (Copy, error) {
	from, _ := r.Wanted()
	evicted := *r.log.View()
	if evicted.start = evicted.Remote().End; !evicted.cold(from) {
		return Copy{}, errors.New("the batches are not uploaded")
	}
	q := query{from: from, to: evicted.start, maxBytes: maxBytes, atLeastOne: true}
	data, err := regionBytes(evicted.readCold(q))
	return Copy{Batches: data}, err
}

// ReadOwn reads about maxBytes of the wanted batches from their damaged place. They may be intact after all:
// a read error has passed, or the page cache still has what the disk has lost.
func (r *Repair) ReadOwn(maxBytes int) Copy {
	s, c := r.damage.segment, Copy{own: true}
	if shared := s.sharedRanges().Holding(r.next); shared != nil && !shared.Missing() {
		s.files.store.RetryGap(shared.Group, r.next)
	}
	_, room := r.Wanted()
	if room == batch.HeaderSize { // Replicas cut their fillers differently, but a filler needs no copy.
		filler := batch.Filler(r.next, r.extent.Next-1, r.log.View().epochs.At(r.extent.Next-1))
		if r.matchesDamaged(new(filler.Header())) {
			return Copy{Batches: filler, own: true}
		}
	}
	r.scanDamaged(func(sp *span, scan *format.Scanner, from SegmentPosition) {
		size := int64(0)
		for next := r.next; size < min(room, int64(maxBytes)); {
			h, err := sp.header(scan, from+size, next)
			if err != nil || scan.Unreadable != nil || sp.verifyCRC(scan, from+size, &h) != nil {
				break
			}
			size, next = size+int64(h.Size), h.NextOffset()
		}
		c.Batches = make([]byte, size)
		_, _ = scan.File.ReadAt(c.Batches, from) // Take verifies them.
	})
	return c
}

// matchesDamaged reports whether the next damaged batch still has the checksum of a copy, in its header or
// as that of its content. Then the copy has the bytes that were there.
func (r *Repair) matchesDamaged(h *batch.Header) (matches bool) {
	r.scanDamaged(func(_ *span, scan *format.Scanner, at SegmentPosition) {
		stored, err := scan.Bytes(at+format.CRCStart-4, 4)
		if matches = err == nil && binary.BigEndian.Uint32(stored) == h.CRC; !matches {
			computed, err := scan.CRC(at, h.Size)
			matches = err == nil && computed == h.CRC
		}
	})
	return matches
}

// scanDamaged calls fn with the position of the next wanted batch, if that is known.
func (r *Repair) scanDamaged(fn func(*span, *format.Scanner, SegmentPosition)) {
	sp, found := r.log.View().spanOf(r.damage.segment)
	if !found || r.skipsDeleted() {
		return
	}
	h, err := sp.acquire()
	if err != nil {
		return
	}
	defer h.Release()
	scan := sp.scan(h.File, probeSize)
	defer scan.Close()
	scan.Ahead = r.extent.To
	fn(&sp, &scan, r.extent.From+r.spool.size)
}
