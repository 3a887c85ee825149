package cleaner

import (
	"cmp"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// maxWanted bounds the checkpoints that one scan asks for.
const maxWanted = 100

// findings are the result of a scan.
type findings struct {
	due    []*candidate  // the most useful first
	scarce bool          // the disk is too full for a compaction
	held   []wal.GroupID // up to maxWanted groups that would be due after another checkpoint
}

// candidate is a log that is due. It does not change.
type candidate struct {
	replica  *partition.Replica
	priority float64 // the dirty ratio, plus 1 at a deadline: busy logs must not keep that log waiting
	dirty    int64   // bytes
	ratio    float64
}

// scan lets the deadlines of the logs of a task advance, and finds those that are due. It may wait for their
// disk.
func scan(t *task, now time.Time, deadlineOf func(*partition.Replica) time.Duration) (found findings) {
	found.scarce = t.shard.Scarce()
	for _, s := range t.logs {
		if !follow(s.replica) {
			continue
		}
		log, resting := s.replica.Log(), s.resting || found.scarce // A new segment needs space too.
		if !resting && log.AgeDirty(now.UnixMilli(), deadlineOf(s.replica).Milliseconds()) != nil {
			continue // Its owner or the list of damage reports that.
		}
		stats := log.DirtyStats(now.UnixMilli())
		if stats.Held && !resting && len(found.held) < maxWanted {
			found.held = append(found.held, s.replica.Group)
		}
		if stats.Due {
			found.due = append(found.due, candidateOf(s.replica, stats))
		}
	}
	slices.SortStableFunc(found.due, func(a, b *candidate) int { return cmp.Compare(b.priority, a.priority) })
	return found
}

// follow gives a log the configuration of its topic, which it otherwise learns only with its next append. It
// returns false if the log is closed or has failed, which its owner reports.
func follow(replica *partition.Replica) bool {
	return replica.Log().Reconfigure(replica.Config().Log) == nil
}

func candidateOf(replica *partition.Replica, stats partitionlog.DirtyStats) *candidate {
	log := &candidate{replica: replica, priority: stats.Ratio, dirty: stats.Bytes, ratio: stats.Ratio}
	if stats.Overdue {
		log.priority++
	}
	return log
}
