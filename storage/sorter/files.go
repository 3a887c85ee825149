package sorter

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/storage/walactor"
)

// maxReused is how many files go back to the WAL at once. The sorter deletes the others, since appends would
// wait if the WAL did.
const maxReused = 5

// updateFiles frees the kept files without live batches, indexes and summarizes the others, and updates their
// usage.
func (s *sorter) updateFiles(now time.Time) error {
	usages, err := s.store.Collect()
	if err != nil {
		return err
	}
	known := make(map[uint32]*keptFile, len(s.files))
	for _, f := range s.files {
		known[f.File] = f
	}
	s.files = nil
	var reusable []uint32
	for _, u := range usages {
		if u.Live == 0 {
			wanted := len(reusable) < maxReused && u.Size >= s.fileBytes/2 && !s.sweep.forbidsReuse(u.File)
			reuse, failed := s.free(u.File, wanted && s.affordsSpare())
			if err = errors.Join(err, failed); reuse {
				reusable = append(reusable, u.File)
			}
			continue
		}
		f := known[u.File]
		if f == nil {
			f = &keptFile{seen: now}
		}
		if f.Usage = u; f.sparse.IsZero() && f.dead() >= f.Size/5 {
			f.sparse = now
		}
		s.files = append(s.files, f)
	}
	if len(reusable) > 0 {
		s.config.WAL.Tell(walactor.Reuse{Files: reusable})
		s.surplus = true
	}
	err = errors.Join(err, s.store.WriteIndexes())
	if moved, failed := s.store.Offload(); failed != nil {
		err = errors.Join(err, failed)
	} else if moved && err == nil {
		return s.updateFiles(now) // The policy must not sort for runs that have left the memory.
	}
	total, most := totalsOf(s.files), s.config.MaxKeptBytes
	s.config.Shared.SetBacklogged(total.runs > s.config.maxRuns() || most > 0 && total.size > most)
	s.nextUpdate = now.Add(collectPause(s.files))
	s.metrics.kept.Set(float64(total.size))
	s.metrics.dead.Set(float64(total.dead))
	return err
}

// free gives up a file without live batches. It deletes the file unless reuse is wanted and possible.
func (s *sorter) free(file uint32, wanted bool) (reusable bool, err error) {
	if wanted {
		reusable, err = s.store.Drop(file)
	} else {
		err = s.store.Delete(file)
	}
	if err == nil {
		s.metrics.freed.Inc()
	}
	return reusable, err
}

// affordsSpare reports whether a freed file is of more use to the WAL than as free space.
func (s *sorter) affordsSpare() bool {
	return s.walLacks || s.config.MaxKeptBytes > 0 || !s.config.Space.Low() && s.room() > s.fileBytes
}
