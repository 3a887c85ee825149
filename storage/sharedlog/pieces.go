package sharedlog

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/internal/bufferpool"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	// SendBytes is the size from which a piece is worth a sendfile call of its own.
	SendBytes = 32 << 10
	// maxFiles and maxPieces bound the descriptors and the memory of one Pieces.
	maxFiles  = 64
	maxPieces = 1 << 18
	// Small pieces are read with one call if at most nearBytes lie between them, up to spanBytes in all.
	nearBytes = 4 << 10
	spanBytes = 256 << 10
)

// ErrManyPieces is returned by Pieces.Add when the rest of a range needs another Pieces.
var ErrManyPieces = errors.New("too many pieces for one read")

// Pieces is a sequence of bytes that lie in several places. It keeps its files open until Close. Once it is
// complete, any goroutine may read it; with deferred batches, only the one that sends it.
type Pieces struct {
	// Verified makes Add skip the verification, for batches that another Pieces has just verified.
	Verified bool
	// IsConsumer says that the read is a consumer's, and not that of a repair or an upload. See TakeColdReads.
	IsConsumer bool
	// IsRepair says that another replica has lost the batches. See readForRepairs.
	IsRepair bool
	// IsSent makes Add keep small batches in memory, because they are about to be sent. See send_buffers.go.
	IsSent bool
	// IsCopied says that the caller reads all bytes at once, and discards a batch that is cut. See deferred.go.
	IsCopied bool

	store   *Store
	list    []piece
	handles []*handle
	buffers []*bufferpool.Buffer // into which pieces were read or joined
	charged int64                // bytes of the budget, for these and for fresh batches

	deferred   int64        // bytes; see deferred.go
	returned   atomic.Int64 // the end of the bytes that readDeferred has returned
	substitute atomic.Pointer[substitute]
}

// piece is a range of one file. handle is nil for a file that is not part of the shared log.
type piece struct {
	file         vfs.File
	handle       *handle
	position     int64
	offset, size int64 // within the Pieces
	// data is nil unless the piece is fresh, or verified in a buffer. It reaches on over the pieces that are
	// joined to it.
	data   []byte
	buffer *bufferpool.Buffer // of a fresh batch; may be nil

	expected expected
}

// NewPieces returns an empty sequence.
func (s *Store) NewPieces() Pieces { return Pieces{store: s} }

// Len returns the number of bytes.
func (p *Pieces) Len() int64 {
	if len(p.list) == 0 {
		return 0
	}
	last := &p.list[len(p.list)-1]
	return last.offset + last.size
}

// AddFile appends a range of a file that the caller keeps open.
func (p *Pieces) AddFile(file vfs.File, position, size int64) {
	p.list = append(p.list, piece{file: file, position: position, offset: p.Len(), size: size})
}

// batchLists has the memory for the batches of one call of Add, up to maxPooledBatches.
var batchLists = sync.Pool{New: func() any { return new([]Batch) }}

const maxPooledBatches = 4096

// Add verifies and appends the bytes of a group between two addresses. After an error it has appended the
// batches before the one that failed.
func (p *Pieces) Add(group wal.GroupID, from, to Address) error {
	found := batchLists.Get().(*[]Batch)
	batches, first := (*found)[:0], len(p.list)
	defer func() {
		if *found = batches; cap(batches) <= maxPooledBatches {
			batchLists.Put(found)
		}
	}()
	err := p.store.Each(group, from, to, func(b Batch) error {
		h, err := p.open(b.file)
		if err == ErrManyPieces || err == ErrGone || vfs.IsNoDescriptor(err) {
			return err
		}
		if err != nil {
			p.store.dir.markDamaged(b.file)
			return &DamagedError{File: p.store.dir.logPath(b.file), Group: group, Batch: b, Err: err}
		}
		skip, end := max(0, from-b.At), min(int64(b.Size), to-b.At)
		if len(batches) == 0 { // The others probably have about its size.
			p.list = slices.Grow(p.list, int(min((to-from)/int64(b.Size), maxPooledBatches))+1)
		}
		batches = append(batches, b)
		p.list = append(p.list, piece{h.file, h, b.position + skip, p.Len(), end - skip, nil, nil, expected{}})
		return nil
	})
	if p.Verified {
		return err
	}
	list := p.list[first:]
	if p.IsSent && p.IsConsumer && p.takeFresh(group, batches, list) {
		return err
	}
	if needsDisk := p.prefetch(group, batches, list); p.IsSent && len(list) > 0 {
		now := len(list)
		if p.IsCopied || p.IsConsumer && !needsDisk {
			now = p.maybeDefer(batches, list)
		}
		p.load(batches[:now], list[:now])
	}
	if failed := p.verify(group, batches); failed != nil {
		return failed
	}
	return err
}

func (p *Pieces) open(f *file) (*handle, error) {
	n := len(p.handles)
	if n > 0 && p.handles[n-1].of == f && len(p.list) < maxPieces {
		return p.handles[n-1], nil
	}
	if n == maxFiles || len(p.list) >= maxPieces || n > 0 && !p.store.handles.affords(f) {
		return nil, ErrManyPieces
	}
	h, err := p.store.handles.acquire(f, false)
	if err == nil {
		p.handles = append(p.handles, h)
	}
	return h, err
}

// isCold reports whether the first or the last piece is not in the page cache.
func isCold(list []piece) bool {
	return !list[0].cached() || len(list) > 1 && !list[len(list)-1].cached()
}

// prefetchSmall asks the disk for all small pieces at once. The kernel's own read-ahead would mostly fetch
// the batches of other partitions for them. Large pieces are left to that read-ahead, which needs less CPU
// time.
func prefetchSmall(list []piece) {
	for len(list) > 0 {
		n, bytes := span(list, spanBytes)
		if bytes <= spanBytes {
			vfs.Prefetch(list[0].file, list[0].position, bytes)
		}
		list = list[n:]
	}
}

func (p *piece) cached() bool { return vfs.Cached(p.file, p.position+p.size/2) }

// span returns how many of the first pieces are read with one call, at least one, and the length of that
// read. It takes no piece that ends more than limit bytes after the first begins.
func span(list []piece, limit int64) (n int, bytes int64) {
	first := &list[0]
	for n, bytes = 1, first.size; n < len(list) && first.handle != nil && first.size < SendBytes; n++ {
		next := &list[n]
		start := next.position - first.position
		if next.handle != first.handle || start < bytes || start > bytes+nearBytes || next.size >= SendBytes ||
			next.data != nil ||
			start+next.size > spanBytes || next.offset+next.size-first.offset > limit {
			break
		}
		bytes = start + next.size
	}
	return n, bytes
}

var spanBuffers = sync.Pool{New: func() any { return new([spanBytes]byte) }}

// from returns the pieces that end after an offset.
func (p *Pieces) from(offset int64) []piece {
	first := sort.Search(len(p.list), func(i int) bool { return p.list[i].offset+p.list[i].size > offset })
	return p.list[first:]
}

// ReadAt implements io.ReaderAt.
func (p *Pieces) ReadAt(data []byte, offset int64) (int, error) {
	if p.HasDeferred() {
		return p.readDeferred(data, offset)
	}
	return p.readStored(data, offset)
}

// readStored is ReadAt without any verification.
func (p *Pieces) readStored(data []byte, offset int64) (done int, err error) {
	for list := p.from(offset); done < len(data); {
		if len(list) == 0 {
			return done, io.EOF
		}
		first, rest := &list[0], data[done:]
		skip := offset + int64(done) - first.offset
		if first.data != nil {
			done, list = done+copy(rest, first.data[skip:first.size]), list[1:]
			continue
		}
		n, bytes := span(list, int64(len(rest)))
		if n == 1 || skip > 0 {
			n, rest = 1, rest[:min(int64(len(rest)), first.size-skip)]
			err = readFull(first.file, rest, first.position+skip)
		} else {
			rest, err = gather(rest[:0], list[:n], bytes)
		}
		if err != nil {
			return done, err
		}
		done, list = done+len(rest), list[n:]
	}
	return done, nil
}

// gather reads a span and appends its pieces to data.
func gather(data []byte, list []piece, bytes int64) ([]byte, error) {
	buffer := spanBuffers.Get().(*[spanBytes]byte)
	defer spanBuffers.Put(buffer)
	if err := readFull(list[0].file, buffer[:bytes], list[0].position); err != nil {
		return nil, err
	}
	for i := range list {
		data = append(data, buffer[list[i].position-list[0].position:][:list[i].size]...)
	}
	return data, nil
}

func readFull(file vfs.File, data []byte, position int64) error {
	n, err := file.ReadAt(data, position)
	if n == len(data) {
		return nil
	}
	if err == nil || err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("read %d bytes at %d: %w", len(data), position, err)
}

// Next says how to send the bytes from an offset on. If file is not nil, size bytes lie at position in it,
// for sendfile. Otherwise the caller copies the next size bytes with ReadAt.
func (p *Pieces) Next(offset int64) (file vfs.File, position, size int64) {
	list := p.from(offset)
	large := slices.IndexFunc(list, func(one piece) bool { return one.size >= SendBytes && one.data == nil })
	switch {
	case large < 0 || p.isReplaced(offset):
		return nil, 0, p.Len() - offset
	case large > 0:
		return nil, 0, list[large].offset - offset
	}
	first := &list[0]
	skip := offset - first.offset
	if first.handle != nil {
		first.handle.of.sent.Store(true)
	} else if !vfs.MayLend(first.file) {
		return nil, 0, first.size - skip
	}
	return first.file, first.position + skip, first.size - skip
}

// Gone reports whether a file was deleted, whose disk space stays in use until Close.
func (p *Pieces) Gone() bool {
	return slices.ContainsFunc(p.handles, func(h *handle) bool { return h.of.gone.Load() })
}

// Close releases the files and the buffers.
func (p *Pieces) Close() {
	if p.charged > 0 {
		for i := range p.list {
			p.list[i].buffer.Release()
		}
		for _, buffer := range p.buffers {
			buffer.Release()
		}
		p.store.buffers.used.Add(-p.charged)
	}
	if p.HasDeferred() {
		p.store.buffers.deferred.Add(-p.deferred)
	}
	if p.charged > 0 || p.HasDeferred() {
		p.buffers, p.list, p.charged, p.deferred = nil, nil, 0, 0
	}
	for _, h := range p.handles {
		p.store.handles.release(h)
	}
}
