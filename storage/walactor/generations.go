package walactor

import "github.com/chronik-go/chronik/storage/wal"

// generations distinguishes the checkpoints of a running group from those of its predecessor. The janitor
// flushes the files of a group concurrently, and the group may fail meanwhile:
//
//	group, generation 1   captures              fails
//	janitor               flushes ............................................ Append of the checkpoint
//	group, generation 2                                Load, goes on from there
//
// Generation 2 relies on the checkpoint that it has loaded, and its writes build on that. If the checkpoint
// of generation 1 entered the WAL afterwards, a restart would misinterpret the files. Only the WAL actor
// knows which of the two messages came first, so it decides.
type generations struct {
	of   map[wal.GroupID]uint64
	last uint64
}

// begin begins a generation. Numbers are never given twice, not even to a group that was removed and made
// again.
func (l *generations) begin(group wal.GroupID) uint64 {
	l.last++
	l.of[group] = l.last
	return l.last
}

func (l *generations) end(group wal.GroupID) { delete(l.of, group) }

// refusal returns why an update cannot be taken, nil if it can.
func (l *generations) refusal(m *Append) error {
	if m.Update.Compaction && m.Generation != l.of[m.Update.Group] {
		return ErrStaleGeneration
	}
	return nil
}
