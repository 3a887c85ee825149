package partitionlog

import (
	"math"
	"path"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
)

// A log whose history has forked from that of another cluster can give up its end. An open Log never does:
// Truncated returns a State that ends earlier, and changes nothing that the last State needs. Once the new
// State is in the WAL, Open treats the rest like what was appended after a checkpoint.
//
//	                  stable      end
//	remote   |~~~~~~|~~~xxxxxx|xxxxxxxxxx|      a segment beyond stable says which transactions have aborted
//	local           |~~~~~~~~~~~~~~|xxxxxxxxx|  so it goes, and the local records are uploaded again
//
// Invariant: a truncation removes no record below its end. Two things may have made that impossible, and then
// TruncationPoint names an earlier end. Eviction may have left records only in a remote segment that has to
// go. And compaction may have removed k=1 at offset 5 for k=2 at offset 12, so that a log which ends at 10
// would lack the key.

// Truncation says where a log is to end.
type Truncation struct {
	End  protocol.Offset
	Open []AbortedTransaction // the transactions without a marker below End, the oldest first
}

// stable returns the offset below which all transactions keep their outcome.
func (t *Truncation) stable() protocol.Offset {
	if len(t.Open) > 0 {
		return min(t.Open[0].FirstOffset, t.End)
	}
	return t.End
}

// HoldCompaction keeps compaction below the offset that limit returns at the beginning of each pass.
func (l *Log) HoldCompaction(limit func() protocol.Offset) { l.limits.hold.Store(&limit) }

// TruncationPoint returns the highest end, up to that of t, which keeps all records below it. The result
// stays true only if HoldCompaction has stopped compaction, and no more is evicted.
func (l *Log) TruncationPoint(t Truncation) protocol.Offset {
	mapped := max(l.CompactionState().Mapped, protocol.Offset(l.files.received.Load()))
	l.mu.Lock()
	defer l.mu.Unlock()
	v := l.View()
	if t.End >= v.end || t.End <= v.Start() {
		return min(t.End, v.end)
	}
	uploaded := v.remoteEndBelow(t.stable())
	switch {
	case max(mapped, l.limits.passEnd) > max(t.stable(), v.Start()):
		return 0
	case v.remote == nil || v.EvictionOffset() <= max(uploaded, v.Start()):
		return t.End
	}
	return uploaded
}

// remoteEndBelow returns the end of the last remote segment that is not beyond an offset, or 0.
func (v *View) remoteEndBelow(offset protocol.Offset) protocol.Offset {
	if v.remote == nil || v.remote.reaching(offset) == 0 {
		return 0
	}
	return v.remote.segments[v.remote.reaching(offset)-1].End
}

// EvictableBelow lowers a result of Evictable so that the log can still be truncated at an offset.
func EvictableBelow(v *View, to, offset protocol.Offset) protocol.Offset {
	return min(to, v.remoteEndBelow(offset))
}

// Truncated makes a log durable, and returns its State without the records from the end of t on. The log must
// be closed afterwards. It remembers only the producers of open transactions.
func (l *Log) Truncated(t Truncation) (State, error) {
	flush, err := l.Capture()
	if err != nil {
		return nil, err
	}
	flushed, err := flush()
	if err != nil {
		return nil, err
	}
	s, err := format.DecodeState(flushed)
	if err != nil {
		return nil, err
	}
	v := l.View()
	if err := v.cutSegments(&s, min(t.End, v.end)); err != nil {
		return nil, err
	}
	table, err := v.producersOfOpen(t.Open, s.End)
	if err != nil {
		return nil, err
	}
	s.ProducersEnd, s.Open, s.SnapshotOffset = s.End, nil, noOffset
	s.Shared.Producers = producers.EncodeInline(table)
	s.Shared.TopicID, s.Shared.Name = l.config.TopicID, path.Base(l.files.dir) // A sorted log stores neither.
	if err := v.cutRemote(l.files, &s, min(t.stable(), s.End)); err != nil {
		return nil, err
	}
	return s.Encode(), l.files.cutProgress(&s)
}

// cutSegments makes the segment with the last remaining record the active one of a state.
func (v *View) cutSegments(s *format.State, end protocol.Offset) error {
	if end <= v.start {
		s.Start, s.End, s.First, s.Active, s.Epochs = end, end, end, format.NewIndexBuilder(end), nil
		s.Shared.Ranges, s.Shared.Closed, s.Shared.Erased = nil, nil, false
		if epoch := v.history().At(end - 1); epoch != protocol.NoLeaderEpoch {
			s.Epochs = format.Epochs{{Epoch: epoch, Start: end}}
		}
		return nil
	}
	sp := v.span(v.find(end - 1))
	active, next, err := sp.indexBelow(end)
	if err != nil {
		return err
	}
	if next < end { // Only whole batches stay.
		return v.cutSegments(s, next)
	}
	s.End, s.Active = end, active
	s.Epochs = slices.DeleteFunc(s.Epochs, func(e format.EpochStart) bool { return e.Start >= end })
	s.Shared.Closed = slices.DeleteFunc(s.Shared.Closed,
		func(e format.ManifestEntry) bool { return e.Base >= sp.base })
	s.Shared.Ranges = slices.DeleteFunc(s.Shared.Ranges,
		func(r format.SharedRange) bool { return r.Base >= end })
	if n := len(s.Shared.Ranges) - 1; n >= 0 && s.Shared.Ranges[n].Next > end {
		s.Shared.Ranges[n].Next, s.Shared.Ranges[n].To = end, active.Size
	}
	return nil
}

// indexBelow describes the batches of a segment that end at or before an offset, and returns where they end.
// It reads only those after the last entry of the offset index.
func (sp *span) indexBelow(end protocol.Offset) (b format.IndexBuilder, next protocol.Offset, err error) {
	x, err := sp.indexes()
	if err != nil {
		return b, 0, err
	}
	b, next = format.NewIndexBuilder(sp.base), sp.base
	entry := x.Offsets.Below(int32(min(end-sp.base, math.MaxInt32)))
	b.Offsets = slices.Clone(x.Offsets[:(entry+1)*format.OffsetEntrySize])
	b.Size = x.Offsets.Reach(int32(entry + 1))
	for i := 0; entry >= 0 && i < x.Times.Entries() && x.Times.Relative(i) <= x.Offsets.Relative(entry); i++ {
		b.Times, b.FirstTimestamp = b.Times.With(x.Times.Timestamp(i), x.Times.Relative(i)), x.Times.Timestamp(0)
		b.MaxTimestamp, b.MaxOffset = x.Times.Timestamp(i), sp.base+protocol.Offset(x.Times.Relative(i))
	}
	onBatch := func(r *format.Scanner, h *batch.Header, at SegmentPosition) (bool, error) {
		if h.NextOffset() <= end && at+SegmentPosition(h.Size) > b.Size {
			b.Size, next = at, h.NextOffset() // The hole of an erasure may begin before the entry.
			addScanned(&b, r, h, int(sp.files.indexInterval.Load()))
		}
		return h.NextOffset() < end, nil
	}
	err = sp.walkFile(format.ScanBufferSize, x.Offsets, entry, onBatch)
	b.Aborted = x.Aborted[:x.Aborted.Reaching(next)*format.AbortedEntrySize]
	b.Current, b.Indexes = b.Mark(), format.Indexes{}
	return b, next, err
}

// producersOfOpen returns the producer table of a log that ends at an offset. To the transactions that the
// caller knows to be open there, it adds those that have aborted later. So the list may leave out the ones
// that end in the same way again.
func (v *View) producersOfOpen(open []AbortedTransaction, end protocol.Offset) (*producers.Table, error) {
	if end > v.start && end < v.end {
		open = slices.Clone(open)
		err := v.eachAborted(end, func() (protocol.Offset, error) { return end, nil },
			func(e format.AbortedEntry) { open = append(open, AbortedTransaction{e.Producer, e.First}) })
		if err != nil {
			return nil, err
		}
	}
	table := producers.New(math.MaxInt32)
	for _, transaction := range open {
		id, first := transaction.ProducerID, transaction.FirstOffset
		if first >= end || table.Find(id) != nil {
			continue
		}
		p := producers.Producer{ID: id, CoordinatorEpoch: -1, TxnFirstOffset: first, Updated: first}
		if b, err := v.ReadBatch(first); err == nil && len(b) > 0 && b.ProducerID() == id { // It may be deleted.
			p.Epoch, p.LastTimestamp = b.ProducerEpoch(), b.MaxTimestamp()
		}
		table.Insert(p)
	}
	return table, nil
}

// cutRemote stores the next table of remote segments, without those beyond an offset.
func (v *View) cutRemote(f *files, s *format.State, stable protocol.Offset) error {
	if v.remote == nil {
		return nil
	}
	t := *v.remote
	t.Number, t.segments = t.Number+1, t.segments[:t.reaching(stable)]
	if t.End = v.remoteEndBelow(stable); len(t.segments) == 0 {
		t.Start, t.End, t.epochs = s.Start, s.Start, nil
	}
	t.adoptedEnd = min(t.adoptedEnd, s.End)
	t.epochs = slices.DeleteFunc(slices.Clone(t.epochs),
		func(e format.EpochStart) bool { return e.Start >= s.End })
	s.Remote, s.RemoteStart, s.EvictTo = t.Number, t.Start, min(s.EvictTo, t.End)
	return f.replaceDurably(format.RemoteName(t.Number), t.File())
}

// cutProgress keeps compaction from taking the records that will follow for clean ones.
func (f *files) cutProgress(s *format.State) error {
	if protocol.Offset(f.received.Load()) > s.End {
		if err := f.writeReceived(s.End); err != nil {
			return err
		}
	}
	was := f.compactionState()
	if was.Mapped == 0 && f.noted == nil {
		return nil
	}
	p := format.CompactionProgress{Compacted: min(was.Compacted, s.Active.Base), Purged: min(was.Purged, s.End)}
	return f.replaceDurably(format.NameProgress, p.Encode())
}
