package partitionlog

import (
	"errors"
	"sync/atomic"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Most records that compaction removes are still represented by a later record of the key. There are two
// exceptions: a tombstone is removed when its delete horizon has passed, and a transaction marker when none
// of the records of its transaction is left either (KIP-534). A replica that was away meanwhile and receives
// only the batches after its end never learns of them:
//
//	it has       a = 1                             and would keep what was deleted
//	             P: b = 2, a transaction's         and would show, or count, what was aborted
//	purged here  a deleted | abort of P
//
// Kafka relies on delete.retention.ms being longer than any replica is away. Here the log remembers the
// offset below which such things have been purged. A replica that ends below it gets the whole log again
// (snapshot_future_log.go).
//
// A purge during a snapshot transfer could be missed in the same way. So nothing is purged while a
// SnapshotSource is open. If a compaction that was already running purges something, the SnapshotSource
// fails.

// purge tracks the purged tombstones and markers of a log. The zero value means that nothing has been purged.
type purge struct {
	below   atomic.Int64  // offset after the last thing that was purged
	times   atomic.Uint64 // how often segments were swapped for ones from which something is purged
	sources atomic.Int32  // number of open snapshot sources
}

// errPurged ends a SnapshotSource. The receiver needs a new transfer, starting from what it has by then.
var errPurged = errors.New("compaction has purged tombstones or markers that were still to be sent")

// purged returns the offset below which tombstones and markers may have gone, 0 if none has.
func (p *purge) purged() protocol.Offset { return protocol.Offset(p.below.Load()) }

// raise notes that they have gone below an offset.
func (p *purge) raise(offset protocol.Offset) {
	for before := p.below.Load(); before < int64(offset); before = p.below.Load() {
		if p.below.CompareAndSwap(before, int64(offset)) {
			return
		}
	}
}

// allowed reports whether anything may be purged now.
func (p *purge) allowed() bool { return p.sources.Load() == 0 }

// markPurged creates chronik-purged for a log that is purged below an offset. A field of the State would keep
// older releases from opening the log. The caller holds files.noting, or is Open.
func (f *files) markPurged(below protocol.Offset) error {
	if below == 0 || f.marked {
		return nil
	}
	err := f.create(format.NamePurged, nil)
	f.marked = err == nil
	return err
}

// notePurged durably records that the sender of a snapshot transfer has purged its log below offset. The rest
// of chronik-compaction is kept, since a compaction may be running.
func (f *files) notePurged(offset protocol.Offset) error {
	if offset <= f.purge.purged() {
		return nil
	}
	f.purge.raise(offset)
	if err := f.rewriteProgress(); err != nil {
		return f.fail(err)
	}
	return nil
}

// A snapshot transfer does not say how far its sender has compacted. So any record that a compacted log has
// received may have replaced an earlier one, and the log cannot be truncated below the end of the transfer.
// That offset is the content of chronik-purged, of which older releases know only whether it exists:
//
//	version         uint8    1
//	received up to  varint
//	CRC-32C         uint32   of everything before
//
// An empty file stands for 0.
const (
	receivedVersion  = 1
	maxReceivedBytes = 64
)

// noteReceived durably records the end of a snapshot transfer, before the log takes any of its records.
func (f *files) noteReceived(end protocol.Offset) error {
	if end <= protocol.Offset(f.received.Load()) {
		return nil
	}
	err := f.rewriteProgress() // Without that file, chronik-purged would say that everything may be purged.
	if err == nil {
		err = f.writeReceived(end)
	}
	if err != nil {
		return f.fail(err)
	}
	return nil
}

func (f *files) writeReceived(end protocol.Offset) error {
	f.noting.Lock()
	defer f.noting.Unlock()
	f.received.Store(int64(end))
	data := format.WithChecksum(format.AppendUvarints([]byte{receivedVersion}, end))
	err := f.replaceDurably(format.NamePurged, data)
	f.marked = f.marked || err == nil
	return err
}

// readReceived takes the whole log for received if the file is damaged.
func (o *opening) readReceived() error {
	f := o.log.files
	if !o.named[format.NamePurged] {
		return nil
	}
	data, err := vfs.ReadFile(f.fs, f.path(format.NamePurged), maxReceivedBytes)
	if err != nil && !isLost(err) || err == nil && len(data) == 0 {
		return err
	}
	d := format.Checked(data, receivedVersion)
	end := d.Offset()
	if !d.Done() {
		end = o.state.End
	}
	f.received.Store(int64(end))
	return nil
}
