package storage

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"

	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	// sortPassBytes bounds a pass of SortAll, which is the work that an interruption can undo.
	sortPassBytes = 2 << 30
	// sortOpenFiles is how many segment files are written before they are synced.
	sortOpenFiles = 16
	// sortBufferBytes is how much is copied at once.
	sortBufferBytes = 1 << 20
)

// Sorted is the result of SortAll.
type Sorted struct {
	Bytes int64
	// Damaged has the first damaged batch of each log that has any. Such batches stay in the shared log.
	Damaged map[wal.GroupID]error
}

// SortAll copies the checkpointed batches of all open logs from the shared log into their segment files. It
// takes the oldest WAL files first, as many as fit in half of the free space, and frees them before it goes
// on. It also rewrites erased segments. checkpoint must write durable checkpoints of the given groups.
func (s *Stopped) SortAll(ctx context.Context, checkpoint func([]wal.GroupID) error) (Sorted, error) {
	run := sortRun{Stopped: s, checkpoint: checkpoint, buffer: make([]byte, sortBufferBytes)}
	run.Damaged = map[wal.GroupID]error{}
	files, err := s.freeFiles()
	for err == nil && len(files) > 0 {
		space, _ := s.fs.Free(s.Dir.Path("")) // Without this figure, each pass takes one file.
		room, offsets := min(space.Free/2, sortPassBytes), map[wal.GroupID][]sharedlog.Claim{}
		for ; len(files) > 0 && (len(offsets) == 0 || files[0].Live <= room); files = files[1:] {
			room -= files[0].Live
			extents, err := s.Shared.Store().Extents(files[0].File, false)
			if err != nil {
				return run.Sorted, err
			}
			for _, e := range extents {
				offsets[e.Owner] = append(offsets[e.Owner], e.Claim)
			}
		}
		err = run.pass(ctx, offsets)
	}
	if err == nil { // The remaining batches share their files with entries that a replay needs.
		offsets := map[wal.GroupID][]sharedlog.Claim{}
		for _, group := range s.WAL.Groups() {
			offsets[group] = []sharedlog.Claim{{Next: math.MaxInt64}}
		}
		err = run.pass(ctx, offsets)
	}
	for _, d := range s.Shared.Damage() { // Open has reported the batches of missing and cut files.
		if run.Damaged[d.Group] == nil {
			run.Damaged[d.Group] = d.Err
		}
	}
	for _, group := range s.WAL.Groups() {
		if err = cmp.Or(err, ctx.Err()); err != nil || run.Damaged[group] != nil {
			continue
		}
		err = s.Shared.RemoveHole(group, func() error { return checkpoint([]wal.GroupID{group}) })
	}
	return run.Sorted, err
}

// sortRun is the state of SortAll.
type sortRun struct {
	*Stopped
	Sorted
	checkpoint func([]wal.GroupID) error
	buffer     []byte
}

// pass sorts some offsets, records that, and frees the files that held them.
func (r *sortRun) pass(ctx context.Context, offsets map[wal.GroupID][]sharedlog.Claim) error {
	var changed []wal.GroupID
	for _, group := range slices.Sorted(maps.Keys(offsets)) {
		before := r.Bytes
		if err := r.sortLog(ctx, group, offsets[group]); err != nil {
			return err
		}
		if r.Bytes > before {
			changed = append(changed, group)
		}
	}
	if err := r.checkpoint(changed); err != nil {
		return err
	}
	_, err := r.freeFiles()
	return err
}

func (r *sortRun) sortLog(ctx context.Context, group wal.GroupID, offsets []sharedlog.Claim) error {
	sort := r.Shared.BeginSort(group, offsets)
	if sort == nil {
		return nil
	}
	defer sort.Close()
	for !sort.Done() {
		bytes, err := sort.Copy(r.buffer)
		if r.Bytes += bytes; err == nil && (sort.Done() || sort.Files() >= sortOpenFiles) {
			_, err = sort.Commit()
		}
		if err := errors.Join(err, ctx.Err()); err != nil {
			return err
		}
	}
	if len(sort.Damaged) > 0 && r.Damaged[group] == nil {
		r.Damaged[group] = sort.Damaged[0]
	}
	return nil
}

// freeFiles frees the WAL files that neither a replay nor a checkpoint needs, and returns the other kept
// files.
func (s *Stopped) freeFiles() (live []sharedlog.Usage, err error) {
	if err := s.WAL.Release(true); err != nil {
		return nil, err
	}
	store := s.Shared.Store()
	files, err := store.Collect()
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		if f.Live > 0 {
			live = append(live, f)
			continue
		}
		reusable, err := store.Drop(f.File)
		if reusable {
			err = s.WAL.Reuse([]uint32{f.File})
		}
		if err != nil {
			return nil, err
		}
	}
	return live, s.WAL.MakeRoom()
}

// FreeFiles frees the WAL files that neither a replay nor a checkpoint needs.
func (s *Stopped) FreeFiles() error {
	_, err := s.freeFiles()
	return err
}
