package wal

import (
	"fmt"
	"math"
	"slices"
)

// A replay with a Keeper skips damaged records, and then proves that Raft needs none of them:
//
//   - The state of all groups has the digest of the last frame. So no vote, conf state, checkpoint or removal
//     is lost, and each log has its true length.
//   - Every entry after a checkpoint was found.
//   - No damaged record can have replaced such an entry with a different one (uncertainEntry).
//
// What is lost then is the data of checkpointed entries, which the users of the keeper find missing.

// gap is a part of a file in which the replay has skipped records. from and to are results of placeOf.
type gap struct {
	from, to uint64
	err      *CorruptError
}

// placeOf returns a number that orders the positions in all files.
func placeOf(file uint64, position int64) uint64 { return file<<32 + uint64(position) }

func (r ref) place() uint64 { return placeOf(uint64(r.file), int64(r.position)) }

// Skipped returns the damage that Open has found harmless for Raft.
func (w *WAL) Skipped() []*CorruptError { return w.skipped }

// skip passes the intact records from a damaged frame on to fn, and returns the position and the number of
// the next frame with an intact header. proof says why the frame is not a torn one.
func (r *recovery) skip(
	walk *walker, position int64, sequence uint64, proof string, fn func(record) error,
) (int64, uint64, error) {
	f := walk.file
	damage := &CorruptError{f.path, position, fmt.Sprintf("bad frame %d, %s", sequence, proof)}
	if r.wal.options.Keeper == nil {
		return 0, 0, damage
	}
	r.gaps = append(r.gaps, gap{from: placeOf(f.sequence, position), err: damage})
	to, next, err := walk.salvage(position, sequence, fn)
	r.gaps[len(r.gaps)-1].to = placeOf(f.sequence, to)
	return to, next, err
}

// addPlaceholder appends an entry that was not found. Its term and its position are 0.
func (r *recovery) addPlaceholder(g *group) {
	g.add(0, ref{file: uint32(r.newest.sequence)})
	r.newest.live++
}

// bridge adds placeholders up to the entry before rec, if skipped records may have held that many.
func (r *recovery) bridge(g *group, rec record) {
	if len(r.gaps) == 0 || rec.index-g.last() > uint64(rec.position)/recordHeaderSize {
		return
	}
	for g.last()+1 < rec.index {
		r.addPlaceholder(g)
	}
}

// advance applies a checkpoint. One at a placeholder keeps the later entries; the digest shows if that is
// wrong.
func (r *recovery) advance(g *group, c Checkpoint) {
	if c.Index > g.checkpoint.Index && c.Index <= g.last() &&
		g.live()[c.Index-g.checkpoint.Index-1].position == 0 {
		r.wal.unpin(g.advance(Checkpoint{Index: c.Index}))
		g.checkpoint = c
		return
	}
	r.wal.unpin(g.advance(c))
}

// checkGaps returns a *CorruptError unless the skipped records are provably not needed. digest is that of the
// last frame, or 0 if it is not known.
func (r *recovery) checkGaps(digest uint64) error {
	if len(r.gaps) == 0 {
		return nil
	}
	damage := r.gaps[len(r.gaps)-1].err
	if digest == 0 || digest != r.wal.digest {
		damage.Reason += "; it may have held a vote, a checkpoint or an acknowledged entry"
		return damage
	}
	for _, id := range r.wal.Groups() {
		if index, found := r.uncertainEntry(r.wal.groups[id]); found {
			damage.Reason += fmt.Sprintf("; it may have held entry %d of group %d, which is still needed", index, id)
			return damage
		}
	}
	for _, g := range r.gaps {
		r.wal.skipped = append(r.wal.skipped, g.err)
	}
	return nil
}

// uncertainEntry returns the last live entry that is missing or may have been replaced in a gap. An entry is
// certain if it has the term of its certain successor, or if that was written after it with no gap between
// them (Log Matching, Raft paper 5.3). The last entry is compared with the current term, because only the
// leader of a later term replaces an entry.
func (r *recovery) uncertainEntry(g *group) (index uint64, found bool) {
	nextTerm, nextPlace := g.hard.Term, uint64(math.MaxUint64)
	for i, at := range slices.Backward(g.live()) {
		index = g.checkpoint.Index + 1 + uint64(i)
		term, place := g.term(index), at.place()
		between := func(one gap) bool { return place < one.to && one.from < nextPlace }
		if at.position == 0 || term != nextTerm && (place > nextPlace || slices.ContainsFunc(r.gaps, between)) {
			return index, true
		}
		nextTerm, nextPlace = term, place
	}
	return 0, false
}

// leaveDamagedFiles copies all live entries to new files if the replay has skipped damage. A later replay
// might not be able to repeat the proof, for example after an election.
func (w *WAL) leaveDamagedFiles() error {
	if len(w.skipped) == 0 {
		return nil
	}
	for _, id := range w.Groups() {
		if entries := w.entriesIn(w.groups[id], 0); len(entries) > 0 {
			if err := w.Append([]Update{{Group: id, Entries: entries}}); err != nil {
				return err
			}
		}
	}
	return w.Release(false)
}
