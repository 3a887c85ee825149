package partitionlog

import (
	"cmp"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Every read verifies its batches again. An earlier success does not count, since the kernel may have
// dropped the pages meanwhile, and read them from the disk again for any process. At most, the verification
// runs a moment before its read (read_verifications.go).

// verifyRange verifies the batches that start in [from, to) of the segment's file. The first one starts at
// from and has the base offset want, which may be NoOffset. The result is the position up to which the bytes
// may be served, and the reason if that is damage. A large batch that would be cut at to is left out.
func (sp *span) verifyRange(
	file vfs.File, from, to SegmentPosition, want protocol.Offset,
) (good SegmentPosition, err error) {
	if want == protocol.NoOffset {
		if want, err = sp.offsetAt(file, from); err != nil {
			return from, err
		}
	}
	r := sp.scan(file, format.ScanBufferSize)
	defer r.Close()
	r.Ahead = to
	for good = from; good < to; {
		h, err := sp.header(&r, good, want)
		if err == nil && good+int64(h.Size) > to && h.Size >= sharedlog.SendBytes {
			return good, nil
		}
		if err == nil {
			err = sp.verifyCRC(&r, good, &h)
		}
		if err != nil {
			_, err = sp.skipDamage(&r, good, want, err)
			return good, cmp.Or(err, r.Unreadable)
		}
		good, want = good+int64(h.Size), h.NextOffset()
	}
	return to, nil
}

// verified returns the header of the batch at a position, which must have the base offset want. If the batch
// is damaged, it reports that, sets r.unreadable and returns a substitute that reaches to the next intact
// one.
func (sp *span) verified(r *format.Scanner, at SegmentPosition, want protocol.Offset) (batch.Header, error) {
	h, err := sp.header(r, at, want)
	if err == nil {
		err = sp.verifyCRC(r, at, &h)
	}
	if err != nil && !r.HeadersOnly {
		return sp.skipDamage(r, at, want, err)
	}
	return h, err
}

// verifyCRC checks the batch whose header r has just returned. The shared log has checked its own.
func (sp *span) verifyCRC(r *format.Scanner, at SegmentPosition, h *batch.Header) error {
	if shared, _ := sp.sharedRanges().Part(at, at+1); shared != nil || r.Unreadable != nil || r.HeadersOnly {
		return nil
	}
	if sp.inHole(at) {
		return nil
	}
	got, err := r.CRC(at, h.Size)
	if err != nil {
		return sp.damaged(at, err)
	}
	if got != h.CRC {
		return sp.corrupt(at, "got CRC %08x, want %08x", got, h.CRC)
	}
	return nil
}

// examine reports the damage at a position, where a reader with checks of its own has failed with err. It
// returns err.
func (sp *span) examine(file vfs.File, position SegmentPosition, err error) error {
	x, _ := sp.searchIndexes() // Without an index, the walk begins with the segment.
	r := sp.scan(file, format.ScanBufferSize)
	defer r.Close()
	_ = sp.walk(&r, x.Offsets, x.Offsets.FloorPosition(position),
		func(h *batch.Header, at SegmentPosition) (bool, error) { return at+int64(h.Size) <= position, nil })
	return err
}

// rebuild reads the whole segment as the view shows it, verifies it and returns the indexes that
// Kafka's rules give.
func (sp *span) rebuild(interval int) (format.IndexBuilder, error) {
	b, mayAbort, err := sp.scanIndexes(interval)
	if err != nil || !mayAbort {
		return b, err
	}
	aborted, known := sp.storedAborted()
	if !known {
		aborted, err = sp.scanAborted()
	}
	for i := range aborted.Entries() {
		b.AddAborted(aborted.Entry(i))
	}
	return b, err
}

// scanIndexes is rebuild without the aborted transactions. It reports whether the segment may have any.
func (sp *span) scanIndexes(interval int) (b format.IndexBuilder, mayAbort bool, err error) {
	b = format.NewIndexBuilder(sp.base)
	file, err := sp.acquire()
	if err != nil {
		return b, false, err
	}
	defer file.Release()
	r := sp.scan(file.File, format.ScanBufferSize)
	defer r.Close()
	want, ends, skipped := sp.base, false, false
	for b.Size < sp.size {
		h, err := sp.verified(&r, b.Size, want)
		if err != nil {
			return b, false, err
		}
		want = h.NextOffset()
		addScanned(&b, &r, &h, interval)
		ends, skipped = ends || h.IsControl(), skipped || r.Unreadable != nil
	}
	if want != sp.end {
		return b, false, sp.endsEarly(want)
	}
	if !sp.active {
		b.MaybeAddTime()
	}
	if info := sp.recorded(); skipped && !sp.active && info.Known {
		b.MaxTimestamp, b.MaxOffset = info.MaxTimestamp, info.MaxOffset
	}
	return b, ends || skipped, nil // A skipped batch may be a marker.
}
