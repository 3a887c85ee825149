package partitionlog

import (
	"fmt"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// ByTimestamp finds the first record whose timestamp is at least ms (milliseconds since the epoch) and
// returns its offset, its timestamp and its leader epoch. It reads one index interval of headers and
// decompresses one batch. found is false if all records are older.
//
// Errors: those of Read.
func (v *View) ByTimestamp(ms int64) (
	offset protocol.Offset, timestamp int64, epoch protocol.LeaderEpoch, found bool, err error,
) {
	at, found, err := v.coldByTimestamp(ms)
	if err != nil || found {
		return at.result(found, err)
	}
	at, found, err = v.byTimestamp(ms)
	for newer := v.newer(err); newer != nil; newer = newer.newer(err) {
		at, found, err = newer.byTimestamp(ms)
	}
	return at.result(found, err)
}

func (v *View) byTimestamp(ms int64) (at recordAt, found bool, err error) {
	for i := range v.segments {
		sp := v.span(i)
		info, err := sp.summary()
		if err == nil && info.MaxTimestamp >= ms && sp.end > v.start {
			at, found, err = sp.byTimestamp(ms)
		}
		if err != nil || found {
			return at, err == nil, err
		}
	}
	return at, false, nil
}

// recordAt is a record that a search found.
type recordAt struct {
	offset    protocol.Offset
	timestamp int64
	epoch     protocol.LeaderEpoch
}

// result returns what a search answers: the record, or the values for none.
func (r recordAt) result(found bool, err error) (protocol.Offset, int64, protocol.LeaderEpoch, bool, error) {
	if !found || err != nil {
		return protocol.NoOffset, batch.NoTimestamp, protocol.NoLeaderEpoch, false, err
	}
	return r.offset, r.timestamp, r.epoch, true, nil
}

// byTimestamp searches one segment.
//
// The first time entry that is not below ms names, roughly, the batch that crosses ms: had an earlier index
// interval crossed it, the entry of that interval would be the first. So the search starts at the last
// offset entry below the named batch and ends within an interval.
func (sp *span) byTimestamp(ms int64) (result recordAt, found bool, err error) {
	x, err := sp.searchIndexes()
	if err != nil {
		return result, false, err
	}
	first := x.Offsets.Entries() - 1
	if i := x.Times.Ceiling(ms); i < x.Times.Entries() {
		first = x.Offsets.Below(x.Times.Relative(i))
	}
	if start := sp.view.start; start > sp.base {
		first = max(first, x.Offsets.Floor(int32(start-sp.base)))
	}
	onBatch := func(r *format.Scanner, h *batch.Header, at SegmentPosition) (bool, error) {
		if h.MaxTimestamp < ms || h.LastOffset < sp.view.start {
			return true, nil
		}
		err := sp.records(r, h, at, func(record *batch.Record) bool {
			found = record.Timestamp >= ms
			result = recordAt{record.Offset, record.Timestamp, h.LeaderEpoch}
			return !found
		})
		return !found, err
	}
	err = sp.walkFile(probeSize, x.Offsets, first, onBatch)
	return result, found, err
}

// records calls fn for the records of a batch from the log start on, without their contents.
func (sp *span) records(
	r *format.Scanner, h *batch.Header, at SegmentPosition, fn func(*batch.Record) bool,
) error {
	if r.Unreadable != nil {
		return r.Unreadable
	}
	data, err := sp.batchAt(r, at, h.Size)
	if data == nil {
		return err
	}
	err = data.Read(0, func(record *batch.Record) bool {
		return record.Offset < sp.view.start || fn(record)
	})
	if err != nil {
		return fmt.Errorf("records of %s at %d: %w", sp.Name(), at, err)
	}
	return nil
}

// batchAt returns the batch that a walk has just verified. In a hole that is the cut batch, or nil.
func (sp *span) batchAt(r *format.Scanner, at SegmentPosition, size int) (data batch.Batch, err error) {
	if !sp.inHole(at) {
		data = make([]byte, size)
		if n, failed := r.File.ReadAt(data, at); n < size {
			data, err = nil, fmt.Errorf("read %s at %d: %w", sp.Name(), at, failed)
		}
	}
	if sp.inHole(at) { // The hole may have grown during the read.
		_, data, err = sp.loadErased()
	}
	return data, err
}

// MaxTimestamp finds the record with the largest timestamp, the first of them if there are several (KIP-734).
// found is false for a log without records or without timestamps.
func (v *View) MaxTimestamp() (
	offset protocol.Offset, timestamp int64, epoch protocol.LeaderEpoch, found bool, err error,
) {
	local, err := v.maxTimestamp()
	for newer := v.newer(err); newer != nil; newer = newer.newer(err) {
		local, err = newer.maxTimestamp()
	}
	if err != nil {
		return local.result(false, err)
	}
	if at, older, err := v.coldMaxTimestamp(local.timestamp); err != nil || older {
		return at.result(older, err)
	}
	return local.result(local.timestamp > batch.NoTimestamp, nil)
}

// maxTimestamp searches the local segments. The result has NoTimestamp if there is none, or after an error.
func (v *View) maxTimestamp() (recordAt, error) {
	best := recordAt{timestamp: batch.NoTimestamp}
	for i := range v.segments {
		sp, at := v.span(i), best
		info, err := sp.summary()
		if err == nil && info.MaxTimestamp > best.timestamp {
			at, err = sp.maxTimestamp(info)
		}
		if err != nil {
			return recordAt{timestamp: batch.NoTimestamp}, err
		}
		if at.timestamp > best.timestamp {
			best = at
		}
	}
	return best, nil
}

// maxTimestamp searches one segment whose summary is given. If the log start is inside the segment, the
// summary may include removed records, and then all the rest is read.
func (sp *span) maxTimestamp(info format.SealedInfo) (recordAt, error) {
	if cut := sp.view.start > sp.base; !cut || info.MaxOffset >= sp.view.start {
		best, err := sp.maxTimestampFrom(info.MaxOffset, false)
		if !cut || err != nil || best.timestamp == info.MaxTimestamp {
			return best, err
		}
	}
	return sp.maxTimestampFrom(sp.view.start, true)
}

// maxTimestampFrom searches the batch that holds an offset, and all later ones if toEnd is set.
func (sp *span) maxTimestampFrom(from protocol.Offset, toEnd bool) (best recordAt, err error) {
	x, err := sp.searchIndexes()
	if err != nil {
		return best, err
	}
	best.timestamp = batch.NoTimestamp
	err = sp.walkFile(probeSize, x.Offsets, x.Offsets.Floor(int32(from-sp.base)),
		func(r *format.Scanner, h *batch.Header, at SegmentPosition) (bool, error) {
			if h.LastOffset < from || h.MaxTimestamp <= best.timestamp {
				return true, nil
			}
			err := sp.records(r, h, at, func(record *batch.Record) bool {
				if record.Timestamp > best.timestamp {
					best = recordAt{record.Offset, record.Timestamp, h.LeaderEpoch}
				}
				return true
			})
			return toEnd, err
		})
	return best, err
}
