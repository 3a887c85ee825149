package vfs

// prefetcher is a File with a page cache.
type prefetcher interface {
	prefetch(offset, length int64)
	evictRange(offset, length int64)
	cached(offset int64) bool
}

// Prefetch asks the system to begin reading a range of f into the page cache. It does not wait for the disk,
// and does nothing where the system cannot do that.
func Prefetch(f File, offset, length int64) { advise(f, prefetcher.prefetch, offset, length) }

// EvictRange is [File.Evict] for a range of f.
func EvictRange(f File, offset, length int64) {
	if length > 0 {
		advise(f, prefetcher.evictRange, offset, length)
	}
}

// advise tells the system about a range of f, and ignores a failure.
func advise(f File, advice func(prefetcher, int64, int64), offset, length int64) {
	switch f := f.(type) {
	case wrapper: // The system may have to wait for the disk, as to read where the blocks are.
		_ = f.Change(func(inner File) error { advise(inner, advice, offset, length); return nil })
	case prefetcher:
		advice(f, offset, length)
	}
}

// Cached reports whether the byte at an offset of f is known to be in memory, so that [Prefetch] would not
// help.
func Cached(f File, offset int64) bool {
	p, ok := unwrap(f).(prefetcher)
	return !ok || p.cached(offset)
}
