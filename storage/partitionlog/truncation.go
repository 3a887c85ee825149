package partitionlog

import (
	"math"
	"path"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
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
func HoldCompaction(l *Log, limit func() protocol.Offset) { l.limits.hold.Store(&limit) }

// TruncationPoint returns the highest end, up to that of t, which keeps all records below it. The result
// stays true only if HoldCompaction has stopped compaction, and no more is evicted.
func TruncationPoint(l *Log, t Truncation) protocol.Offset {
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
func Truncated(l *Log, t Truncation) (State, error) {
	flush, err := l.Capture()
	if err != nil {
		return nil, err
	}
	flushed, err := flush()
	if err != nil {
		return nil, err
	}
	s, err := decodeState(flushed)
	if err != nil {
		return nil, err
	}
	v := l.View()
	if err := v.cutSegments(&s, min(t.End, v.end)); err != nil {
		return nil, err
	}
	table, err := v.producersOfOpen(t.Open, s.end)
	if err != nil {
		return nil, err
	}
	s.producersEnd, s.open, s.snapshotOffset = s.end, nil, noOffset
	s.shared.producers = encodeInlineProducers(table)
	s.shared.topicID, s.shared.name = l.config.TopicID, path.Base(l.files.dir) // A sorted log stores neither.
	if err := v.cutRemote(l.files, &s, min(t.stable(), s.end)); err != nil {
		return nil, err
	}
	return s.encode(), l.files.cutProgress(&s)
}

// cutSegments makes the segment with the last remaining record the active one of a state.
func (v *View) cutSegments(s *state, end protocol.Offset) error {
	if end <= v.start {
		s.start, s.end, s.first, s.active, s.epochs = end, end, end, newIndexBuilder(end), nil
		s.shared.ranges, s.shared.closed, s.shared.erased = nil, nil, false
		if epoch := v.history().at(end - 1); epoch != protocol.NoLeaderEpoch {
			s.epochs = epochs{{epoch, end}}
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
	s.end, s.active = end, active
	s.epochs = slices.DeleteFunc(s.epochs, func(e epochStart) bool { return e.Start >= end })
	s.shared.closed = slices.DeleteFunc(s.shared.closed, func(e manifestEntry) bool { return e.base >= sp.base })
	s.shared.ranges = slices.DeleteFunc(s.shared.ranges, func(r sharedRange) bool { return r.base >= end })
	if n := len(s.shared.ranges) - 1; n >= 0 && s.shared.ranges[n].next > end {
		s.shared.ranges[n].next, s.shared.ranges[n].to = end, active.size
	}
	return nil
}

// indexBelow describes the batches of a segment that end at or before an offset, and returns where they end.
// It reads only those after the last entry of the offset index.
func (sp *span) indexBelow(end protocol.Offset) (b indexBuilder, next protocol.Offset, err error) {
	x, err := sp.indexes()
	if err != nil {
		return b, 0, err
	}
	b, next = newIndexBuilder(sp.base), sp.base
	entry := x.offsets.below(int32(min(end-sp.base, math.MaxInt32)))
	b.offsets, b.size = slices.Clone(x.offsets[:(entry+1)*offsetEntrySize]), x.offsets.reach(int32(entry+1))
	for i := 0; entry >= 0 && i < x.times.entries() && x.times.relative(i) <= x.offsets.relative(entry); i++ {
		b.times, b.firstTimestamp = b.times.with(x.times.timestamp(i), x.times.relative(i)), x.times.timestamp(0)
		b.maxTimestamp, b.maxOffset = x.times.timestamp(i), sp.base+protocol.Offset(x.times.relative(i))
	}
	file, err := sp.acquire()
	if err != nil {
		return b, 0, err
	}
	defer file.release()
	r := sp.scan(file.file, scanBufferSize)
	defer r.close()
	err = sp.walk(&r, x.offsets, entry, func(h *batch.Header, at SegmentPosition) (bool, error) {
		if h.NextOffset() <= end && at+SegmentPosition(h.Size) > b.size {
			b.size, next = at, h.NextOffset() // The hole of an erasure may begin before the entry.
			b.addScanned(&r, h, int(sp.files.indexInterval.Load()))
		}
		return h.NextOffset() < end, nil
	})
	b.aborted = x.aborted[:x.aborted.reaching(next)*abortedEntrySize]
	b.current, b.indexes = b.mark(), indexes{}
	return b, next, err
}

// producersOfOpen returns the producer table of a log that ends at an offset. To the transactions that the
// caller knows to be open there, it adds those that have aborted later. So the list may leave out the ones
// that end in the same way again.
func (v *View) producersOfOpen(open []AbortedTransaction, end protocol.Offset) (*producerTable, error) {
	if end > v.start && end < v.end {
		open = slices.Clone(open)
		err := v.eachAborted(end, func() (protocol.Offset, error) { return end, nil },
			func(e abortedEntry) { open = append(open, AbortedTransaction{e.producer, e.first}) })
		if err != nil {
			return nil, err
		}
	}
	table := newProducerTable(math.MaxInt32)
	for _, transaction := range open {
		id, first := transaction.ProducerID, transaction.FirstOffset
		if first >= end || table.find(id) != nil {
			continue
		}
		p := producer{id: id, coordinatorEpoch: -1, txnFirstOffset: first, updated: first}
		if b, err := v.ReadBatch(first); err == nil && len(b) > 0 && b.ProducerID() == id { // It may be deleted.
			p.epoch, p.lastTimestamp = b.ProducerEpoch(), b.MaxTimestamp()
		}
		table.insert(p)
	}
	return table, nil
}

// cutRemote stores the next table of remote segments, without those beyond an offset.
func (v *View) cutRemote(f *files, s *state, stable protocol.Offset) error {
	if v.remote == nil {
		return nil
	}
	t := *v.remote
	t.number, t.segments = t.number+1, t.segments[:t.reaching(stable)]
	if t.end = v.remoteEndBelow(stable); len(t.segments) == 0 {
		t.start, t.end, t.epochs = s.start, s.start, nil
	}
	t.adoptedEnd = min(t.adoptedEnd, s.end)
	t.epochs = slices.DeleteFunc(slices.Clone(t.epochs), func(e epochStart) bool { return e.Start >= s.end })
	s.remote, s.remoteStart, s.evictTo = t.number, t.start, min(s.evictTo, t.end)
	return f.replaceDurably(remoteName(t.number), t.file())
}

// cutProgress keeps compaction from taking the records that will follow for clean ones.
func (f *files) cutProgress(s *state) error {
	if protocol.Offset(f.received.Load()) > s.end {
		if err := f.writeReceived(s.end); err != nil {
			return err
		}
	}
	was := f.compactionState()
	if was.Mapped == 0 && f.noted == nil {
		return nil
	}
	p := compactionProgress{compacted: min(was.Compacted, s.active.base), purged: min(was.Purged, s.end)}
	return f.replaceDurably(nameProgress, p.encode())
}
