package partitionlog

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/internal/progress"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Log is the log of one partition replica. Its methods belong to one owner, the applier, except View, which
// anybody may call.
type Log struct {
	// mu is held by the owner in each of its calls, by ConfirmRemote, by a Sort, and by a compaction while it
	// swaps segments.
	mu        progress.Mutex
	files     *files
	config    Config
	view      atomic.Pointer[View]
	segments  []*Segment // shared with views: replaced, never changed
	start     protocol.Offset
	end       protocol.Offset
	sealed    int64        // bytes of the closed segments
	active    indexBuilder // of the last segment
	loaded    bool         // active has the entries, not only their sums
	tail      tail
	epochs    epochs
	remote    *remoteTable // what is in a bucket; start is that of the local part
	eviction  eviction
	producers *Producers
	// producersEnd is the end of the batches that producers includes. It is the end of the log, except from
	// when a Restore appends batches to the moment when its last chunk, or the entries that it was ahead of,
	// have arrived.
	producersEnd protocol.Offset

	// open are the transactions that are open at the end of the log. Unlike producers it is never behind.
	open openTransactions

	// unsynced are the segments that a flush may have to sync, ascending.
	unsynced []*Segment
	// retired are the segments that left the views and whose files the last checkpoint may still need.
	retired []*Segment
	// checkpointed is the base of the first segment that was active or had shared ranges at the last
	// checkpoint. Those below are durable and never written again.
	checkpointed protocol.Offset
	// replay says where a rebuilt log has to roll while bytes are written a second time.
	replay replay
	// sortable is the end of the log at the last checkpoint.
	sortable     protocol.Offset
	installing   bool       // see SnapshotSettled
	countedIndex int        // see countIndex
	awaited      int64      // see countAwaited
	recentBytes  int64      // that were appended; each capture halves them
	erasing      sync.Mutex // held during Shared.Erase
	deadline     compactionDeadline
	limit        atomic.Pointer[leasedLimit]            // see LimitCompaction
	hold         atomic.Pointer[func() protocol.Offset] // see HoldCompaction
	passEnd      protocol.Offset                        // the highest end of a compaction in this process
	// epochsWritten is the history that leader-epoch-checkpoint holds.
	epochsWritten epochs
	captures      uint64 // so far
	closed        bool
	restoring     *restore        // nil while no Restore is under way
	futureLog     futureLog       // the target of a full re-replication
	buffers       [][]byte        // reused by Append
	begun         SegmentPosition // position in the active segment up to which write-back has been started
}

// View returns the latest published view. It may be called from any goroutine.
func (l *Log) View() *View { return l.view.Load() }

// Producers returns a copy of the producer table as of the last applied batch, for checking further batches.
func (l *Log) Producers() *Producers {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.producers.Clone()
}

// ExpireProducers drops the producers without an open transaction whose last record is older than before
// (milliseconds since the epoch), and returns their number. at is the log offset at which all replicas apply
// this expiry. If a snapshot transfer has brought the producer table further, the table already reflects the
// expiry, and the call does nothing.
func (l *Log) ExpireProducers(at protocol.Offset, before int64) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.producersEnd != at {
		return 0
	}
	expired := l.producers.Expire(before)
	if expired > 0 {
		l.publish()
	}
	return expired
}

// Reconfigure applies a changed configuration from the next append on. What names the log, and what it
// shares with others, does not change.
func (l *Log) Reconfigure(c Config) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.usable(); err != nil {
		return err
	}
	c = c.withDefaults()
	c.TopicID, c.Handles, c.shared, c.group = l.config.TopicID, l.config.Handles, l.config.shared, l.config.group
	c.Topic, c.Partition, c.Cache = l.config.Topic, l.config.Partition, l.config.Cache
	l.config = c
	l.producers.limit = c.MaxProducers
	l.files.indexInterval.Store(int64(c.IndexIntervalBytes))
	if l.futureLog.log != nil {
		return l.futureLog.log.Reconfigure(c)
	}
	return nil
}

// usable returns why the log cannot be written any more, nil if it can.
func (l *Log) usable() error {
	if l.closed {
		return ErrClosed
	}
	return l.files.failure()
}

// publish makes the current state visible to readers.
func (l *Log) publish() {
	v := &View{
		segments: l.segments, start: l.start, end: l.end, sealed: l.sealed, epochs: l.epochs,
		open: l.open, producers: l.producers.Len(),
		active: activeView{
			size: l.active.size, maxTimestamp: l.active.maxTimestamp, maxOffset: l.active.maxOffset,
			mark: l.active.current, index: l.active.indexes, behind: l.indexIsBehind(), tail: l.tail,
		},
		remote: l.remote, eviction: l.eviction, current: &l.view,
	}
	if len(l.retired) > 0 {
		v.retired = l.retired[0]
	}
	l.view.Store(v)
}

// last returns the active segment.
func (l *Log) last() *Segment { return l.segments[len(l.segments)-1] }

// Append adds committed batches to the end of the log and publishes a view that shows them. It writes only
// those that are not in the shared log. The batches must be stamped, verified and contiguous from the end of
// the log on; anything else is a bug of the caller and panics. The bytes are not kept.
//
// After an error nothing of the call is visible and the log takes no more writes; it has to be opened again.
// Durability comes from the write-ahead log and, later, from a flush.
func (l *Log) Append(batches []batch.Batch) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.append(batches, false)
}

// append writes batches. copied is set for batches from a snapshot transfer.
func (l *Log) append(batches []batch.Batch, copied bool) error {
	if err := l.usable(); err != nil {
		return err
	}
	if err := l.load(); err != nil {
		return l.files.fail(err)
	}
	start := l.start
	if len(batches) > 0 && l.beginsInside(batches[0]) {
		l.beginWith(batches[0])
	}
	for rest := batches; len(rest) > 0; {
		l.replay.skip(l)
		if l.shouldRoll(rest[0]) {
			if err := l.roll(); err != nil {
				return l.files.fail(err)
			}
		}
		if err := l.maybeDiverge(rest[0]); err != nil {
			return l.files.fail(err)
		}
		n, err := l.appendRun(rest, copied)
		if err != nil {
			return l.files.fail(err)
		}
		rest = rest[n:]
	}
	if l.start < start {
		l.start, l.epochs = start, l.epochs.from(start)
	}
	l.publish()
	return nil
}

// appendRun appends the batches that go to the active segment, one at least,
// and returns how many they were.
func (l *Log) appendRun(batches []batch.Batch, copied bool) (int, error) {
	at := l.active.size // of the first buffer
	n := 0
	for n < len(batches) && (n == 0 || !l.replay.pending(l) && !l.shouldRoll(batches[n])) {
		shared := !copied && l.leaveShared(batches[n])
		l.take(batches[n], copied)
		if shared {
			if err := l.write(at); err != nil {
				return 0, err
			}
			at = l.active.size
		} else {
			l.buffers = append(l.buffers, batches[n])
		}
		n++
	}
	return n, l.write(at)
}

// write writes the buffers to the active segment and empties them.
func (l *Log) write(at SegmentPosition) error {
	if len(l.buffers) == 0 {
		return nil
	}
	h, err := l.last().acquireForAppend()
	if err == nil {
		err = l.last().write(h, func() error {
			n, err := h.file.WritevAt(l.buffers, at)
			if err != nil {
				return err
			}
			return l.writeBack(h, at, at+SegmentPosition(n))
		})
		h.release()
	}
	clear(l.buffers)
	l.buffers = l.buffers[:0]
	if err != nil {
		return fmt.Errorf("append to %s at %d: %w", l.last().Name(), at, err)
	}
	return nil
}

// writeBackBytes is how much of a segment may be dirty in the page cache before write-back is started. So
// little does not delay an fsync of the WAL. If everything were left to the next flush,
// that fsync would occupy the disk for a second. Partitions that write less than this between
// two checkpoints cause no extra writes.
const writeBackBytes = 1 << 20

// writeBack starts asynchronous write-back once writeBackBytes have accumulated.
func (l *Log) writeBack(h *handle, from, to SegmentPosition) error {
	if l.begun > from { // another segment, or the log started over
		l.begun = from
	}
	if to-l.begun < writeBackBytes {
		return nil
	}
	begun := l.begun
	l.begun = to
	return h.file.WriteBack(begun, to-begun)
}

// take adds b to the log's metadata: epochs, indexes, transactions and producers. A batch from a snapshot
// transfer (copied) does not update the producers, because some may have expired since the previous batch,
// and the sender's compaction may have removed records.
func (l *Log) take(b batch.Batch, copied bool) {
	base, last, epoch := b.BaseOffset(), b.LastOffset(), b.LeaderEpoch()
	if base != l.end || last < base || b.Size() != len(b) {
		panic(fmt.Sprintf("BUG: got a batch of %d bytes (header: %d) with offsets %d to %d, want the next at %d",
			len(b), b.Size(), base, last, l.end))
	}
	latest := l.epochs.latest()
	if epoch < latest || epoch < 0 {
		panic(fmt.Sprintf("BUG: got leader epoch %d at offset %d, want %d or later", epoch, base, latest))
	}
	if epoch > latest {
		l.epochs = l.epochs.with(epoch, base)
	}
	l.mustSync(l.last())
	l.recentBytes += int64(len(b))
	l.tail = l.tail.with(int32(base-l.active.base), l.active.size)
	l.active.add(last, b.MaxTimestamp(), len(b), l.config.IndexIntervalBytes)
	if b.IsTransactional() {
		h := b.Header()
		if e, aborted := l.open.follow(&h, markerOf(b)); aborted {
			l.active.addAborted(e)
		}
	}
	if !copied && l.producersEnd == base {
		l.producers.Update(b)
		l.producersEnd = last + 1
	}
	l.end = last + 1
}

// mustSync has the next flush look at a segment.
func (l *Log) mustSync(s *Segment) {
	if n := len(l.unsynced); n == 0 || l.unsynced[n-1] != s && !slices.Contains(l.unsynced, s) {
		l.unsynced = append(l.unsynced, s)
	}
}

// indexIsBehind reports whether the index files may lack entries that are not in memory either.
func (l *Log) indexIsBehind() bool {
	return !l.loaded && l.active.sinceEntry > l.config.IndexIntervalBytes
}

// load makes sure that the index entries of the active segment are in memory. If damage hides some, the
// log stays unloaded, and the next batch begins a segment.
func (l *Log) load() error {
	if l.loaded {
		return nil
	}
	if l.active.current != (indexMark{}) || l.indexIsBehind() {
		sp := l.View().span(len(l.segments) - 1)
		x, err := sp.load(l.active.current)
		if _, partial := errors.AsType[*partialIndexError](err); partial {
			return nil
		}
		if err != nil {
			return err
		}
		// Clipped slices make the first append copy: the loaded index is shared with readers.
		l.active.indexes = indexes{slices.Clip(x.offsets), slices.Clip(x.times), slices.Clip(x.aborted)}
		if x.sinceEntry >= 0 {
			l.active.current, l.active.sinceEntry = x.mark(), x.sinceEntry
		}
		l.last().dropIndex()
	}
	l.loaded = true
	return nil
}

// shouldRoll reports whether a batch begins a new segment.
func (l *Log) shouldRoll(b batch.Batch) bool {
	a := &l.active
	if a.size == 0 {
		return false
	}
	if !l.loaded || a.size+int64(len(b)) > maxSegmentBytes || !a.fits(b.LastOffset()) {
		return true
	}
	if decided, roll := l.replay.decide(l, b); decided {
		return roll
	}
	aged := a.firstTimestamp >= 0 && b.MaxTimestamp()-a.firstTimestamp > l.config.rollAfterMs(a.base)
	return a.size+int64(len(b)) > l.config.SegmentBytes || aged || a.full(l.config.MaxIndexBytes) ||
		l.indexOverBudget()
}

// roll closes the active segment, which is not empty, and begins an empty one at the end of the log. Its
// file is made by the first append.
func (l *Log) roll() error {
	switch {
	case !l.replay.pending(l) && l.last().sharedRanges().fileBytes(l.active.size) == 0: // nothing to cut
	case len(l.replay.bases) == 0:
		if err := l.last().cutTo(l.active.size); err != nil {
			return err
		}
	case l.replay.size > l.active.size:
		l.keepLonger()
	}
	if err := l.seal(); err != nil {
		return err
	}
	return l.replay.follow(l)
}

// seal is roll without a look at the files.
func (l *Log) seal() error {
	s, a := l.last(), &l.active
	l.mustSync(s) // its index files lack something, however long ago the last append was
	if l.loaded {
		a.maybeAddTime()
		s.pinIndex(a.indexes, a.current)
	}
	s.info.Store(&sealedInfo{
		size: a.size, maxTimestamp: a.maxTimestamp, maxOffset: a.maxOffset, mark: a.current, known: true,
	})
	if len(s.sharedRanges()) == 0 {
		l.files.manifestWanted.Add(1)
	}
	l.countIndex(0)
	l.sealed += a.size
	l.segments = append(l.segments[:len(l.segments):len(l.segments)], newSegment(l.files, l.end))
	l.active, l.loaded = newIndexBuilder(l.end), true
	l.tail = nil
	return l.files.removeObsoleteAt(l.end)
}
