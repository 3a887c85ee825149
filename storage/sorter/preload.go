package sorter

import "github.com/chronik-go/chronik/storage/sharedlog"

// preloadSpeedup is how much faster than the rate of sorting the files of a pass may be read.
const preloadSpeedup = 4

// preload brings the files of a pass into the page cache with large reads in order, before the pass picks
// their batches partition by partition. A buffer of our own would have to hold the whole pass to give writes
// of the same size, and the kernel could not take it back.
type preload struct {
	files    []sharedlog.Usage
	done     int   // files that are read
	position int64 // in the next one
	// cold says that most of the pass comes from the disk. Nobody has read these batches lately, so neither the
	// files nor the copies stay in the page cache.
	cold bool
}

// newPreload selects the files that are not cached and of which the pass needs at least half, up to a number
// of bytes.
func newPreload(store *sharedlog.Store, files []choice, most int64) (p preload) {
	uncached := 0
	for _, f := range files {
		if store.Cached(f.File) {
			continue
		}
		if uncached++; f.bytes() >= f.Size/2 && f.Size <= most && !f.preloaded {
			p.files, most, f.preloaded = append(p.files, f.Usage), most-f.Size, true
		}
	}
	p.cold = uncached > len(files)/2
	return p
}

// step reads up to limit bytes, and returns their number. That is 0 when all files are read.
func (p *preload) step(store *sharedlog.Store, limit int64, buffer []byte) (bytes int64) {
	for p.done < len(p.files) && bytes < limit {
		f := &p.files[p.done]
		end := min(f.Size, p.position+limit-bytes)
		store.Preload(f.File, p.position, end, buffer)
		if bytes, p.position = bytes+end-p.position, end; end == f.Size {
			p.done, p.position = p.done+1, 0
		}
	}
	return bytes
}

// evict ends a pass.
func (p *preload) evict(store *sharedlog.Store) {
	for _, f := range p.files {
		store.Evict(f.File)
	}
	*p = preload{}
}
