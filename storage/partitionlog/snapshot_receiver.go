package partitionlog

import (
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
)

// restore is the receiver's state of a snapshot transfer in progress. It checks the chunks, and changes
// nothing of the log.
//
// Invariant: the batches from header.from up to next have arrived, intact and in order.
type restore struct {
	header        header
	next          protocol.Offset  // of the next batch of the source
	table         []byte           // the received part of the producer snapshot
	producers     *producers.Table // the whole table; nil until it has come
	unsyncedBytes int              // bytes appended since the segments were synced
}

// logEnd describes the end of a log, which the next batch has to continue.
type logEnd struct {
	offset protocol.Offset
	epochs format.Epochs
	empty  bool
}

// isInside reports whether the log is empty and starts in the middle of b. Transfers begin with a whole
// batch, but a sender of an older version may begin inside a filler, whose offsets other replicas still have
// as batches.
func (e logEnd) isInside(b batch.Batch) bool {
	return e.empty && b.BaseOffset() < e.offset && b.NextOffset() > e.offset
}

// missing validates all batches of a chunk, before any is appended, and returns those that the log lacks.
func (r *restore) missing(body []byte, end logEnd) ([]batch.Batch, error) {
	var missing []batch.Batch
	next := r.next
	for len(body) > 0 {
		h, ok := batch.PeekHeader(body)
		if !ok || h.Size > len(body) {
			return nil, snapshotError("no whole batch at %d", next)
		}
		b := batch.Batch(body[:h.Size:h.Size])
		body = body[h.Size:]
		switch epoch := r.header.epochAt(h.BaseOffset); {
		case h.BaseOffset != next:
			return nil, snapshotError("got base offset %d, want %d", h.BaseOffset, next)
		case h.NextOffset() > r.header.end:
			return nil, snapshotError("got last offset %d in a log that ends at %d", h.LastOffset, r.header.end)
		case h.LeaderEpoch != epoch:
			return nil, snapshotError("got leader epoch %d at %d, want %d", h.LeaderEpoch, h.BaseOffset, epoch)
		case !b.VerifyCRC():
			return nil, snapshotError("the batch at %d fails its checksum", h.BaseOffset)
		}
		next = h.NextOffset()
		if next <= end.offset {
			continue
		}
		if h.BaseOffset < end.offset && h.IsFiller() {
			fillFrom(b, end.offset)
			h.BaseOffset = end.offset
		}
		if h.BaseOffset < end.offset && !end.isInside(b) || h.LeaderEpoch < end.epochs.Latest() {
			return nil, snapshotError("offsets %d to %d of epoch %d do not continue a log that ends at %d in epoch %d",
				h.BaseOffset, h.LastOffset, h.LeaderEpoch, end.offset, end.epochs.Latest())
		}
		missing = append(missing, b)
	}
	r.next = next
	return missing, nil
}

// takeProducers takes a part of the producer table.
func (r *restore) takeProducers(body []byte, limit int) error {
	switch {
	case r.next < r.header.end:
		return snapshotError("it ends at %d instead of %d", r.next, r.header.end)
	case len(body) == 0 || body[0] > 1:
		return snapshotError("a part of a producer table that is none")
	case len(r.table)+len(body) > producers.MaxSnapshotBytes:
		return snapshotError("a producer table of more than %d bytes", producers.MaxSnapshotBytes)
	}
	r.table = append(r.table, body[1:]...)
	if body[0] == 0 {
		return nil
	}
	table, err := producers.ParseSnapshot(r.table, limit)
	if err != nil {
		return snapshotError("%v", err)
	}
	r.producers, r.table = table, r.table[:0:0]
	return nil
}
