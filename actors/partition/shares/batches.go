package shares

import (
	"math"

	"github.com/google/btree"

	"github.com/chronik-go/chronik/protocol"
)

// batchSet holds the batches of one group, and coalesces neighbours that have the same state and delivery
// count. It is a tree, because a job that is scheduled far ahead holds the start offset, and the jobs after
// it can leave hundreds of thousands of batches. The zero value is empty.
type batchSet struct {
	tree     *btree.BTreeG[Batch] // by First; nil while it is empty, so that an idle group holds no memory
	complete int64                // see State.Complete
}

// noFreeList makes all trees leave their unused nodes to the garbage collector.
var noFreeList = btree.NewFreeListG[Batch](0)

func (s *batchSet) len() int {
	if s.tree == nil {
		return 0
	}
	return s.tree.Len()
}

// list returns the batches in ascending order, or nil.
func (s *batchSet) list() (batches []Batch) {
	if s.tree != nil {
		batches = make([]Batch, 0, s.tree.Len())
		s.tree.Ascend(func(b Batch) bool { batches = append(batches, b); return true })
	}
	return batches
}

// clone returns a copy that shares the nodes until one of the two sets changes them.
func (s *batchSet) clone() batchSet {
	if s.tree == nil {
		return batchSet{}
	}
	return batchSet{s.tree.Clone(), s.complete}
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
	if s.len() == 0 {
		s.tree = nil
	}
}

// upTo returns the last batch that begins at an offset or before it.
func (s *batchSet) upTo(offset protocol.Offset) (last Batch, found bool) {
	if s.tree != nil {
		s.tree.DescendLessOrEqual(Batch{First: offset}, func(b Batch) bool { last, found = b, true; return false })
	}
	return last, found
}

func (s *batchSet) insert(b Batch) {
	const degree = 16
	if s.tree == nil {
		s.tree = btree.NewWithFreeListG(degree, func(a, b Batch) bool { return a.First < b.First }, noFreeList)
	}
	s.tree.ReplaceOrInsert(b)
	s.complete += b.complete()
}

func (s *batchSet) remove(b Batch) {
	s.tree.Delete(b)
	s.complete -= b.complete()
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
