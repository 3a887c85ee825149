package partition

import (
	"math"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// This file interprets what the WAL holds of a partition whose Raft group does not run.

// DescribeCheckpoint describes the log in the checkpoint of a Raft group. The result is zero for a group that
// is not a partition.
func DescribeCheckpoint(state []byte) partitionlog.StateInfo {
	log, _ := splitState(state)
	return partitionlog.DescribeState(log)
}

// Batches returns the record batches among the entries of a partition.
func Batches(entries []applier.Entry) (batches []batch.Batch) {
	for _, e := range entries {
		if h, ok := batch.PeekHeader(e.Data); ok && h.Size == len(e.Data) && !isCommand(e.Data) {
			batches = append(batches, e.Data)
		}
	}
	return batches
}

// BeforeEviction returns the index before the first entry that evicts local records, or the largest index if
// there is none. A replica completes an eviction only when it has seen the records in the bucket.
func BeforeEviction(entries []wal.Entry) uint64 {
	for _, e := range entries {
		if isRemote(e.Data) && partitionlog.RemoteKind(e.Data[commandHead]) == partitionlog.RemoteEvict {
			return e.Index - 1
		}
	}
	return math.MaxUint64
}

// NewStrayCopy prepares to save the records of an unknown partition, given its checkpoint and later entries.
func (o *Options) NewStrayCopy(
	group wal.GroupID, state []byte, entries []applier.Entry,
) *partitionlog.StrayCopy {
	log, _ := splitState(state)
	return o.Shared.NewStrayCopy(o.FS, o.LogDir, group, log, Batches(entries))
}
