package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/bucket"
)

func lostChunks(all []*inventory) (lost []fault) {
	for _, partition := range all {
		lost = append(lost, partition.lostChunks...)
	}
	return lost
}

// record adds the result of a verification to the stored findings.
func (v *verifier) record(ctx context.Context, lost []fault) error {
	lost = slices.DeleteFunc(lost, func(f fault) bool { return v.outcomes[f.Object] == intact })
	isNeeded, err := v.neededChunks(ctx)
	if err == nil {
		healed := map[uint64]bool{}
		for name, outcome := range v.outcomes {
			if outcome == intact && v.before.Chunks.has(name) {
				healed[hashOf(name)] = true
			}
		}
		err = v.Store.updateFindings(ctx, func(f *findings) {
			f.Chunks = slices.DeleteFunc(slices.Clone(f.Chunks), func(hash uint64) bool {
				return healed[hash] || v.before.Chunks.hasHash(hash) && !isNeeded(hash)
			})
			f.addChunks(lost)
			v.describe(f)
		})
	}
	if err == nil {
		return nil
	}
	v.Store.distrustAll(lost)
	if problems := v.report.Problems; len(problems) > 0 {
		return fmt.Errorf("%s; and %w: %w", problems[0], ErrNotStored, err)
	}
	return fmt.Errorf("nothing is wrong with the backup, but %w: %w", ErrNotStored, err)
}

// neededChunks returns a function that reports whether a backup in the bucket refers to a chunk that was
// known to be damaged.
func (v *verifier) neededChunks(ctx context.Context) (func(hash uint64) bool, error) {
	var needed []objectSet
	if len(v.before.Chunks) > 0 {
		all, err := v.Store.list(ctx, v.ownership)
		if err != nil {
			return nil, err
		}
		for _, backup := range all {
			switch found, err := v.Store.referencesOf(ctx, v.ownership.Root, backup); {
			case err == nil:
				needed = append(needed, found.chunks)
			case errors.Is(err, manifest.ErrNewer):
				needed = append(needed, v.before.Chunks)
			case !isUnreadable(err) && !errors.Is(err, bucket.ErrMissing):
				return nil, err
			}
		}
	}
	return func(hash uint64) bool {
		return slices.ContainsFunc(needed, func(set objectSet) bool { return set.hasHash(hash) })
	}, nil
}

// describe puts all but the chunks into the findings. An older backup says nothing about the newest, except
// for the segments that they share.
func (v *verifier) describe(f *findings) {
	problems := slices.Clone(f.Problems)
	if v.isNewest {
		f.Backup, f.Time, f.Cursor = v.report.Backup.Name, v.Env.Now().UTC(), v.cursor
		f.ReadBytes, f.TotalBytes = v.read, 0
		// Another verification may have found damage meanwhile, in segments that this one has not read whole.
		f.Segments = slices.DeleteFunc(slices.Clone(f.Segments), v.before.Segments.hasHash)
		problems = append(v.lastingProblems(), slices.DeleteFunc(problems, func(problem string) bool {
			return len(f.Segments) == 0 || slices.Contains(v.before.Problems, problem)
		})...)
		for _, partition := range v.inventories {
			for i := range partition.sources {
				f.TotalBytes += partition.sources[i].Bytes
			}
		}
	} else {
		for _, segment := range v.badSegments {
			if !f.Segments.has(segment.Object) {
				problems = append(problems, segment.Problem)
			}
		}
	}
	f.Problems, f.Segments = problems[:min(len(problems), maxFaults)], f.Segments.with(v.badSegments)
}

// lastingProblems returns the problems of the partitions, except those that the next backup can end.
func (v *verifier) lastingProblems() (problems []string) {
	for _, partition := range v.inventories {
		ofChunk := map[string]bool{}
		for _, chunk := range partition.lostChunks {
			ofChunk[chunk.Problem] = true
		}
		for _, problem := range partition.problems {
			unsaved := partition.was.Unsaved != "" && strings.Contains(problem, partition.was.Unsaved)
			if !ofChunk[problem] && !unsaved {
				problems = append(problems, problem)
			}
		}
	}
	return problems
}

// with returns a new set that also has the objects of some faults.
func (s objectSet) with(faults []fault) objectSet {
	s = slices.Clone(s)
	for _, fault := range faults {
		s = append(s, hashOf(fault.Object))
	}
	slices.Sort(s)
	return slices.Compact(s)
}

// addChunks adds damaged chunks, and drops the sentences about those that the findings no longer have.
func (f *findings) addChunks(lost []fault) {
	f.Chunks = f.Chunks.with(lost)
	all, seen := slices.Concat(lost, f.ChunkFaults), map[string]bool{}
	f.ChunkFaults = nil
	for _, fault := range all {
		if len(f.ChunkFaults) < maxFaults && !seen[fault.Object] && f.Chunks.has(fault.Object) {
			f.ChunkFaults, seen[fault.Object] = append(f.ChunkFaults, fault), true
		}
	}
}

// recordDamage stores the damaged chunks that a restore of topics has met.
func (r *restore) recordDamage(ctx context.Context) {
	lost := lostChunks(r.inventories)
	if len(lost) == 0 || r.opts.DryRun || !r.ownsBucket() {
		return
	}
	if r.Store.updateFindings(ctx, func(f *findings) { f.addChunks(lost) }) != nil {
		r.Store.distrustAll(lost) // The report of the restore names them.
	}
}

func (s *Store) distrustAll(lost []fault) {
	for _, chunk := range lost {
		s.Distrust([]string{chunk.Object})
	}
}
