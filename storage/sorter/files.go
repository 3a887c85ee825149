package sorter

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/walactor"
)

const (
	// maxReused is how many files go back to the WAL at once. The sorter deletes the others, since appends
	// would wait if the WAL did.
	maxReused = 5
	// idleTime is how long the WAL must have started no file before it gives up surplus spares.
	idleTime = 10 * time.Second
	// The WAL's own files are checked for deleted batches at most once in sealInterval. Fewer than
	// minSealBytes wait for the janitor's regular round.
	sealInterval = 5 * time.Second
	minSealBytes = 1 << 20
	// maxSweepInterval bounds how long the batches of a deleted topic stay unnoticed in a kept file.
	maxSweepInterval = 15 * time.Minute
)

// updateFiles frees the kept files without live batches, indexes the others, and updates their usage.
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
			reuse, failed := s.free(u.File, len(reusable) < maxReused && u.Size >= s.fileBytes/2)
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
	total, most := totalsOf(s.files), s.config.MaxKeptBytes
	s.config.Shared.SetBacklogged(total.runs > maxRuns || most > 0 && total.size > most)
	s.metrics.kept.Set(float64(total.size))
	s.metrics.dead.Set(float64(total.dead))
	return errors.Join(err, s.store.WriteIndexes())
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

// ageFiles finds the files that hold batches of deleted topics, once in Config.After.
func (s *sorter) ageFiles(now time.Time) {
	sweep := now.Sub(s.swept) >= min(s.config.After, maxSweepInterval)
	if sweep {
		s.swept = now
	}
	removals := s.store.Removals() + 1
	for _, f := range s.files {
		if sweep && f.removals != removals {
			f.removals, f.deleted = removals, s.store.HasRemovedGroup(f.File)
		}
	}
}

// reclaimFromWAL frees the space that a WAL with few writes would hold for long: surplus spares, and its own
// files once a quarter of their batches are deleted.
func (s *sorter) reclaimFromWAL(now time.Time) {
	if s.surplus && now.Sub(s.grown) >= idleTime {
		s.surplus = false
		s.config.WAL.Tell(walactor.Release{})
	}
	changes := s.store.Changes()
	if changes == s.checkedChanges || now.Sub(s.checked) < sealInterval {
		return
	}
	s.checked, s.checkedChanges = now, changes
	bytes, deleted := s.store.Unkept(s.config.Shared.Starts())
	// An offline replica can hold the files back, so the same deletion asks only once.
	if deleted != s.deleted && deleted >= minSealBytes && (deleted >= bytes/4 || s.config.Space.Low()) {
		s.config.Janitor.Tell(janitor.Seal{})
	}
	s.deleted = deleted
}
