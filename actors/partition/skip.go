package partition

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/applier"
)

// SkippedOffsets is more than the records that the entries after a checkpoint can plausibly hold.
const SkippedOffsets = 1 << 30

// EndAfter returns the end offset of a partition after a checkpoint and the entries that follow it.
func EndAfter(machine []byte, entries []applier.Entry) protocol.Offset {
	end := DescribeCheckpoint(machine).End
	for _, b := range Batches(entries) {
		end = max(end, b.NextOffset())
	}
	return end
}

// SkipEntry returns an entry that takes the offsets of lost entries; see group.Skip.
func SkipEntry(machine []byte, entries []applier.Entry, term uint64) []byte {
	end := EndAfter(machine, entries)
	return batch.Filler(end, end+SkippedOffsets-1, protocol.LeaderEpoch(term))
}

// SkipFormer makes a new replica append a SkipEntry if it seeds the group of a partition. It appends one more
// for each former group that its log has not reached, since those may have skipped too.
func (r *Replica) SkipFormer(p image.Partition) {
	r.skipsAfter = func(term uint64) int { return max(1, image.GroupsAfter(p, term)) }
}

// MayHaveUnapplied reports whether a replica lacks a leader that would tell it which entries to apply.
func (r *Replica) MayHaveUnapplied() bool {
	status := r.status.Load()
	return r.Leadership().Node == NoLeader && (status == nil || status.HasLog())
}

// IsStalled reports whether a replica is salvaged, and has waited in vain for a leader.
func (r *Replica) IsStalled() bool {
	status := r.status.Load()
	return status != nil && status.Stall() != 0
}
