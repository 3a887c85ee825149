package partitionlog

import (
	"fmt"
	"hash/crc32"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// RemoteFetch is a request to download the index or one part of a remote segment (remote fetch, KIP-405). The
// PartCache creates it on a miss, and actors/partition/remotefetch serves it. It ends with a successful Store
// or with Refuse; readers wait until then. Only one goroutine at a time may use it.
type RemoteFetch struct {
	Position, Bytes int64 // byte range in the segment; zero for an index

	key     partKey
	part    partEntry
	aborted format.AbortedIndex
	adopted bool
	start   protocol.Offset // of the log
	cache   *PartCache
	entry   *cacheEntry
	name    string        // prefix of the name of the cache file
	awaited bool          // guarded by the lock of the cache
	evicted []*cachedPart // parts that were evicted for this one, whose files must be deleted
}

// Segment returns the partition and the remote segment to read from.
func (r *RemoteFetch) Segment() (Origin, RemoteID) { return r.key.Origin, r.key.RemoteID }

// Index reports whether r requests the index of the segment rather than a part.
func (r *RemoteFetch) Index() bool { return r.key.part == indexPart }

// Awaited reports whether a reader waits for r. Otherwise r is a read-ahead.
func (r *RemoteFetch) Awaited() bool {
	r.cache.mu.Lock()
	defer r.cache.mu.Unlock()
	return r.awaited
}

// SameAs reports whether another fetch asks for the same bytes.
func (r *RemoteFetch) SameAs(other *RemoteFetch) bool { return r.key == other.key }

// NeededBy reports whether a view of the partition still has the records that the fetch is about.
func (r *RemoteFetch) NeededBy(v *View) bool {
	segments := v.remote.Between(r.key.End-1, r.key.End)
	return len(segments) > 0 && segments[0].RemoteID == r.key.RemoteID && (r.Index() || r.part.end > v.Start())
}

// Check returns ErrChanged unless the bucket has sent what was uploaded. It also works after the fetch has
// ended.
func (r *RemoteFetch) Check(data []byte) error {
	if r.Index() {
		_, err := decodeRemoteIndex(data, r.key.RemoteID)
		return err
	}
	if int64(len(data)) != r.Bytes || crc32.Checksum(data, format.Castagnoli) != r.part.crc {
		return ErrChanged
	}
	return nil
}

// Store verifies the downloaded data, caches it and wakes the readers. It may modify data, and retains data
// only for an index. After an error, such as ErrChanged or a disk error, the fetch is still pending.
func (r *RemoteFetch) Store(data []byte) error {
	if r.Index() {
		index, err := decodeRemoteIndex(data, r.key.RemoteID)
		if err == nil {
			r.cache.complete(r.entry, index, nil, nil)
		}
		return err
	}
	if err := r.Check(data); err != nil {
		return err
	}
	r.removeEvicted()
	data = withoutRecordsBelow(r.start, data)
	part, err := r.describe(data)
	if err != nil {
		return err
	}
	if err := part.write(data); err != nil {
		return fmt.Errorf("keep it in the cache: %w", err)
	}
	r.cache.complete(r.entry, nil, part, nil)
	return nil
}

// withoutRecordsBelow returns batches with the same offsets and without the deleted records. A cut batch that
// cannot be decoded stays whole.
func withoutRecordsBelow(start protocol.Offset, data []byte) []byte {
	var head []byte
	for {
		h, ok := batch.PeekHeader(data)
		if !ok || h.Size > len(data) || h.BaseOffset >= start {
			break
		}
		b := batch.Batch(data[:h.Size])
		if h.LastOffset < start {
			b = batch.Filler(h.BaseOffset, h.LastOffset, h.LeaderEpoch)
		} else if rest, err := b.From(start); err == nil {
			b = rest
		}
		head, data = append(head, b...), data[h.Size:]
	}
	if head == nil {
		return data
	}
	return append(head, data...)
}

// Refuse fails the fetch. Readers get err until the cache entry expires, two ticks later.
func (r *RemoteFetch) Refuse(err error) {
	r.removeEvicted()
	r.cache.complete(r.entry, nil, nil, err)
}

// removeEvicted deletes the files of the parts that were evicted for r.
func (r *RemoteFetch) removeEvicted() {
	for _, part := range r.evicted {
		part.remove()
	}
	r.evicted = nil
}

// cachedPart is a part of a remote segment in a file. It is a log of one closed segment, so it is searched
// and sent by the code that does that for local ones.
type cachedPart struct {
	key     partKey
	view    View
	aborted format.AbortedIndex // of the whole remote segment
}

// describe returns the part that has these batches, with their indexes.
func (r *RemoteFetch) describe(data []byte) (*cachedPart, error) {
	p := &cachedPart{key: r.key, aborted: r.aborted}
	b, next := format.NewIndexBuilder(r.part.base), r.part.base
	for len(data) > 0 {
		h, ok := batch.PeekHeader(data)
		if !ok || h.Size > len(data) || h.BaseOffset != next || !b.Fits(h.LastOffset) {
			return nil, ErrChanged
		}
		if r.adopted {
			h.LeaderEpoch = 0
			batch.Batch(data).Stamp(h.BaseOffset, 0)
		}
		if h.LeaderEpoch > p.view.epochs.Latest() {
			p.view.epochs = p.view.epochs.With(h.LeaderEpoch, h.BaseOffset)
		}
		b.AddHeader(&h, defaultIndexIntervalBytes)
		data, next = data[h.Size:], h.NextOffset()
	}
	if next != r.part.end {
		return nil, ErrChanged
	}
	b.MaybeAddTime()
	cache := r.cache
	f := &files{fs: cache.fs, dir: cache.dir, prefix: r.name, handles: cache.handles, cache: cache, part: p}
	s := newSegment(f, r.part.base)
	s.readOnly = true
	s.pinIndex(b.Indexes, b.Current)
	s.info.Store(new(b.Sealed()))
	p.view.segments = []*Segment{s, newSegment(f, next)}
	p.view.start, p.view.end, p.view.sealed = r.part.base, next, b.Size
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
	if err = writeAndClose(file, data, false); err != nil {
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
	return abortedBetween(p.aborted, from, p.view.end)
}
