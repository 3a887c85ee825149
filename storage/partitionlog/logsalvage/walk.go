package logsalvage

import (
	"cmp"
	"context"
	"errors"
	"math"
	"os"
	"slices"
	"sort"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// gap is a range of offsets for which no intact batch was found.
type gap struct {
	base, next   protocol.Offset
	file, reason string
	estimated    bool
	// noMarker says that the gap is one batch, which was no transaction marker.
	noMarker bool
}

// OffsetsWithin returns a safe bound of the number of records in so many lost bytes. Each record has another
// offset delta, so that even a compressed one takes about a byte.
func OffsetsWithin(bytes int64) protocol.Offset {
	const perByte, margin = 4, 1_000_000
	return protocol.Offset(perByte*bytes + margin)
}

// A transaction marker has minMarkerBytes, and some more with a delete horizon.
const minMarkerBytes, maxMarkerBytes = 78, 96

// walker is one pass over a log. inPlace says that a batch is where a start looks for it.
type walker struct {
	*Salvage
	ctx     context.Context
	onBatch func(segment *listedSegment, b batch.Batch, inPlace bool) error
	onGap   func(segment *listedSegment, g gap) error

	latest    protocol.LeaderEpoch
	explained int64 // the lost entries after the last intact batch whose offsets are known
	buffer    []byte
}

// walk passes on the batches and the gaps of a segment.
func (w *walker) walk(segment *listedSegment) error {
	file := w.openCursor(segment)
	defer file.close()
	from, err := w.passHole(segment)
	if err != nil {
		return err
	}
	for want, position := from.Offset, from.Position; want < segment.End; {
		g := gap{base: want, next: segment.End}
		b, inPlace := w.find(file, &g, position)
		err := cmp.Or(w.err, w.ctx.Err())
		switch {
		case err != nil:
		case b != nil:
			want, w.latest = b.NextOffset(), b.LeaderEpoch()
			if position += int64(len(b)); !inPlace {
				position = math.MinInt64
			}
			err = w.onBatch(segment, b, inPlace)
		case g.next == openEnd:
			return w.finish(segment, g)
		default:
			want, position, err = g.next, math.MinInt64, w.onGap(segment, g)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// passHole passes on the erased beginning of a segment, and returns its end.
func (w *walker) passHole(segment *listedSegment) (end format.Boundary, err error) {
	if segment.hole == nil {
		return format.Boundary{Offset: segment.Base}, nil
	}
	if cut := segment.hole.Cut.Offset; cut > segment.Base {
		err = w.onGap(segment, gap{base: segment.Base, next: cut})
	}
	if err == nil && segment.rest != nil {
		err = w.onBatch(segment, segment.rest, false)
	}
	return segment.hole.End, err
}

// finish passes on the gap at the end of the log, if there is one.
func (w *walker) finish(segment *listedSegment, g gap) error {
	t := &w.in.Tail
	if g.next = max(g.base, w.state.End, t.MinEnd); w.remote != nil {
		g.next = max(g.next, w.remote.End)
	}
	if g.estimated = t.LostBytes >= batch.HeaderSize && (t.Stale || w.explained < t.LostEntries); g.estimated {
		g.next += OffsetsWithin(t.LostBytes)
		g.file, g.reason = t.File, "the last records may be lost"
	}
	if g.next == g.base {
		return nil
	}
	return w.onGap(segment, g)
}

// find returns the batch at the beginning of g. If there is none, it ends g where there may be one again.
// position is that of the batch in the segment, or negative if it is not known.
func (w *walker) find(file *cursor, g *gap, position int64) (b batch.Batch, inPlace bool) {
	segment, t := file.segment, &w.in.Tail
	g.file, g.reason = file.name, "batches are damaged or missing"
	if r := segment.ranges.Holding(g.base); r != nil {
		g.file, g.next = w.in.Stores[0].Dir(), r.Next
		for i, store := range w.in.Stores {
			if b = w.findShared(store, r.Group, g); b != nil {
				return b, i == 0
			}
		}
		b, _ = file.find(g, position) // The sorter may have copied it.
		return b, false
	}
	for _, r := range segment.ranges {
		if r.Next == g.base {
			position = r.To
		} else if r.Base > g.base {
			g.next = min(g.next, r.Base)
		}
	}
	if b, inPlace = file.find(g, position); b != nil || g.base < w.state.End {
		return b, inPlace
	}
	i := sort.Search(len(t.Batches), func(i int) bool { return t.Batches[i].BaseOffset() >= g.base })
	if i < len(t.Batches) && w.accepts(segment, t.Batches[i].Header(), g.base) {
		return t.Batches[i], false
	}
	if !t.Holes && !t.Stale || segment.Known {
		return nil, false
	}
	if g.file = t.File; i < len(t.Batches) {
		g.next = min(g.next, max(t.Batches[i].BaseOffset(), g.base+1))
	}
	for _, store := range w.in.Stores {
		if b == nil {
			b = w.findShared(store, w.in.Group, g)
		}
	}
	if b == nil {
		b = w.findRemains(segment, g)
	}
	if i == len(t.Batches) && (b != nil || g.next != openEnd) {
		w.explained++
	}
	return b, false
}

// accepts checks what the CRC of a batch does not cover.
func (w *walker) accepts(segment *listedSegment, h batch.Header, want protocol.Offset) bool {
	return h.BaseOffset == want && h.LastOffset < segment.End && w.hasEpoch(want, h.NextOffset(), h.LeaderEpoch)
}

func (w *walker) hasEpoch(base, next protocol.Offset, epoch protocol.LeaderEpoch) bool {
	if base >= w.state.End {
		return epoch >= max(w.latest, w.state.Epochs.Latest())
	}
	return next <= w.state.Start || epoch == w.state.Epochs.At(max(base, w.state.Start))
}

// check keeps a shortage of descriptors, or a lack of permission, from passing for damage.
func (s *Salvage) check(err error) {
	if vfs.IsNoSpace(err) || errors.Is(err, os.ErrPermission) {
		s.err = err
	}
}

func (w *walker) take(size int) batch.Batch {
	w.buffer = slices.Grow(w.buffer[:0], size)
	return w.buffer[:size]
}

func (w *walker) findShared(store *sharedlog.Store, group wal.GroupID, g *gap) batch.Batch {
	found, err := store.Find(group, g.base)
	if w.check(err); err != nil {
		for _, stretch := range store.Stretches(sharedlog.Claim{Group: group, Base: g.base, Next: g.next}) {
			if stretch.Base > g.base {
				g.next = min(g.next, stretch.Base)
			}
		}
		return nil
	}
	if found.Base != g.base || !w.hasEpoch(found.Base, found.Next, found.Epoch) {
		g.next = min(g.next, found.Next)
		return nil
	}
	pieces, b := store.NewPieces(), w.take(found.Size)
	defer pieces.Close()
	if err = pieces.Add(group, found.At, found.At+int64(found.Size)); err == nil {
		_, err = pieces.ReadAt(b, 0)
	}
	if w.check(err); err == nil && b.VerifyCRC() {
		return b
	}
	if damaged, is := errors.AsType[*sharedlog.DamagedError](err); is {
		g.file = damaged.File
	}
	g.next, g.noMarker = min(g.next, found.Next), found.Size < minMarkerBytes || found.Size > maxMarkerBytes
	return nil
}

// findRemains looks among the damaged entries. The batch in one may be intact, or tell its offsets.
func (w *walker) findRemains(segment *listedSegment, g *gap) batch.Batch {
	for _, b := range w.in.Tail.Remains {
		if b.BaseOffset() != g.base {
			continue
		}
		b = restoreMarker(b)
		h, ok := batch.PeekHeader(b)
		if ok && h.Size == len(b) && w.accepts(segment, h, g.base) && b.VerifyCRC() {
			return b
		}
		if h = b.Header(); countAgrees(h) {
			g.endWith(h)
		}
	}
	return nil
}

// countAgrees reports whether the two fields of a header that count its records confirm each other.
func countAgrees(h batch.Header) bool {
	return h.Count > 0 && protocol.Offset(h.Count) == h.NextOffset()-h.BaseOffset
}

// endWith ends a gap with the damaged batch at its beginning. No single field decides that it is no marker.
func (g *gap) endWith(h batch.Header) {
	g.next = min(g.next, h.NextOffset())
	g.noMarker = h.Count > 1 || h.Count == 1 && !h.IsControl() &&
		(!h.IsTransactional() || h.BaseSequence != batch.NoSequence || h.Size > maxMarkerBytes)
}

// restoreMarker undoes one flipped bit in a transaction marker, on which the records of a whole transaction
// depend. In so few bytes the CRC identifies the bit. Other batches are returned as they are.
func restoreMarker(b batch.Batch) batch.Batch {
	if len(b) != minMarkerBytes || b.VerifyCRC() {
		return b
	}
	restored := slices.Clone(b)
	for bit := 8 * (format.MagicPosition + 1); bit < 8*len(b); bit++ {
		if restored[bit/8] ^= 1 << (bit % 8); restored.IsControl() && restored.VerifyCRC() {
			return restored
		}
		restored[bit/8] = b[bit/8]
	}
	return b
}
