package sharedlog

import (
	"iter"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/storage/wal"
)

// streamTable has the stream of each group with batches. The WAL uses it for every batch, so it has no lock
// that readers of other groups could hold.
type streamTable struct {
	byGroup sync.Map
	end     Address      // above all addresses so far; only the owner of the WAL adds batches
	added   atomic.Int64 // bytes since the last read of large batches from the disk
}

// get returns nil for a group without batches.
func (t *streamTable) get(group wal.GroupID) *stream {
	found, _ := t.byGroup.Load(group)
	st, _ := found.(*stream)
	return st
}

// read calls fn with the locked stream of a group, unless the group has no batches.
func (t *streamTable) read(group wal.GroupID, fn func(*stream)) {
	if st := t.get(group); st != nil {
		st.mu.Lock()
		defer st.mu.Unlock()
		fn(st)
	}
}

// lock returns the locked stream of a group, which it adds if necessary.
func (t *streamTable) lock(group wal.GroupID) *stream {
	for {
		st := t.get(group)
		if st == nil {
			added, _ := t.byGroup.LoadOrStore(group, new(stream))
			st = added.(*stream)
		}
		if st.mu.Lock(); !st.removed {
			return st
		}
		st.mu.Unlock()
	}
}

// maybeRemove removes a locked stream if it is empty.
func (t *streamTable) maybeRemove(group wal.GroupID, st *stream) {
	if len(st.runs)+len(st.sections) == 0 && !st.removed {
		st.removed = true
		t.byGroup.Delete(group)
	}
}

// all yields the streams in no order. Each is locked during its turn.
func (t *streamTable) all() iter.Seq2[wal.GroupID, *stream] {
	return func(yield func(wal.GroupID, *stream) bool) {
		t.byGroup.Range(func(group, found any) bool {
			st := found.(*stream)
			st.mu.Lock()
			defer st.mu.Unlock()
			return yield(group.(wal.GroupID), st)
		})
	}
}

// groups returns the groups that have batches, in no order.
func (t *streamTable) groups() (groups []wal.GroupID) {
	for group := range t.byGroup.Range {
		groups = append(groups, group.(wal.GroupID))
	}
	return groups
}
