package partitionlog

import (
	"errors"
	"sort"
	"sync/atomic"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// View is the readable part of a log at one moment. It is immutable and any goroutine may use it for as long
// as it likes; segments that retention has removed meanwhile return ErrOffsetOutOfRange.
type View struct {
	segments   []*Segment // ascending, never empty; the last one is the active segment
	retired    *Segment   // the oldest one whose files wait for a checkpoint, or nil
	start, end protocol.Offset
	open       format.OpenTransactions
	producers  int
	sealed     int64 // bytes of all segments but the active one
	epochs     format.Epochs
	active     activeView
	eviction   eviction
	remote     *RemoteTable          // start is that of the local part
	current    *atomic.Pointer[View] // of the same Log, for readers that find a segment replaced
}

// activeView is the part of the active segment that a view shows.
type activeView struct {
	size         SegmentPosition
	maxTimestamp int64
	maxOffset    protocol.Offset
	mark         format.IndexMark
	index        format.Indexes // empty while mark is not: load it
	behind       bool           // the index files are, and index is not loaded
	tail         tail
}

// whole reports whether the view has the index in memory.
func (a *activeView) whole() bool { return !a.behind && a.index.Covers(a.mark) }

// newer returns the view with which to retry after errReplaced, or nil if there is none. A segment swap
// publishes its view before readers can see errReplaced, so the current view has the new segment.
func (v *View) newer(err error) *View {
	if !errors.Is(err, errReplaced) {
		return nil
	}
	if current := v.current.Load(); current != v {
		return current
	}
	return nil
}

// Start returns the log start offset: records below it are deleted. It may lie in a bucket, see LocalStart.
func (v *View) Start() protocol.Offset {
	if v.tiered() {
		return v.remote.Start
	}
	return v.start
}

// End returns the offset after the last record. It is the high watermark: views contain only committed
// records.
func (v *View) End() protocol.Offset { return v.end }

// LastStable returns the offset before which no transaction is open: the first record of the oldest open one,
// else the end.
func (v *View) LastStable() protocol.Offset { return v.open.Stable(v.start, v.end) }

// EachOpen calls fn for the transactions that have no marker below End, the oldest first.
func (v *View) EachOpen(fn func(producer int64, first protocol.Offset)) {
	for _, transaction := range v.open {
		fn(transaction.Producer, transaction.First)
	}
}

// Producers returns how many producers the log remembers.
func (v *View) Producers() int { return v.producers }

// Size returns the bytes of all local segments, including the part below the log start in the first one.
func (v *View) Size() int64 { return v.sealed + v.active.size }

// Segments returns the number of segments.
func (v *View) Segments() int { return len(v.segments) }

// LatestEpoch returns the leader epoch of the last record, NoLeaderEpoch while there was none.
func (v *View) LatestEpoch() protocol.LeaderEpoch { return v.epochs.Latest() }

// EpochAt returns the leader epoch in which the record at offset was written, NoLeaderEpoch if that is not
// known.
func (v *View) EpochAt(offset protocol.Offset) protocol.LeaderEpoch {
	if v.cold(offset) {
		return v.remote.epochs.At(offset)
	}
	return v.epochs.At(offset)
}

// EpochEnd answers OffsetsForLeaderEpoch: the largest epoch that is not above the asked one and the offset
// at which it ends; NoLeaderEpoch and NoOffset if the epoch is not known here (KIP-101, KIP-279).
func (v *View) EpochEnd(epoch protocol.LeaderEpoch) (protocol.LeaderEpoch, protocol.Offset) {
	if len(v.epochs) > 0 && epoch < v.epochs[0].Epoch {
		return v.history().End(epoch, v.end)
	}
	return v.epochs.End(epoch, v.end)
}

// StartAbove returns the offset of the first record whose leader epoch is above the given one, or the end of
// the log if there is none.
func (v *View) StartAbove(epoch protocol.LeaderEpoch) protocol.Offset {
	for _, e := range v.history() {
		if e.Epoch > epoch {
			return max(e.Start, v.Start())
		}
	}
	return v.end
}

// span is one segment as a view shows it.
type span struct {
	*Segment
	view   *View
	size   SegmentPosition
	end    protocol.Offset // offset after the segment's last record
	active bool
}

// span returns segment number i.
func (v *View) span(i int) span {
	s := v.segments[i]
	if i == len(v.segments)-1 {
		return span{Segment: s, view: v, size: v.active.size, end: v.end, active: true}
	}
	return span{Segment: s, view: v, size: s.info.Load().Size, end: v.segments[i+1].base}
}

// find returns the number of the segment that holds offset, which lies between start and end.
func (v *View) find(offset protocol.Offset) int {
	return sort.Search(len(v.segments), func(i int) bool { return v.segments[i].base > offset }) - 1
}

// Behind reports whether offset lies in an older segment than to does; both lie between start and end.
func (v *View) Behind(offset, to protocol.Offset) bool {
	return v.cold(offset) || v.find(offset) < v.find(to)
}

// Available returns about how many bytes lie between offset and the end: exactly for the recent batches of
// the active segment, within an index interval for its older ones, in proportion for closed segments; what
// is in a bucket counts as one part. It is 0 only where there is nothing, and it never touches a file.
func (v *View) Available(from protocol.Offset) int {
	if v.cold(from) {
		return partBytes + v.Available(v.start)
	}
	if from < v.start || from >= v.end {
		return 0
	}
	i := v.find(from)
	if i == len(v.segments)-1 {
		return int(v.active.size - v.activePosition(from))
	}
	bytes := v.active.size
	for j := len(v.segments) - 2; j > i; j-- {
		bytes += v.segments[j].info.Load().Size
	}
	sp := v.span(i)
	return int(bytes + max(1, share(sp.size, sp.end-from, sp.end-sp.base)))
}

// activePosition returns where the batch with an offset of the active segment starts, at most an index
// interval too low.
func (v *View) activePosition(from protocol.Offset) SegmentPosition {
	base := v.segments[len(v.segments)-1].base
	relative := int32(from - base)
	if i := v.active.tail.find(relative); i >= 0 {
		return v.active.tail.position(i)
	}
	if !v.active.whole() {
		return v.active.size - max(1, share(v.active.size, v.end-from, v.end-base))
	}
	if i := v.active.index.Offsets.Floor(relative); i >= 0 {
		return v.active.index.Offsets.Position(i)
	}
	return 0
}

// share returns part/whole of size.
func share(size SegmentPosition, part, whole protocol.Offset) SegmentPosition {
	return SegmentPosition(float64(size) * float64(part) / float64(whole))
}

// tail locates the most recent batches of the active segment without a look at the file.
type tail []tailEntry

type tailEntry struct {
	relative int32 // base offset of the batch minus that of the segment
	start    int32 // position in the .log file
}

// The tail grows to tailMax batches and then continues with the newer half.
const (
	tailMin = 16
	tailMax = 512
)

// with adds a batch. The result may share memory with t, whose own entries never change.
func (t tail) with(relative int32, position SegmentPosition) tail {
	if len(t) == cap(t) {
		kept := t
		if len(t) >= tailMax {
			kept = t[len(t)-tailMax/2:]
		}
		t = append(make(tail, 0, min(max(2*len(t), tailMin), tailMax)), kept...)
	}
	return append(t, tailEntry{relative, int32(position)})
}

// find returns the number of the entry whose batch holds the offset, -1 if it is older than the tail.
func (t tail) find(relative int32) int {
	return sort.Search(len(t), func(i int) bool { return t[i].relative > relative }) - 1
}

func (t tail) position(i int) SegmentPosition { return SegmentPosition(t[i].start) }

// size returns how long batch i is in a segment of that size.
func (t tail) size(i int, segment SegmentPosition) int {
	if i+1 < len(t) {
		segment = t.position(i + 1)
	}
	return int(segment - t.position(i))
}
