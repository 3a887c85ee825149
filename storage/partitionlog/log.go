package partitionlog

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
)

// Log is the log of one partition replica. Its methods belong to one owner, the applier, except View, which
// anybody may call.
//
// It holds the lock, the offsets and the leader epochs, and passes each call on to its parts. No part knows
// the Log, and none publishes a view.
type Log struct {
	// mu is held by the owner in each of its calls, by ConfirmRemote, by a Sort, and by a compaction while it
	// swaps segments.
	mu     liveness.Mutex
	files  *files
	config Config
	view   atomic.Pointer[View]

	start, end protocol.Offset // start is that of the local part
	epochs     format.Epochs
	// epochsWritten is the history that leader-epoch-checkpoint holds.
	epochsWritten format.Epochs
	captures      uint64 // so far

	local     localLog
	producers producerTracker
	remote    *RemoteTable // what is in a bucket
	eviction  eviction
	deadline  compactionDeadline
	limits    compactionLimits
	restoring *restore  // nil while no Restore is under way
	futureLog futureLog // the target of a full re-replication

	erasing    sync.Mutex // held during Shared.Erase
	installing bool       // see SnapshotSettled
	closed     bool
}

// View returns the latest published view. It may be called from any goroutine.
func (l *Log) View() *View { return l.view.Load() }

// These are the types of the producer table that callers need.
type (
	Producers         = producers.Table
	BatchMeta         = producers.Batch
	TransactionMarker = producers.TransactionMarker
	Producer          = producers.Producer
)

// Producers returns a copy of the producer table as of the last applied batch, for checking further batches.
func (l *Log) Producers() *Producers {
	l.mu.Lock()
	defer l.mu.Unlock()
	return new(l.producers.table.Clone())
}

// ExpireProducers drops the producers without an open transaction whose last record is older than before
// (milliseconds since the epoch), and returns their number. at is the log offset at which all replicas apply
// this expiry. If a snapshot transfer has brought the producer table further, the table already reflects the
// expiry, and the call does nothing.
func (l *Log) ExpireProducers(at protocol.Offset, before int64) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.producers.end != at {
		return 0
	}
	expired := l.producers.table.Expire(before)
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
	c = WithDefaults(c)
	c.TopicID, c.Handles, c.shared, c.group = l.config.TopicID, l.config.Handles, l.config.shared, l.config.group
	c.Topic, c.Partition, c.Cache = l.config.Topic, l.config.Partition, l.config.Cache
	l.config = c
	l.producers.table.Limit = c.MaxProducers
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
	a := &l.local.active
	v := &View{
		segments: l.local.segments, start: l.start, end: l.end, sealed: l.local.sealed, epochs: l.epochs,
		open: l.producers.open, producers: l.producers.table.Len(),
		active: activeView{
			size: a.Size, maxTimestamp: a.MaxTimestamp, maxOffset: a.MaxOffset, mark: a.Current, index: a.Indexes,
			behind: a.indexIsBehind(l.config.IndexIntervalBytes), tail: a.tail,
		},
		remote: l.remote, eviction: l.eviction, current: &l.view,
	}
	if len(l.local.retired) > 0 {
		v.retired = l.local.retired[0]
	}
	l.view.Store(v)
}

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
	if err := l.local.load(l.View()); err != nil {
		return l.files.fail(err)
	}
	start := l.start
	if len(batches) > 0 && l.logEnd().isInside(batches[0]) {
		l.beginWith(batches[0])
	}
	for rest := batches; len(rest) > 0; {
		l.local.replay.skip(l.files, l.end)
		if l.local.shouldRoll(rest[0], &l.config) {
			if err := l.local.roll(l.end); err != nil {
				return l.files.fail(err)
			}
		}
		if err := l.local.maybeDiverge(rest[0], l.end); err != nil {
			return l.files.fail(err)
		}
		n, err := l.appendRun(rest, copied)
		if err != nil {
			return l.files.fail(err)
		}
		rest = rest[n:]
	}
	if l.start < start {
		l.start, l.epochs = start, l.epochs.From(start)
	}
	l.publish()
	return nil
}

// appendRun appends the batches that go to the active segment, one at least,
// and returns how many they were.
func (l *Log) appendRun(batches []batch.Batch, copied bool) (int, error) {
	local, active := &l.local, &l.local.active
	at := active.Size // of the first buffer
	n := 0
	for n < len(batches) && (n == 0 || !local.replaying() && !local.shouldRoll(batches[n], &l.config)) {
		shared := !copied && local.leaveShared(batches[n], l.config.Compact)
		l.take(batches[n], copied)
		if shared {
			if err := active.write(local.last(), at); err != nil {
				return 0, err
			}
			at = active.Size
		} else {
			active.buffers = append(active.buffers, batches[n])
		}
		n++
	}
	return n, active.write(local.last(), at)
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
	latest := l.epochs.Latest()
	if epoch < latest || epoch < 0 {
		panic(fmt.Sprintf("BUG: got leader epoch %d at offset %d, want %d or later", epoch, base, latest))
	}
	if epoch > latest {
		l.epochs = l.epochs.With(epoch, base)
	}
	l.local.add(b, l.config.IndexIntervalBytes)
	if entry, aborted := l.producers.open.FollowBatch(b); aborted {
		l.local.active.AddAborted(entry)
	}
	if !copied {
		l.producers.update(b)
	}
	l.end = last + 1
}

// Close ends the owner's use of the log. Nothing is synced: the write-ahead log has everything that is not in
// a checkpoint. Views stay readable, and files that are being sent stay open until that is done.
func (l *Log) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unregister()
	l.files.disown(false)
	l.closed = true
	l.futureLog.abort()
	for _, s := range slices.Concat(l.local.segments, l.local.retired) {
		s.closeFile()
	}
	return nil
}

// Delete ends the owner's use of the log and removes it from the disk, see Remove.
func (l *Log) Delete() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unregister()
	l.files.disown(true)
	l.closed = true
	l.futureLog.abort()
	for _, s := range append(l.local.retired, l.local.segments...) {
		s.opening.Lock()
		s.gone.Store(true)
		s.opening.Unlock()
		s.closeFile()
		s.dropIndex()
	}
	return Remove(l.files.fs, l.files.dir, l.config.TopicID)
}
