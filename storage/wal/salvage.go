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

// losses is what a replay has found damaged.
type losses struct {
	refusal error // the first reason why Open cannot use the result
	damage  []Damage
	gaps    []gap
	endLost bool
	skipped []*CorruptError        // see WAL.Skipped
	dropped int64                  // see WAL.Dropped
	remains []record               // damaged entries, for Inspect
	bases   map[GroupID]Checkpoint // the real checkpoints of detached groups
}

// gap is a part of a file in which the replay has skipped records. from and to are results of placeOf.
type gap struct {
	from, to uint64
	bytes    int64 // at most so many are lost
}

func (l *losses) refuse(err error) {
	if l.refusal == nil {
		l.refusal = err
	}
}

func (l *losses) note(damage *CorruptError, bytes int64, repairable bool) {
	l.damage = append(l.damage, Damage{damage.File, damage.Position, bytes, damage.Reason, repairable})
}

// addGap notes that the records of a file are lost from the position of the damage up to end.
func (l *losses) addGap(f *file, damage *CorruptError, end int64) {
	l.note(damage, end-damage.Position, false)
	l.gaps = append(l.gaps, gap{
		placeOf(f.sequence, damage.Position), placeOf(f.sequence, end), end - damage.Position,
	})
}

func (l *losses) lostBytes() int64 { return l.lostBetween(0, math.MaxUint64) }

// lostBetween returns the size of the gaps that reach between two places.
func (l *losses) lostBetween(from, to uint64) (bytes int64) {
	for _, g := range l.gaps {
		if from < g.to && g.from < to {
			bytes += g.bytes
		}
	}
	return bytes
}

// placeOf returns a number that orders the positions in all files.
func placeOf(file uint64, position int64) uint64 { return file<<32 + uint64(position) }

func (r ref) place() uint64 { return placeOf(uint64(r.file), int64(r.position)) }

// Skipped returns the damage that Open has found harmless for Raft.
func (w *WAL) Skipped() []*CorruptError { return w.skipped }

// Dropped returns the length of the records in the frame that Open has taken for a torn one. It is 0 if there
// was no such frame, or if its header was lost too.
func (w *WAL) Dropped() int64 { return w.dropped }

// skip passes the intact records from a damaged frame on to fn, and returns the position and the number of
// the next frame with an intact header. proof says why the frame is not a torn one.
func (r *recovery) skip(
	walk *walker, position int64, sequence uint64, proof string, fn func(record),
) (int64, uint64, error) {
	to, next, err := walk.nextFrame(position, sequence)
	if err != nil {
		return 0, 0, err
	}
	r.addGap(walk.file, walk.file.corrupt(position, "bad frame %d, %s", sequence, proof), to)
	return to, next, walk.salvage(position, to, next, fn)
}

// loseEnd notes that the log went on at position, and applies the intact records from there on.
func (r *recovery) loseEnd(walk *walker, position int64, sequence uint64) (err error) {
	f, end := r.newest, max(walk.size, r.newest.startSize, position+alignment)
	if f.startSize == 0 {
		end = max(end, r.options.FileBytes)
	}
	damage := f.corrupt(position, "the end of the log is lost from frame %d on", sequence)
	r.refuse(r.checkFrames())
	r.refuse(damage)
	r.addGap(f, damage, end)
	r.digest, r.endLost = 0, true
	for err == nil && position < walk.size {
		from := position
		if position, sequence, err = walk.nextFrame(from, sequence); err == nil {
			err = walk.salvage(from, position, sequence, r.apply)
		}
	}
	f.end = position
	return err
}

// addPlaceholder appends an entry that was not found. Its term and its position are 0.
func (r *recovery) addPlaceholder(g *group) {
	g.add(0, ref{file: uint32(r.newest.sequence)})
	r.newest.live++
}

// bridge lets the entry in rec follow the log of its group, if the records in between may have been skipped.
func (r *recovery) bridge(g *group, rec record) {
	switch {
	case len(r.gaps) == 0 || rec.index == 0:
	case rec.index <= g.checkpoint.Index: // The group was removed, or is detached.
		if r.detach(g, rec.index-1); rec.index <= r.bases[g.id].Index {
			r.bases[g.id] = Checkpoint{}
		}
	case rec.index <= g.last()+1:
	case rec.index-g.last() > uint64(r.lostBytes())/recordHeaderSize+1:
		r.detach(g, rec.index-1)
	default:
		for g.last()+1 < rec.index {
			r.addPlaceholder(g)
		}
	}
}

// detach continues the log of a group after an index that only a lost checkpoint can explain. Placeholders up
// to that index could take any amount of memory.
func (r *recovery) detach(g *group, index uint64) {
	if _, detached := r.bases[g.id]; !detached {
		r.bases[g.id] = g.checkpoint
	}
	r.index.unpin(g.live())
	g.empty()
	g.checkpoint = Checkpoint{Index: index}
}

// advance applies a checkpoint. One at a placeholder keeps the later entries; the digest shows if that is
// wrong.
func (r *recovery) advance(g *group, c Checkpoint) {
	if base, detached := r.bases[g.id]; detached && c.Index >= g.checkpoint.Index {
		delete(r.bases, g.id)
		g.checkpoint.Term = c.Term
	} else if detached && c.Index >= base.Index {
		r.bases[g.id] = c
	}
	if c.Index > g.checkpoint.Index && c.Index <= g.last() &&
		g.live()[c.Index-g.checkpoint.Index-1].position == 0 {
		r.index.unpin(g.advance(Checkpoint{Index: c.Index}))
		g.checkpoint = c
		return
	}
	r.index.unpin(g.advance(c))
}

// checkGaps refuses the log unless the damaged records are provably not needed.
func (r *recovery) checkGaps() {
	if len(r.damage) == 0 {
		if len(r.bases) > 0 {
			r.refuse(r.newest.corrupt(headPosition, "more entries than all files can hold"))
		}
		return
	}
	if len(r.gaps) > 0 && r.index.digest() != r.digest {
		r.assumeConfStates()
	}
	var worst *CorruptError
	for _, d := range r.damage {
		damage := &CorruptError{d.File, d.Position, d.Reason}
		if r.skipped = append(r.skipped, damage); worst == nil || !d.Repairable {
			worst = damage
		}
	}
	if doubt := r.doubt(); doubt != "" || !r.toleratesDamage() {
		worst.Reason += doubt
		r.refuse(worst)
	}
}

// assumeConfStates gives each group without a conf state that of its checkpoint. A conf state is written so
// rarely that no later record makes up for a lost one. The digest shows whether the assumption is right.
func (r *recovery) assumeConfStates() {
	for _, g := range r.index.groups {
		if g.conf == nil {
			g.conf = g.checkpoint.ConfState
		}
	}
}

// doubt returns what the damage may have cost, as the end of a message, or "".
func (r *recovery) doubt() string {
	if r.digest != 0 && r.digest != r.index.digest() || r.digest == 0 && len(r.gaps) > 0 || len(r.bases) > 0 {
		return "; it may have held a vote, a checkpoint or an acknowledged entry"
	}
	for _, id := range r.index.ids() {
		if index, found := r.uncertainEntry(r.index.groups[id]); found {
			return fmt.Sprintf("; it may have held entry %d of group %d, which is still needed", index, id)
		}
	}
	return ""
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
		if at.position == 0 || term != nextTerm && (place > nextPlace || r.lostBetween(place, nextPlace) > 0) {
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
	for _, id := range w.index.ids() {
		if entries := w.entriesIn(w.index.groups[id], 0); len(entries) > 0 {
			if err := w.Append([]Update{{Group: id, Entries: entries}}); err != nil {
				return err
			}
		}
	}
	return w.Release(false)
}
