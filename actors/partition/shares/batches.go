package shares

import (
	"math"
	"slices"
	"sort"

	"github.com/chronik-go/chronik/protocol"
)

// batchSet holds the batches of one group, and coalesces neighbours that have the same state and delivery
// count. A job that is scheduled far ahead holds the start offset, and the jobs after it can leave hundreds
// of thousands of batches. So they are kept in chunks, of which a change moves only one. A B-tree would take
// twice the memory, since ascending inserts leave its nodes half empty. The zero value is empty.
type batchSet struct {
	chunks   [][]Batch // ascending; none is empty
	count    int
	complete int64 // see State.Complete
}

const maxChunk = 256

// list returns the batches in ascending order, or nil.
func (s *batchSet) list() []Batch { return slices.Concat(s.chunks...) }

func (s *batchSet) clone() batchSet {
	same := batchSet{count: s.count, complete: s.complete}
	for _, chunk := range s.chunks {
		same.chunks = append(same.chunks, slices.Clone(chunk))
	}
	return same
}

// set overwrites the offsets of a batch.
func (s *batchSet) set(b Batch) {
	s.clear(b.First, b.Last)
	isAlike := func(other Batch) bool { return other.State == b.State && other.Deliveries == b.Deliveries }
	if before, found := s.upTo(b.First - 1); found && before.Last == b.First-1 && isAlike(before) {
		s.remove(before)
		b.First = before.First
	}
	if after, found := s.upTo(b.Last + 1); found && after.First == b.Last+1 && isAlike(after) {
		s.remove(after)
		b.Last = after.Last
	}
	s.insert(b)
}

// clear forgets the offsets first through last.
func (s *batchSet) clear(first, last protocol.Offset) {
	for b, found := s.upTo(last); found && b.Last >= first; b, found = s.upTo(last) {
		s.remove(b)
		if b.Last > last {
			s.insert(Batch{last + 1, b.Last, b.State, b.Deliveries})
		}
		if b.First < first {
			s.insert(Batch{b.First, first - 1, b.State, b.Deliveries})
		}
	}
}

// find returns the place of the last batch that begins at an offset or before it. If there is none, that is
// index -1 of chunk 0.
func (s *batchSet) find(offset protocol.Offset) (chunk, index int) {
	chunk = sort.Search(len(s.chunks), func(i int) bool { return s.chunks[i][0].First > offset }) - 1
	if chunk < 0 {
		return 0, -1
	}
	batches := s.chunks[chunk]
	return chunk, sort.Search(len(batches), func(i int) bool { return batches[i].First > offset }) - 1
}

// upTo returns the batch that find names.
func (s *batchSet) upTo(offset protocol.Offset) (last Batch, found bool) {
	if chunk, index := s.find(offset); index >= 0 {
		return s.chunks[chunk][index], true
	}
	return Batch{}, false
}

func (s *batchSet) insert(b Batch) {
	s.count, s.complete = s.count+1, s.complete+b.complete()
	at, index := s.find(b.First)
	if s.chunks == nil {
		s.chunks = [][]Batch{nil}
	}
	chunk := slices.Insert(s.chunks[at], index+1, b)
	if s.chunks[at] = chunk; len(chunk) >= maxChunk {
		low, high := slices.Clone(chunk[:maxChunk/2]), slices.Clone(chunk[maxChunk/2:])
		s.chunks = slices.Replace(s.chunks, at, at+1, low, high)
	}
}

func (s *batchSet) remove(b Batch) {
	s.count, s.complete = s.count-1, s.complete-b.complete()
	at, index := s.find(b.First)
	switch chunk := slices.Delete(s.chunks[at], index, index+1); {
	case s.count == 0:
		s.chunks = nil // An idle group holds no memory.
	case len(chunk) == 0:
		s.chunks = slices.Delete(s.chunks, at, at+1)
	case cap(chunk) > 4*len(chunk):
		s.chunks[at] = slices.Clone(chunk)
	default:
		s.chunks[at] = chunk
	}
}

// validBatches reports whether batches are valid for a State with the given start offset.
func validBatches(batches []Batch, start protocol.Offset) bool {
	next := max(start, 0)
	for _, b := range batches {
		if b.First < next || b.Last < b.First || b.Last == math.MaxInt64 || b.Deliveries < 0 {
			return false
		}
		if b.State != Available && !b.State.Final() || b.State > Archived {
			return false
		}
		next = b.Last + 1
	}
	return true
}
