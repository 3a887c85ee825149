package wal

import (
	"cmp"
	"math"
	"slices"

	"github.com/chronik-go/chronik/storage/vfs"
)

// Inspection is what can still be read of a log.
type Inspection struct {
	// Refusal is the *CorruptError or *MissingError with which Open refuses the log. It is nil if the replay
	// proves that Raft has lost nothing.
	Refusal error
	// Damage lists the damaged parts of the files that the replay needs, in log order. Some may be harmless.
	Damage []Damage
	// Groups has every group that has left a trace, by ascending id.
	Groups []InspectedGroup
	// Exact says that the digest of the last frame confirms the set of groups, and the term, vote, conf state,
	// checkpoint and last index of each. Only entries in Holes are lost then.
	Exact bool
	// EndLost says that the end of the log is missing, so that no file shows how much is lost.
	EndLost bool
	// LostBytes is an upper bound of the size of the lost records. With EndLost it counts each missing file
	// as a full one.
	LostBytes int64
}

// Damage is a part of a file that is changed, unreadable or missing.
type Damage struct {
	File            string
	Position, Bytes int64
	Reason          string
	// Repairable says that Open restores these bytes by itself.
	Repairable bool
}

// InspectedGroup is the best known state of a group.
type InspectedGroup struct {
	// State has all intact entries after the checkpoint, by ascending index. Those in Holes are left out.
	State
	// Last is the highest index that the group is known to have had.
	Last uint64
	// Consistent is the index up to which the entries are a log that the group has really had. It lies before
	// the first hole, and before any entry whose predecessor a lost record may have replaced.
	Consistent uint64
	// Linked has the indexes of the entries that begin a term and are known to follow the entry before them.
	Linked map[uint64]bool
	// EndKnown says that the group has had no entry after Last.
	EndKnown bool
	// Holes are the missing entries between the checkpoint and Last, by ascending index.
	Holes []Hole
	// Corrected has the name of the file for the index of each entry in which a bit was corrected.
	Corrected map[uint64]string
	// Uncertain says that a lost record may have held a later vote, checkpoint or entry of the group.
	Uncertain bool
	// LostBytes is an upper bound of the size of entries after Last. It is 0 unless Uncertain is set.
	LostBytes int64
	// BaseLost says that the group is older than the oldest state that was found of it. Its checkpoint and conf
	// state are empty, and its first hole begins at index 1.
	BaseLost bool
}

// Hole is a range of entries that are lost.
type Hole struct {
	First, Last uint64
	// Bytes is an upper bound of the size of their data.
	Bytes int64
	// Remains has the damaged records that claim to be one of these entries. No checksum confirms any of their
	// bytes, and unreadable ones are zero.
	Remains []Entry
}

// Inspect replays the log in dir as far as it can be read, and changes nothing. It feeds Options.Keeper as
// Open does. Damage is no error; the log of another data directory or of a newer program is.
func Inspect(fsys vfs.FS, dir string, o Options) (*Inspection, error) {
	r := newRecovery(&directory{fsys: fsys, path: dir}, o.withDefaults(dir), true)
	defer r.index.closeFiles()
	r.refuse(r.dir.checkNames(o.MinPosition))
	logs, _, err := r.dir.list()
	if err != nil && !vfs.IsNotExist(err) {
		return nil, err
	}
	if newest := newestSequence(logs, o.MinPosition); newest > 0 {
		if err := r.run(newest, r.dir.logPath(newest)); err != nil {
			return nil, err
		}
	}
	exact := r.refusal == nil || r.explainDigest()
	found := &Inspection{
		Refusal: r.refusal, Damage: r.damage, Exact: exact, EndLost: r.endLost, LostBytes: r.lostBytes(),
	}
	slices.SortStableFunc(found.Damage, func(a, b Damage) int { return cmp.Compare(a.File, b.File) })
	for _, id := range r.index.ids() {
		inspected := r.inspectGroup(r.index.groups[id], exact)
		found.Groups, r.index.groups[id].checkpoint = append(found.Groups, inspected), inspected.Checkpoint
	}
	if o.Keeper == nil || err != nil {
		return found, nil
	}
	return found, r.index.finishReplay(o.Keeper, logs)
}

// newestSequence returns the newest file that the log has or should have, or 0.
func newestSequence(logs []uint64, least DurablePosition) uint64 {
	return slices.Max(append([]uint64{least.File}, logs...))
}

const (
	// maxRemains bounds the number of damaged entries that are kept, and maxRemainsBytes the data of each.
	maxRemains      = 256
	maxRemainsBytes = 2 << 20
	// maxGuesses bounds the states that are compared with the digest.
	maxGuesses = 1 << 24
	// maxPaired bounds the guesses that are combined with a second one.
	maxPaired = 1 << 16
)

// newWalker returns a walker that keeps the damaged entries for Inspect.
func (r *recovery) newWalker(f *file) (*walker, error) {
	walk, err := newWalker(f)
	if err == nil && r.readOnly {
		walk.onRemains = func(rec record) {
			if len(r.remains) < maxRemains {
				rec.payload = clone(rec.payload[:min(len(rec.payload), maxRemainsBytes)])
				r.remains = append(r.remains, rec)
			}
		}
	}
	return walk, err
}

// explainDigest adds placeholders for lost entries at the ends of the logs, and reports whether the digest
// then matches. Such entries are those that have left remains, and any number of further ones of two groups.
func (r *recovery) explainDigest() bool {
	if r.digest == 0 || r.digest != r.index.digest() {
		for _, rec := range r.remains {
			if g := r.index.groups[rec.group]; g != nil && rec.index == g.last()+1 && rec.term == g.hard.Term {
				r.addPlaceholder(g)
			}
		}
	}
	if r.digest == 0 || r.endLost || len(r.bases) > 0 {
		return false
	}
	lacking := r.digest - r.index.digest()
	type guess struct {
		group *group
		lost  uint64
	}
	guesses, ids := map[uint64]guess{0: {}}, r.index.ids() // by what they add to the digest
	for lost := range uint64(min(r.lostBytes()/recordHeaderSize, int64(maxGuesses/max(1, len(ids))))) + 1 {
		for _, id := range ids {
			g := r.index.groups[id]
			parts := g.hardParts()
			change := parts.digest(id, g.last()+lost, false) - parts.digest(id, g.last(), false)
			if other, found := guesses[lacking-change]; found && other.group != g {
				for _, right := range []guess{{g, lost}, other} {
					for range right.lost {
						r.addPlaceholder(right.group)
					}
				}
				return true
			}
			if lost > 0 && len(guesses) < maxPaired {
				guesses[change] = guess{g, lost}
			}
		}
	}
	return false
}

// inspectGroup reads the intact entries of a group, and describes the others.
func (r *recovery) inspectGroup(g *group, exact bool) InspectedGroup {
	found := InspectedGroup{
		State: State{Group: g.id, Hard: g.hard, ConfState: g.conf, Checkpoint: g.checkpoint},
		Last:  g.last(), Uncertain: !exact, Corrected: map[uint64]string{}, Linked: map[uint64]bool{},
	}
	if base, detached := r.bases[g.id]; detached {
		found.Checkpoint = base
	}
	found.Consistent = found.Checkpoint.Index
	index, term, place := found.Checkpoint.Index, uint64(0), uint64(0) // of the previous intact entry
	for i, at := range g.live() {
		entry, intact := r.readEntry(g.id, g.checkpoint.Index+1+uint64(i), at)
		if !intact {
			continue
		}
		if f := r.index.files[at.file]; f.hasFlipIn(at) {
			found.Corrected[entry.Index] = f.path
		}
		lost := r.lostBetween(place, at.place())
		follows := place == 0 || entry.Term == term || lost == 0 && place < at.place()
		if entry.Index > index+1 {
			found.Holes = append(found.Holes, r.hole(g.id, index+1, entry.Index-1, lost))
		} else if found.Consistent == index && follows {
			found.Consistent++
		} else if follows && entry.Term != term {
			found.Linked[entry.Index] = true
		}
		found.Entries = append(found.Entries, entry)
		index, term, place = entry.Index, entry.Term, at.place()
	}
	lost := r.lostBetween(place, math.MaxUint64)
	if index < found.Last {
		found.Holes = append(found.Holes, r.hole(g.id, index+1, found.Last, lost))
	}
	found.EndKnown = exact || !r.endLost && place != 0 && lost == 0
	if !exact {
		found.LostBytes = lost
	} else if _, replaced := r.uncertainEntry(g); replaced && len(found.Holes) == 0 {
		found.Uncertain = r.refusal != nil
	}
	found.BaseLost = !exact && found.Checkpoint.Index == 0 && len(found.Holes) > 0 && found.Holes[0].First == 1
	return found
}

// readEntry returns false for a placeholder, and for an entry that cannot be read any more.
func (r *recovery) readEntry(id GroupID, index uint64, at ref) (Entry, bool) {
	if at.position == 0 {
		return Entry{}, false
	}
	g := &group{id: id, checkpoint: Checkpoint{Index: index - 1}, refs: []ref{at}}
	state, err := r.index.readFrom(r.dir, r.options.Root, g, index).all()
	if err != nil {
		return Entry{}, false
	}
	return state.Entries[0], true
}

func (r *recovery) hole(id GroupID, first, last uint64, bytes int64) Hole {
	hole := Hole{First: first, Last: last, Bytes: cmp.Or(bytes, r.lostBytes(), r.options.FileBytes)}
	for _, rec := range r.remains {
		if rec.group == id && rec.index >= first && rec.index <= last {
			hole.Remains = append(hole.Remains, Entry{
				Term: rec.term, Index: rec.index, Type: rec.typ, Data: rec.payload,
			})
		}
	}
	return hole
}
