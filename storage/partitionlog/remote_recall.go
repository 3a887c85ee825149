package partitionlog

import (
	"fmt"
	"hash/crc32"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Recall asks for something from the bucket: the index of a remote segment, or a range of its batches. It is
// answered by a Store that succeeds, or by Refuse; readers wait until then. One goroutine at a time uses it.
type Recall struct {
	Position, Bytes int64 // in the segment; nothing for an index

	key       partKey
	part      partEntry
	aborted   abortedIndex
	inherited bool
	cache     *PartCache
	entry     *cacheEntry
	name      string        // what the name of its file begins with
	awaited   bool          // guarded by the lock of the cache
	displaced []*cachedPart // whose room it has
}

// Segment returns what the recall is about.
func (r *Recall) Segment() (Origin, RemoteID) { return r.key.Origin, r.key.RemoteID }

// Index tells whether it wants the index.
func (r *Recall) Index() bool { return r.key.part == theIndex }

// Awaited tells whether a reader has come to it. Until then it is read ahead.
func (r *Recall) Awaited() bool {
	r.cache.mu.Lock()
	defer r.cache.mu.Unlock()
	return r.awaited
}

// SameAs tells whether another recall asks for the same bytes.
func (r *Recall) SameAs(other *Recall) bool { return r.key == other.key }

// NeededBy tells whether a view of the partition still has the records that the recall is about.
func (r *Recall) NeededBy(v *View) bool {
	segments := v.remote.between(r.key.End-1, r.key.End)
	return len(segments) > 0 && segments[0].RemoteID == r.key.RemoteID && (r.Index() || r.part.end > v.Start())
}

// Check returns ErrChanged unless the bucket has sent what was uploaded. It also works after the recall has
// ended.
func (r *Recall) Check(data []byte) error {
	if r.Index() {
		_, err := decodeRemoteIndex(data, r.key.RemoteID)
		return err
	}
	if int64(len(data)) != r.Bytes || crc32.Checksum(data, castagnoli) != r.part.crc {
		return ErrChanged
	}
	return nil
}

// Store checks what the bucket has sent and hands it to the readers. It may change data, and does not keep
// those of a part. After an error, such as ErrChanged or one of the disk, the recall is still open.
func (r *Recall) Store(data []byte) error {
	if r.Index() {
		index, err := decodeRemoteIndex(data, r.key.RemoteID)
		if err == nil {
			r.cache.arrive(r.entry, index, nil, nil)
		}
		return err
	}
	if err := r.Check(data); err != nil {
		return err
	}
	r.makeRoom()
	part, err := r.describe(data)
	if err != nil {
		return err
	}
	if err := part.write(data); err != nil {
		return fmt.Errorf("keep it in the cache: %w", err)
	}
	r.cache.arrive(r.entry, nil, part, nil)
	return nil
}

// Refuse ends the recall: for a moment readers get the error.
func (r *Recall) Refuse(err error) {
	r.makeRoom()
	r.cache.arrive(r.entry, nil, nil, err)
}

// makeRoom removes the files that this one takes the place of.
func (r *Recall) makeRoom() {
	for _, part := range r.displaced {
		part.remove()
	}
	r.displaced = nil
}

// cachedPart is a part of a remote segment in a file. It is a log of one closed segment, so it is searched
// and sent by the code that does that for local ones.
type cachedPart struct {
	key     partKey
	view    View
	aborted abortedIndex // of the whole remote segment
}

// describe returns the part that has these batches, with their indexes.
func (r *Recall) describe(data []byte) (*cachedPart, error) {
	p := &cachedPart{key: r.key, aborted: r.aborted}
	b, next := newIndexBuilder(r.part.base), r.part.base
	for len(data) > 0 {
		h, ok := batch.PeekHeader(data)
		if !ok || h.Size > len(data) || h.BaseOffset != next || !b.fits(h.LastOffset) {
			return nil, ErrChanged
		}
		if r.inherited {
			h.LeaderEpoch = 0
			batch.Batch(data).Stamp(h.BaseOffset, 0)
		}
		if h.LeaderEpoch > p.view.epochs.latest() {
			p.view.epochs = p.view.epochs.with(h.LeaderEpoch, h.BaseOffset)
		}
		b.addHeader(&h, defaultIndexIntervalBytes)
		data, next = data[h.Size:], h.NextOffset()
	}
	if next != r.part.end {
		return nil, ErrChanged
	}
	b.maybeAddTime()
	f := &files{fs: r.cache.fs, dir: r.cache.dir, prefix: r.name, handles: r.cache.handles, part: p}
	s := newSegment(f, r.part.base)
	s.readOnly = true
	s.pinIndex(b.indexes, b.current)
	s.info.Store(&sealedInfo{
		size: b.size, maxTimestamp: b.maxTimestamp, maxOffset: b.maxOffset, mark: b.current, known: true,
	})
	p.view.segments = []*Segment{s, newSegment(f, next)}
	p.view.start, p.view.end, p.view.stable, p.view.sealed = r.part.base, next, next, b.size
	p.view.active.maxTimestamp = batch.NoTimestamp
	return p, nil
}

// write makes the file, or leaves none. It is never synced: no later process reads it.
func (p *cachedPart) write(data []byte) error {
	s := p.view.segments[0]
	file, err := s.files.fs.Create(s.Name())
	if err != nil {
		return err
	}
	_, err = file.WriteAt(data, 0)
	if closed := file.Close(); err == nil {
		err = closed
	}
	if err != nil {
		p.remove()
	}
	return err
}

// remove removes the file. Readers that have it open keep it, others look into the cache again.
func (p *cachedPart) remove() {
	s := p.view.segments[0]
	s.replaced.Store(true)
	_ = s.remove() // what stays goes at the next start
}

// from returns the view of the part in a log that starts at an offset.
func (p *cachedPart) from(start protocol.Offset) *View {
	if start <= p.view.start {
		return &p.view
	}
	cut := p.view
	cut.start = start
	return &cut
}

// abortedFrom returns the aborted transactions that may have records in the part from an offset on.
func (p *cachedPart) abortedFrom(from protocol.Offset) []AbortedTransaction {
	return p.aborted.between(from, p.view.end)
}
