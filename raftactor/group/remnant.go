package group

import (
	"encoding/binary"
	"math"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/storage/wal"
)

// Invariant: before its damage, the log ended between the floor and the ceiling of its remnant. A replica
// with entries 1 to 5 and 8 to 10, whose WAL proves that nothing followed, has both at 10. If the end of the
// WAL is lost too, the remnant is open-ended. Without the floor, its log would pass for complete at 5, and
// the group would give out 6 to 10 again.
//
// The log of a salvaged replica ends at its first hole. What the replica knows beyond that is its remnant,
// which the WAL stores after the log, as entries whose types raft does not have:
//
//	type                   term   data
//	typeDetached + type    its    that of the entry; typeLinked says that it follows the entry stored before it
//	typeHole               0      nothing, or holePadding zeros and the beginning of the damaged data
//	typeBounds, the last   0      flags u8, then term and index u64 of the floor and of the ceiling
//
// So the first append of a leader removes the remnant.
const (
	typeDetached = 0x80
	typeLinked   = 0x40
	typeHole     = 0x20
	typeBounds   = 0x21

	flagOpenEnded = 1
	flagGivenUp   = 2  // An operator allows the group to continue without the lost entries.
	flagFilled    = 4  // With flagGivenUp: in place of its damaged data, each hole has what stands in for it.
	flagRewritten = 8  // see Rewritten
	flagSkipped   = 16 // The log ends with the entries of a skip; see holes.go.
	// These two are never stored. The replica has waited in vain for a leader, or has yet to offer entries.
	flagStalled, flagMayOffer = 32, 64

	boundsBytes = 33

	// holePadding keeps the shared log from taking the remains for a batch.
	holePadding  = 32
	remainsBytes = 64
)

// unbounded is newer than any log.
var unbounded = logEnd{math.MaxUint64, math.MaxUint64}

type remnant struct {
	// The log ended between floor and ceiling before the damage.
	floor, ceiling logEnd
	flags          byte
	detached       []detachedEntry   // by ascending index
	remains        map[uint64][]byte // by the index of a hole
}

// forgotten returns the remnant of a log of which nothing is known after its end.
func forgotten(end logEnd) *remnant {
	return &remnant{floor: end, ceiling: unbounded, flags: flagOpenEnded}
}

// exceeds reports whether the log has, or may have, gone beyond end.
func (r *remnant) exceeds(end logEnd) bool {
	return r.floor.newerThan(end) || r.flags&flagOpenEnded != 0
}

// detachedEntry is an intact entry after a hole. It may follow any entry with the previous index and with
// prevTerm. That is its own term if no other is known: two entries of one term come from one log.
type detachedEntry struct {
	wal.Entry
	prevTerm uint64
}

// splitRemnant returns a stored state without its remnant, and the remnant or nil.
func splitRemnant(s wal.State) (wal.State, *remnant) {
	first := slices.IndexFunc(s.Entries, func(e wal.Entry) bool { return e.Type >= typeHole })
	if first < 0 {
		return s, nil
	}
	r, stored := &remnant{ceiling: unbounded, remains: map[uint64][]byte{}}, s.Entries[first:]
	s.Entries = s.Entries[:first:first]
	previous := endOf(s)
	for _, e := range stored {
		switch {
		case e.Type&typeDetached != 0:
			entry := detachedEntry{e, e.Term}
			if e.Type&typeLinked != 0 && previous.index+1 == e.Index {
				entry.prevTerm = previous.term
			}
			entry.Type &^= typeDetached | typeLinked
			r.detached, previous = append(r.detached, entry), logEnd{e.Term, e.Index}
		case e.Type == typeHole && len(e.Data) > holePadding:
			r.remains[e.Index] = e.Data[holePadding:]
		case e.Type == typeBounds && len(e.Data) == boundsBytes:
			field := func(i int) uint64 { return binary.LittleEndian.Uint64(e.Data[1+8*i:]) }
			r.flags, r.floor, r.ceiling = e.Data[0], logEnd{field(0), field(1)}, logEnd{field(2), field(3)}
		}
	}
	return s, r
}

// appendTo appends the stored form of the remnant to entries, after a log with the given end.
func (r *remnant) appendTo(entries []wal.Entry, end logEnd) []wal.Entry {
	holesUpTo := func(last uint64) {
		for end.index < last {
			end = logEnd{0, end.index + 1}
			hole := wal.Entry{Index: end.index, Type: typeHole}
			if remains := r.remains[end.index]; remains != nil {
				hole.Data = append(make([]byte, holePadding), remains...)
			}
			entries = append(entries, hole)
		}
	}
	for _, e := range r.detached {
		if e.Index <= end.index {
			continue
		}
		holesUpTo(e.Index - 1)
		if e.Type |= typeDetached; e.prevTerm == end.term {
			e.Type |= typeLinked
		}
		entries, end = append(entries, e.Entry), logEnd{e.Term, e.Index}
	}
	for r.remains[end.index+1] != nil {
		holesUpTo(end.index + 1)
	}
	bounds := []byte{r.flags}
	for _, field := range []uint64{r.floor.term, r.floor.index, r.ceiling.term, r.ceiling.index} {
		bounds = binary.LittleEndian.AppendUint64(bounds, field)
	}
	return append(entries, wal.Entry{Index: end.index + 1, Type: typeBounds, Data: bounds})
}

// maxHoleEntries bounds the holes that are stored. The entries after more are dropped, but the floor stays.
const maxHoleEntries = 1 << 22

// remnantOf divides what was found of a group into its log and its remnant, which includes an earlier one.
// The permission to give up earlier damage does not extend to new damage.
func remnantOf(found wal.InspectedGroup) (wal.State, *remnant) {
	state, r := splitDamaged(&found)
	if r.flags &^= flagGivenUp | flagFilled; r.flags&flagRewritten != 0 { // Its floor is below its checkpoint.
		state.Entries = state.Entries[:min(int(found.Consistent-state.Checkpoint.Index), len(state.Entries))]
		return state, r
	}
	intact := min(int(found.Consistent-state.Checkpoint.Index), len(state.Entries))
	var detached []detachedEntry
	for i, e := range state.Entries[intact:] {
		if detached = append(detached, detachedEntry{e, e.Term}); found.Linked[e.Index] {
			detached[i].prevTerm = state.Entries[intact+i-1].Term
		}
	}
	state.Entries, r.detached = state.Entries[:intact:intact], append(detached, r.detached...)
	r.floor = logEnd{max(r.floor.term, endOf(state).term), max(r.floor.index, endOf(state).index)}
	for _, e := range r.detached {
		r.floor = logEnd{max(r.floor.term, e.Term), max(r.floor.index, e.Index)}
	}
	limit := found.Consistent + uint64(len(r.detached)) + maxHoleEntries
	r.detached = slices.DeleteFunc(r.detached, func(e detachedEntry) bool { return e.Index > limit })
	for _, hole := range found.Holes {
		for _, e := range hole.Remains {
			r.remains[e.Index] = e.Data[:min(len(e.Data), remainsBytes)]
		}
	}
	// The lost records of a replica that abstains may have held its earlier remnant, or the end of that.
	if !found.EndKnown || state.Hard.Vote == abstainedVote && (found.Uncertain || r.ceiling == unbounded) {
		r.flags, r.ceiling = r.flags|flagOpenEnded, unbounded
	} else if state.Hard.Vote != abstainedVote {
		r.ceiling = logEnd{max(state.Hard.Term, r.floor.term), r.floor.index}
		if mayHaveLostLastTerm(found) {
			r.floor = r.ceiling
		}
	}
	return state, r
}

// splitDamaged is splitRemnant for a damaged WAL, and never returns nil. The record with which a leader has
// replaced an earlier remnant may be lost, so that the remnant is back among later entries. It is dropped
// then, since its floor is too low.
func splitDamaged(found *wal.InspectedGroup) (wal.State, *remnant) {
	isStored := func(e wal.Entry) bool { return e.Type >= typeHole }
	state, r := splitRemnant(found.State)
	if r != nil {
		last := found.Entries[len(found.Entries)-1]
		isCurrent := found.Hard.Vote == abstainedVote && isStored(last) && last.Index >= found.Last
		if isCurrent || r.flags&flagRewritten != 0 {
			return state, r
		}
		found.Consistent = min(found.Consistent, found.Entries[len(state.Entries)].Index-1)
		found.Entries = slices.DeleteFunc(slices.Clone(found.Entries), isStored)
	}
	r = &remnant{floor: logEnd{index: found.Last}, ceiling: unbounded, remains: map[uint64][]byte{}}
	return found.State, r
}

// mayHaveLostLastTerm reports whether the last entry is lost and must be taken for one of the current term.
// Otherwise the stale entries of a former leader could pass for the lost ones. Of two voters, neither has a
// stale entry at a committed index, unless the lost entries have promoted a third.
func mayHaveLostLastTerm(found wal.InspectedGroup) bool {
	n := len(found.Holes)
	if n == 0 || found.Holes[n-1].Last != found.Last {
		return false
	}
	if conf, err := latestConf(found.State); err == nil && len(conf.GetVoters()) == 2 && !isChanging(conf) {
		return false
	}
	return !slices.ContainsFunc(found.Holes[n-1].Remains, func(e wal.Entry) bool {
		return e.Index == found.Last && e.Term == endOf(found.State).term
	})
}

// GivenUp returns the state of a replica with the permission to continue without its lost entries, and false
// if it lacks none. The permission is used only if no other replica has them.
//
// replace returns the data that stands in for a lost entry, given the log before it and the beginning of its
// damaged data, or nil. It is asked only within the last term, where no leader can have replaced the entries
// around a hole. Unless all holes can be filled so, whole is false, and the entries after them are lost too.
func GivenUp(
	found wal.InspectedGroup, replace func(before wal.State, term uint64, remains []byte) []byte,
) (state wal.State, whole, lacks bool) {
	_, before := splitRemnant(found.State)
	isRepeated := before != nil && before.flags&flagFilled != 0 && !found.Uncertain && len(found.Holes) == 0
	state, r := remnantOf(found)
	if !r.exceeds(endOf(state)) || state.Checkpoint.Index == 0 || isRepeated || r.flags&flagRewritten != 0 {
		return found.State, false, false
	}
	fillers := map[uint64][]byte{}
	_, whole = r.filled(state, func(before wal.State, index uint64) []byte {
		fillers[index] = replace(before, endOf(state).term, r.remains[index])
		return fillers[index]
	})
	if r.flags |= flagGivenUp; whole {
		r.flags, r.remains = r.flags|flagFilled, fillers
	}
	return r.storedWith(state), whole, true
}

// filled returns a log that is continued up to the floor, by the detached entries and by fillers for the
// holes. It returns false if one of those is nil, or the log may have gone on in another term.
func (r *remnant) filled(s wal.State, filler func(before wal.State, index uint64) []byte) (wal.State, bool) {
	end, rest := endOf(s), slices.Clone(r.detached)
	rest = slices.DeleteFunc(rest, func(e detachedEntry) bool { return e.Index <= end.index })
	for index := end.index + 1; index <= r.floor.index && r.ceiling.term == end.term; index++ {
		entry := wal.Entry{Term: end.term, Index: index}
		if len(rest) > 0 && rest[0].Index == index {
			entry, rest = rest[0].Entry, rest[1:]
		} else if entry.Data = filler(s, index); entry.Data == nil {
			return s, false
		}
		s.Entries = append(s.Entries, entry)
	}
	return s, r.ceiling.term == end.term
}

// storedWith returns the state of an abstaining replica with a log and this remnant.
func (r *remnant) storedWith(state wal.State) wal.State {
	commit := max(state.Checkpoint.Index, impliedCommit(state.Entries))
	state.Hard = *abstaining(max(state.Hard.Term, r.floor.term), commit)
	state.Entries = r.appendTo(state.Entries, endOf(state))
	return state
}

// impliedCommit returns the index of the last membership change but one, or 0; see replicaLog.update.
func impliedCommit(entries []wal.Entry) (commit uint64) {
	var last uint64
	for _, e := range entries {
		if raftpb.EntryType(e.Type) != raftpb.EntryNormal {
			commit, last = last, e.Index
		}
	}
	return commit
}

func endOf(s wal.State) logEnd {
	if n := len(s.Entries); n > 0 {
		return logEnd{s.Entries[n-1].Term, s.Entries[n-1].Index}
	}
	return logEnd{s.Checkpoint.Term, s.Checkpoint.Index}
}
