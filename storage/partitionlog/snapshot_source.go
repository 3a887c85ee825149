package partitionlog

import (
	"fmt"
	"io"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
)

// Have returns the request for a snapshot transfer, which another replica passes to OpenSnapshot. It holds
// the end of this log, since the records below it are the same on all replicas. During a full re-replication
// it holds the end of the future log.
func (l *Log) Have() []byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.futureLog.log != nil {
		return l.futureLog.log.Have()
	}
	h := l.have()
	return h.encode()
}

func (l *Log) have() have {
	h := have{topicID: l.config.TopicID, end: l.end, epoch: protocol.NoLeaderEpoch}
	if l.end > l.start {
		h.epoch = l.epochs.At(l.end - 1)
	}
	return h
}

// OpenSnapshot starts the sending side of a snapshot transfer. It returns a SnapshotSource for the batches
// that the receiver lacks, up to the current end of the log. have is the result of the receiver's Have; nil
// requests the whole log.
//
// OpenSnapshot touches no file, and the source may be read concurrently with appends. The source fails if
// retention deletes data that it has yet to read. Until it is closed, compaction keeps tombstones and markers
// (compaction_purge.go).
func (l *Log) OpenSnapshot(have []byte) (*SnapshotSource, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.usable(); err != nil {
		return nil, err
	}
	s := &SnapshotSource{files: l.files, view: l.View(), limit: maxChunkBytes}
	s.producers = new(l.producers.table.Clone())
	s.header = header{
		topicID: l.config.TopicID, start: l.start, end: l.end, producersEnd: l.producers.end, epochs: l.epochs,
		purged: l.files.purge.purged(), remote: l.remote, evictTo: l.eviction.allowed,
	}
	s.next = l.start
	if have == nil {
		return s.hold(&l.files.purge), nil
	}
	h, err := decodeHave(have)
	if err != nil {
		return nil, err
	}
	if err := s.checkReceiver(h); err != nil {
		return nil, fmt.Errorf("share %s: %w", l.files.dir, err)
	}
	if planted.ShortRange && s.header.end > h.end+1 {
		s.header.end--
	}
	if h.recopy {
		s.preface = encodeCompacted(l.files.reached().Compacted)
	}
	if s.header.full = h.end > l.start && max(h.end, h.compacted) < s.header.purged; !s.header.full {
		s.next = min(max(h.end, l.start), l.end)
	}
	return s.hold(&l.files.purge), nil
}

// SnapshotSource produces the chunks of a snapshot transfer: a header, the batches, and the producer table.
// It is not safe for concurrent use.
type SnapshotSource struct {
	files     *files
	view      *View // nil once it is closed
	header    header
	producers *producers.Table
	limit     int             // of a chunk in bytes, unless a single batch is larger
	next      protocol.Offset // of the next record
	want      protocol.Offset // of the next batch: below next only if the log start cuts the first one
	preface   []byte          // the chunk before the header, until it is sent
	begun     bool
	table     []byte // the rest of the encoded producers
	encoded   bool
	purge     *purge // nil once it is closed
	purges    uint64 // how often the log had been purged
}

// hold keeps compaction from purging until the SnapshotSource is closed.
func (s *SnapshotSource) hold(p *purge) *SnapshotSource {
	p.sources.Add(1)
	s.purge, s.purges = p, p.times.Load()
	return s
}

// missed reports whether compaction has purged anything at or after from since the source was opened.
func (s *SnapshotSource) missed(from protocol.Offset) bool {
	return s.purge.times.Load() != s.purges && s.purge.purged() > from
}

// checkReceiver rejects a receiver that has another topic or whose log diverges from this one. Both logs hold
// only committed records, so a divergence means that a safety guarantee was broken, and a transfer would hide
// that.
func (s *SnapshotSource) checkReceiver(h have) error {
	if h.topicID != s.header.topicID {
		return fmt.Errorf("the replica holds topic %s, not %s",
			format.TopicIDText(h.topicID), format.TopicIDText(s.header.topicID))
	}
	if h.end <= s.header.start || h.end > s.header.end || h.epoch == protocol.NoLeaderEpoch {
		return nil
	}
	if epoch := s.header.epochs.At(h.end - 1); epoch != h.epoch {
		return fmt.Errorf("the logs diverge: offset %d has epoch %d there and %d here", h.end-1, h.epoch, epoch)
	}
	return nil
}

// Next returns the next chunk, which belongs to the caller, and io.EOF after the last one. Errors:
// ErrOffsetOutOfRange if retention was faster, errPurged if compaction was, errReplaced if the log was opened
// again and has other segments, a *CorruptError if a batch is damaged, a failed read.
func (s *SnapshotSource) Next() ([]byte, error) {
	switch {
	case s.view == nil:
		return nil, ErrClosed
	case s.preface != nil:
		chunk := s.preface
		s.preface = nil
		return chunk, nil
	case !s.begun:
		return s.first()
	case s.next < s.header.end:
		return s.batches()
	case !s.encoded:
		s.table, s.encoded = producers.EncodeSnapshot(s.producers), true
		s.producers = nil
		return s.producersChunk(), nil
	case len(s.table) > 0:
		return s.producersChunk(), nil
	}
	return nil, io.EOF
}

// Close releases the log.
func (s *SnapshotSource) Close() {
	if s.purge != nil {
		s.purge.sources.Add(-1)
	}
	s.files, s.view, s.producers, s.table, s.purge = nil, nil, nil, nil, nil
}

// first returns the header chunk. If the log start lies inside the first batch, the transfer begins at the
// base offset of that batch. That holds for a filler too, because the log start may be in the middle of a
// batch that another replica still has. A filler is cut only at the end of the receiver's log, which is
// always a batch boundary.
func (s *SnapshotSource) first() ([]byte, error) {
	s.header.from = s.next
	if s.next < s.header.end {
		q := query{from: s.next, to: s.view.end, maxBytes: 1, atLeastOne: true, isCopied: true}
		r, err := s.view.readAnywhere(q)
		if err != nil {
			return nil, err
		}
		defer r.Release()
		var head [batch.HeaderSize]byte
		if _, err := r.ReadAt(head[:], 0); err != nil {
			return nil, fmt.Errorf("read %s at %d: %w", r.Segment.Name(), r.Position, err)
		}
		if h, ok := batch.PeekHeader(head[:]); ok && (s.next == s.header.start || !h.IsFiller()) {
			s.header.from = h.BaseOffset
		}
	}
	s.begun, s.want = true, s.header.from
	return s.header.encode(), nil
}

// batches returns as many whole batches as fit, one at least.
func (s *SnapshotSource) batches() ([]byte, error) {
	q := query{from: s.next, to: s.view.end, maxBytes: s.limit - chunkOverhead, atLeastOne: true, isCopied: true}
	r, err := s.view.readAnywhere(q)
	if err != nil {
		return nil, err
	}
	defer r.Release()
	chunk := newChunk(chunkBatches, int(r.Length))
	body := chunk[len(chunk) : len(chunk)+int(r.Length)]
	if _, err := r.ReadAt(body, 0); err != nil {
		return nil, fmt.Errorf("read %s at %d: %w", r.Segment.Name(), r.Position, err)
	}
	if s.missed(s.next) {
		return nil, errPurged
	}
	fillFrom(body, s.want)
	whole, mapped := 0, s.files.mappedForCopies()
	for whole < len(body) {
		h, ok := batch.PeekHeader(body[whole:])
		if !ok || h.Size > len(body)-whole {
			break
		}
		if h.IsFiller() && h.BaseOffset < mapped {
			copy(body[whole:], batch.CompactedFiller(h.BaseOffset, h.LastOffset, h.LeaderEpoch))
		}
		whole += h.Size
		s.next = h.NextOffset()
		s.want = s.next
	}
	if whole == 0 {
		return nil, r.Segment.corrupt(r.Position, "no batch header")
	}
	return format.WithChecksum(chunk[:len(chunk)+whole]), nil
}

// fillFrom shortens a filler at the beginning of data so that it starts at from. One filler of the sender may
// cover several batches of the receiver, whose log may end between two of them.
func fillFrom(data []byte, from protocol.Offset) {
	h, ok := batch.PeekHeader(data)
	if ok && h.IsFiller() && h.BaseOffset < from && h.LastOffset >= from {
		filler := batch.Filler
		if batch.ShowsCompaction(&h) {
			filler = batch.CompactedFiller
		}
		copy(data, filler(from, h.LastOffset, h.LeaderEpoch))
	}
}

// producersChunk returns the next part of the producer table.
func (s *SnapshotSource) producersChunk() []byte {
	n := min(len(s.table), s.limit-chunkOverhead-1)
	chunk := append(newChunk(chunkProducers, 1+n), format.Flag(n == len(s.table)))
	chunk = append(chunk, s.table[:n]...)
	s.table = s.table[n:]
	return format.WithChecksum(chunk)
}
