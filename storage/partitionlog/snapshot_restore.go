package partitionlog

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// This file is the receiving side of a snapshot transfer. What Restore does depends on where the receiver's
// log ends:
//
//	                       log start        end
//	the sender's log           |~~~~~~~~~~~~~|
//	ends in between        ~~~~~~~~|             the missing batches are appended
//	ends before       ~~~|     (|)               it begins anew at the log start, as an empty log does
//	ends after             ~~~~~~~~~~~~~~~~~~~|  nothing is missing
//
// A log that ends in between, but below the sender's purged offset, is re-replicated in full
// (snapshot_future_log.go).
//
// All batches in the sender's log are committed, so each chunk is valid as soon as it arrives: readers see
// its batches, a checkpoint may include them, and they stay if the transfer is interrupted. Only the producer
// table must arrive whole; producerTracker.end says up to which offset it is current.
//
// A log that starts over keeps its old files, retired, until a checkpoint after that is in the write-ahead
// log. Its new segments have higher offsets than all old ones, so a Boot from the checkpoint before removes
// them.

// restoreSyncBytes is how many bytes are received between two fsyncs. A single fsync at the end would keep
// the disk, and so the WAL, busy for as long as it takes to write gigabytes.
const restoreSyncBytes = 64 << 20

// Restore applies the next chunk of a snapshot transfer. first is set for the first chunk, and cancels any
// earlier transfer. ErrBadSnapshot means that the chunk was rejected without changing the log, and that the
// transfer must start again. After any other error the log accepts no more writes.
func (l *Log) Restore(chunk []byte, first bool) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.usable(); err != nil {
		return err
	}
	var err error
	if first {
		l.restoring = nil
		err = l.maybeStartFuture(chunk)
	}
	if err == nil && l.futureLog.log != nil {
		if err = l.futureLog.log.Restore(chunk, first); err != nil && !errors.Is(err, ErrBadSnapshot) {
			err = l.files.fail(err)
		}
		return err
	}
	if err == nil {
		err = l.restore(chunk, first)
	}
	if err != nil {
		l.restoring = nil
		return fmt.Errorf("restore %s: %w", l.files.dir, err)
	}
	return nil
}

func (l *Log) restore(chunk []byte, first bool) error {
	kind, body, err := openChunk(chunk)
	if err != nil {
		return err
	}
	switch r := l.restoring; {
	case isHeader(kind) && first:
		return l.beginRestore(kind, body)
	case first:
		return snapshotError("it begins with a chunk of kind %d", kind)
	case r == nil:
		return snapshotError("a chunk of kind %d comes without a header", kind)
	case kind == chunkBatches && r.table == nil:
		return l.restoreBatches(body)
	case kind == chunkProducers && r.producers == nil:
		return r.takeProducers(body, l.config.MaxProducers)
	default:
		return snapshotError("a chunk of kind %d comes in the wrong place", kind)
	}
}

// beginRestore checks the header chunk against this log, and resets the log if it ends below the sender's log
// start.
func (l *Log) beginRestore(kind byte, body []byte) error {
	h, err := l.checkHeader(kind, body)
	if err != nil {
		return err
	}
	if h.from > l.end && h.start <= l.end {
		return snapshotError("it begins at %d and leaves a gap after %d", h.from, l.end)
	}
	if h.from > l.end {
		if err := l.checkReplaceable(&h); err != nil {
			return err
		}
	}
	l.eviction.offered = nil
	// The table of remote segments is installed first, since the local log start is about to rely on it. But
	// it must not list records that the log lacks: if the transfer stops here and all other replicas are
	// lost, new records get those offsets.
	l.remote = l.remote.newer(h.remote.upTo(max(l.end, h.start)))
	if h.from > l.end {
		if err := l.reset(h.from, h.epochAt(h.from)); err != nil {
			return l.files.fail(err)
		}
	}
	if err := l.files.notePurged(h.purged); err != nil {
		return err
	}
	if l.config.Compact && h.end > l.end {
		if err := l.files.noteReceived(h.end); err != nil {
			return err
		}
	}
	l.restoring = &restore{header: h, next: h.from}
	if l.remote != nil {
		l.publish()
	}
	return l.followStart()
}

// checkHeader decodes a header chunk, and rejects that of another log.
func (l *Log) checkHeader(kind byte, body []byte) (header, error) {
	h, err := decodeHeader(kind, body)
	switch {
	case err != nil:
	case h.topicID != l.config.TopicID:
		err = snapshotError("it is of topic %s", format.TopicIDText(h.topicID))
	case !l.epochs.Agrees(h.epochs, max(l.start, h.start), min(l.end, h.end)):
		err = snapshotError("its leader-epoch history %v is not that of this log, %v", h.epochs, l.epochs)
	}
	return h, err
}

// reset makes the log start over, empty, at an offset beyond its end. epoch is that of the next record.
func (l *Log) reset(base protocol.Offset, epoch protocol.LeaderEpoch) error {
	if err := l.local.reset(base); err != nil {
		return err
	}
	l.start, l.end = base, base
	l.epochs, l.producers.open = nil, nil
	if epoch != protocol.NoLeaderEpoch {
		l.epochs = format.Epochs{{Epoch: epoch, Start: base}}
	}
	l.publish()
	return nil
}

func (l *Log) logEnd() logEnd {
	return logEnd{l.end, l.epochs, l.local.active.Size == 0 && l.start == l.end && len(l.local.segments) == 1}
}

// beginWith moves the start of an empty log back to the base offset of b, until b is appended. See
// logEnd.isInside.
func (l *Log) beginWith(b batch.Batch) {
	base := b.BaseOffset()
	l.local.beginAt(base)
	l.start, l.end, l.epochs = base, base, nil
}

// followStart raises the log start to that of the source as soon as the log reaches that far.
// Records that the source has only evicted stay until this replica has seen them in the bucket.
func (l *Log) followStart() error {
	h := &l.restoring.header
	if h.start > l.end {
		return nil
	}
	if err := l.advanceStart(h.deletedBelow()); err != nil || h.start <= l.start {
		return err
	}
	return l.evict(h.start)
}

// restoreBatches appends the batches that the log does not have yet.
func (l *Log) restoreBatches(body []byte) error {
	r := l.restoring
	missing, err := r.missing(body, l.logEnd())
	if err != nil || len(missing) == 0 {
		return err
	}
	if err := l.append(missing, true); err != nil {
		return err
	}
	for _, b := range missing {
		r.unsyncedBytes += len(b)
	}
	if err := l.followStart(); err != nil || r.unsyncedBytes < restoreSyncBytes {
		return err
	}
	r.unsyncedBytes = 0
	return l.local.syncRestored(l.config.indexLag)
}

// Restored completes a snapshot transfer after its last chunk. It installs the producer table, makes the log
// durable and returns its State, as the flush function of Capture does. If chunks are missing it returns
// ErrBadSnapshot.
func (l *Log) Restored() (State, error) {
	if l.futureLog.log != nil {
		return l.futureLog.restored(l.files)
	}
	flush, err := l.restored()
	if err != nil {
		return nil, err
	}
	return flush()
}

// SnapshotSettled says that the States which Restored has returned are durable in the WAL or can no longer
// enter it. The log is not sorted between the two calls; see ErrRestoring.
func (l *Log) SnapshotSettled() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.installing = false
	l.local.shard.askSorter()
}

// restored does the part of Restored that needs the lock, and returns the flush function.
func (l *Log) restored() (flush func() (State, error), err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.usable(); err != nil {
		return nil, err
	}
	r := l.restoring
	if r == nil || r.producers == nil {
		return nil, fmt.Errorf("restore %s: %w", l.files.dir, snapshotError("its last chunks are missing"))
	}
	l.restoring = nil
	l.producers.install(r.producers, r.header.producersEnd)
	if r.header.remote != nil {
		l.remote = l.remote.newer(r.header.remote)
		if err := l.evict(r.header.evictTo); err != nil {
			return nil, err
		}
	}
	l.settleOpen()
	l.installing = true
	return l.capture()
}

// Repeat skips the committed batches that a snapshot transfer has already appended, and returns the rest for
// Append. The skipped batches update the producer table if it is behind. They must match the log; anything
// else is a bug of the caller and panics.
func (l *Log) Repeat(batches []batch.Batch) (rest []batch.Batch) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(batches) > 0 && batches[0].BaseOffset() < l.end && !l.logEnd().isInside(batches[0]) {
		l.repeat(batches[0])
		batches = batches[1:]
	}
	l.settleOpen()
	return batches
}

func (l *Log) repeat(b batch.Batch) {
	base, next := b.BaseOffset(), b.NextOffset()
	epoch := b.LeaderEpoch()
	if next > l.start {
		epoch = l.epochs.At(max(base, l.start))
	}
	if next > l.end || epoch != b.LeaderEpoch() || base > l.producers.end {
		panic(fmt.Sprintf("BUG: got offsets %d to %d of epoch %d again, want what is in a log from %d to %d "+
			"(epoch %d there, producers up to %d)",
			base, next-1, b.LeaderEpoch(), l.start, l.end, epoch, l.producers.end))
	}
	l.producers.update(b)
}

// settleOpen publishes the open transactions of a producer table that has caught up.
func (l *Log) settleOpen() {
	if l.producers.settle(l.end) {
		l.publish()
	}
}

// Behind reports whether the producer table lags behind the end of the log; see Repeat. A leader needs a
// current table.
func (l *Log) Behind() bool { return l.producers.end < l.end }
