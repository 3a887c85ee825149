package wal

import (
	"fmt"

	"github.com/chronik-go/chronik/storage/vfs"
)

// frameWriter numbers and writes the frames. The numbers have no gaps, also from one file to the next, and
// each frame has the digest of all groups after it.
type frameWriter struct {
	dir     *directory
	frame   uint64 // sequence of the last frame written
	durable uint64 // sequence of the last frame known to be durable
	digest  uint64 // of the last frame
	written int64  // bytes of frames since Open
	plan    plan   // of the next frame
	encoder encoder
}

// nextHeader returns the header that a planned frame gets if it is the next one.
func (w *frameWriter) nextHeader(f *file, p *plan) frameHeader {
	return frameHeader{
		incarnation: f.incarnation, sequence: w.frame + 1, durable: w.durable,
		length: uint64(p.bytes - frameHeaderSize), records: p.records, digest: w.digest + p.digest,
	}
}

// advance counts a frame that has added so many bytes to a file.
func (w *frameWriter) advance(f *file, bytes int64) {
	f.end = alignUp(f.end+bytes, alignment)
	w.frame++
}

// write writes the updates that were planned last at the end of a file. There must be space.
func (w *frameWriter) write(f *file, updates []Update) error {
	e, header := &w.encoder, w.nextHeader(f, &w.plan)
	e.begin(header, f.seed, w.plan.inline)
	for i := range updates {
		e.update(&updates[i])
	}
	if got := e.bytes(); got != w.plan.bytes || f.end+got >= 1<<32 {
		panic(fmt.Sprintf("BUG: got a frame of %d bytes at %d, want %d before 4 GiB",
			got, f.end, w.plan.bytes))
	}
	e.finish(header, f.end+w.plan.bytes)
	err := w.writeVectors(f, e.vectors)
	e.release()
	if err != nil {
		return fmt.Errorf("write %d bytes to %s at %d: %w", w.plan.bytes, f.path, f.end, err)
	}
	w.advance(f, w.plan.bytes)
	w.digest = header.digest
	w.written += w.plan.bytes
	return nil
}

// writeBackBytes is how much of a large frame is written before the disk is told to begin with it.
const writeBackBytes = 1 << 20

// writeVectors writes a frame at the end of a file. The disk takes the first parts of a large frame
// while the later ones are still being copied to the page cache.
func (w *frameWriter) writeVectors(f *file, vectors [][]byte) error {
	for at := f.end; ; {
		n, size := 0, int64(0)
		for ; n < len(vectors) && (size < writeBackBytes || n == len(vectors)-1); n++ {
			size += int64(len(vectors[n]))
		}
		if _, err := f.handle.WritevAt(vectors[:n], at); err != nil || n == len(vectors) {
			return err
		}
		from, to := at&^(pageSize-1), (at+size)&^(pageSize-1)
		if err := f.handle.WriteBack(from, to-from); err != nil {
			return w.dir.fail(err) // the next fsync need not report the loss again
		}
		vectors, at = vectors[n:], at+size
	}
}

// writeProof writes an empty frame on the next page, where a lost block does not take it along. The proof is
// not synced, and later frames overwrite it. A replay gets there only by skipping damage: the frame that
// really has its number begins before it.
func (w *frameWriter) writeProof(f *file) error {
	if position := alignUp(f.end+1, pageSize); position+pageSize <= f.capacity {
		page, header := make([]byte, pageSize), w.nextHeader(f, &plan{bytes: frameHeaderSize})
		header.flags = flagProof
		header.encode(page)
		if _, err := f.handle.WriteAt(page, position); err != nil && !vfs.IsNoSpace(err) {
			return w.dir.fail(fmt.Errorf("write to %s at %d: %w", f.path, position, err))
		}
	}
	return nil
}
