package sharedlog

import "github.com/chronik-go/chronik/storage/vfs"

// The functions of this file only affect the page cache. They ignore failures, which the reads of the batches
// report.

// Cached reports whether a kept file seems to be in the page cache.
func (s *Store) Cached(sequence uint32) (cached bool) {
	s.withFile(sequence, false, func(f *file, opened vfs.File) { cached = vfs.Cached(opened, f.size/2) })
	return cached
}

// Preload reads the part of a kept file from one position up to another in order, through buffer. The batches
// of all partitions then come from the page cache, and not with a disk access each. The first part brings the
// index along.
func (s *Store) Preload(sequence uint32, from, to int64, buffer []byte) {
	if from == 0 {
		s.withFile(sequence, true, func(_ *file, index vfs.File) {
			size, _ := index.Size()
			readThrough(index, 0, size, buffer)
		})
	}
	s.withFile(sequence, false, func(_ *file, opened vfs.File) { readThrough(opened, from, to, buffer) })
}

func readThrough(opened vfs.File, from, to int64, buffer []byte) {
	for ; from < to; from += int64(len(buffer)) {
		if _, err := opened.ReadAt(buffer[:min(int64(len(buffer)), to-from)], from); err != nil {
			return
		}
	}
}

// Evict drops a kept file from the page cache.
func (s *Store) Evict(sequence uint32) {
	s.withFile(sequence, false, func(f *file, opened vfs.File) { vfs.EvictRange(opened, 0, f.size) })
}

// withFile calls fn with a file or its index, if that can be opened.
func (s *Store) withFile(sequence uint32, index bool, fn func(*file, vfs.File)) {
	f := s.file(sequence)
	if f == nil {
		return
	}
	if h, err := s.handles.acquire(f, index); err == nil {
		defer s.handles.release(h)
		fn(f, h.file)
	}
}
