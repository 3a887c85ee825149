package partitionlog

import (
	"encoding/binary"
	"errors"
	"io"
	"path"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Recopy fills a future log that is to replace a damaged log, which stays in use meanwhile. It takes snapshot
// transfers from any replicas, each of which continues where the last one stopped. Finish returns a State.
// Once that is in the WAL, Open promotes the future log; until then Open deletes it.
//
// A sender may have purged tombstones beyond the end of the copy (compaction_purge.go). It can still continue
// if all earlier senders had compacted past its purged offset, since the copy then has no record that these
// tombstones delete. Otherwise the copy starts again.
//
// A Recopy belongs to the owner of the damaged log, who discards it before any other transfer.
type Recopy struct {
	fs      vfs.FS
	dir     string
	config  Config
	number  format.FutureID
	damaged *Log // nil if it cannot be opened
	log     *Log // nil until the first header

	compacted protocol.Offset // the least among the senders of the batches in log
	sender    protocol.Offset // the compacted offset of the present sender
	furthest  int64           // see Shared.noteProgress
}

// NewRecopy returns a Recopy for a log that Open cannot open with the same arguments.
func NewRecopy(fs vfs.FS, dir string, c Config, from State) (*Recopy, error) {
	s, err := format.DecodeState(from)
	return &Recopy{fs: fs, dir: dir, config: c, number: s.Future.Other()}, err
}

// NewShardCopy returns a Recopy of a log that is in another place than dir, to which it is to move. Finish
// may be called after each transfer; only its last State is valid.
func NewShardCopy(fs vfs.FS, dir string, c Config) *Recopy {
	c.shared = nil // Its progress is not that of a repair.
	return &Recopy{fs: fs, dir: dir, config: c, number: format.NoFuture.Other()}
}

// BeginRecopy returns a Recopy for an open log. No State of Restored may be on its way to the WAL.
func BeginRecopy(l *Log) *Recopy {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.futureLog.abort()
	l.futureLog.whole = 0
	return &Recopy{
		fs: l.files.fs, dir: l.files.dir, config: l.config, number: l.futureLog.opened.Other(), damaged: l,
	}
}

// Progress returns the end of the copy and its size in bytes.
func (r *Recopy) Progress() (end protocol.Offset, size int64) {
	if r.log == nil {
		return 0, 0
	}
	return r.log.View().End(), r.log.View().Size()
}

// Have returns the argument for the OpenSnapshot of the next sender.
func (r *Recopy) Have() []byte {
	h := r.have()
	return h.encode()
}

func (r *Recopy) have() have {
	h := have{topicID: r.config.TopicID, epoch: protocol.NoLeaderEpoch}
	if r.log != nil {
		h = r.log.have()
		if len(r.log.producers.open) == 0 { // The sender may have purged the marker of an open transaction.
			h.compacted = r.compacted
		}
	}
	h.recopy = true
	return h
}

func encodeCompacted(offset protocol.Offset) []byte {
	return format.WithChecksum(format.AppendUvarints(newChunk(chunkCompacted, binary.MaxVarintLen64), offset))
}

// Restore is like Log.Restore. After any error a new transfer may follow.
func (r *Recopy) Restore(chunk []byte, first bool) error {
	return r.checked(r.restore(chunk, first))
}

// checked discards a copy that has failed to write.
func (r *Recopy) checked(err error) error {
	if err != nil && r.log != nil && r.log.usable() != nil {
		return errors.Join(err, r.Discard())
	}
	return err
}

func (r *Recopy) restore(chunk []byte, first bool) error {
	if first {
		r.sender = 0
	}
	kind, body, err := openChunk(chunk)
	switch {
	case err != nil:
		return err
	case kind == chunkCompacted:
		d := format.NewDecoder(body)
		if r.sender = d.Offset(); !d.Done() {
			return snapshotError("a compacted offset of %d bytes", len(body))
		}
		return nil
	case isHeader(kind):
		if err := r.begin(kind, body); err != nil {
			return err
		}
	case r.log == nil:
		return snapshotError("a chunk of kind %d comes without a header", kind)
	case kind == chunkBatches:
		r.compacted = min(r.compacted, r.sender)
	}
	err = r.log.Restore(chunk, isHeader(kind))
	r.config.shared.noteProgress(int64(r.log.View().End()), &r.furthest)
	return err
}

// begin opens an empty future log, unless the transfer of a header continues the present one.
func (r *Recopy) begin(kind byte, body []byte) error {
	h, err := r.checkHeader(kind, body)
	if err != nil || r.log != nil && !h.full && h.from <= r.log.end {
		return err
	}
	r.Close()
	r.compacted = beyondAll
	r.log, err = openFuture(r.fs, r.number.Dir(r.dir), r.config)
	return err
}

func (r *Recopy) checkHeader(kind byte, body []byte) (header, error) {
	if r.damaged == nil {
		return decodeHeader(kind, body)
	}
	r.damaged.mu.Lock()
	defer r.damaged.mu.Unlock()
	h, err := r.damaged.checkHeader(kind, body)
	if err != nil {
		return h, err
	}
	return h, r.damaged.checkReplaceable(&h)
}

// Finish makes the copy durable, and returns its State. If the damaged log is open, the copy first takes from
// it the batches that it lacks, and the producers; so the State can replace a checkpoint of that log.
// If these batches exceed limit bytes, the State is nil and the caller calls again.
func (r *Recopy) Finish(limit int) (State, error) {
	if r.damaged != nil {
		if complete, err := r.takeRest(limit); !complete {
			return nil, r.checked(err)
		}
	}
	if r.log == nil {
		return nil, snapshotError("it has no header")
	}
	copied, err := r.log.Restored()
	if err != nil {
		return nil, r.checked(err)
	}
	s, err := format.DecodeState(copied)
	if err != nil {
		return nil, err
	}
	s.Future = r.number
	return s.Encode(), r.keepForeign()
}

// takeRest runs a transfer from the damaged log.
func (r *Recopy) takeRest(limit int) (complete bool, err error) {
	h := r.have()
	source, err := r.damaged.OpenSnapshot(h.encode())
	if err != nil {
		return false, err
	}
	defer source.Close()
	if source.header.full {
		return false, errPurged
	}
	for first := true; limit > 0 || source.next >= source.header.end; first = false {
		chunk, err := source.Next()
		if errors.Is(err, io.EOF) {
			return true, nil
		}
		if err == nil {
			err = r.restore(chunk, first)
		}
		if err != nil {
			return false, err
		}
		if chunk[1] == chunkBatches {
			limit -= len(chunk)
		}
	}
	return false, r.log.local.syncRestored(r.log.config.indexLag)
}

// keepForeign sets the old directory aside if it names another topic, since a promotion would delete it.
func (r *Recopy) keepForeign() error {
	id, err := TopicIDOf(r.fs, r.dir)
	if r.damaged != nil || err != nil || id == r.config.TopicID {
		return nil
	}
	if _, err := setAside(r.fs, r.dir, strayMark(r.dir, id)); err != nil {
		return err
	}
	return r.fs.SyncDir(path.Dir(r.dir))
}

// Close releases the files of the copy, and leaves them on the disk.
func (r *Recopy) Close() {
	if r.log != nil {
		r.log.abandon()
		r.log = nil
	}
}

// Discard deletes the copy. It must not be called once Finish has returned a State.
func (r *Recopy) Discard() error {
	r.Close()
	return removeIfPresent(r.fs, r.number.Dir(r.dir))
}
