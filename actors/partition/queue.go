package partition

import (
	"math"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// ShareStatus is what the actor of a share-partition publishes on the partition's leader. It is immutable.
type ShareStatus struct {
	Epoch   protocol.LeaderEpoch // in which the actor runs
	Config  *Config              // that it has last seen
	Jobs    admintag.Jobs        // zero unless the topic is a queue of the group
	Problem string               // why records of the group cannot be finished, or ""
}

// ShareStatusCell holds the latest status of one actor, or nil.
type ShareStatusCell = atomic.Pointer[ShareStatus]

// OpenShareStatus returns where an actor publishes the status of a share group, until it calls withdraw or a
// successor opens another cell.
func (r *Replica) OpenShareStatus(group string) (cell *ShareStatusCell, withdraw func()) {
	r.shareStatus.CompareAndSwap(nil, new(sync.Map))
	cells, cell := r.shareStatus.Load(), new(ShareStatusCell)
	cells.Store(group, cell)
	return cell, func() { cells.CompareAndDelete(group, cell) }
}

// ShareStatus returns the status of a share group, or nil unless its actor runs in the present leadership.
func (r *Replica) ShareStatus(group string) *ShareStatus {
	if cells := r.shareStatus.Load(); cells != nil {
		if cell, found := cells.Load(group); found {
			return r.currentStatus(cell)
		}
	}
	return nil
}

// Jobs returns the counts of a group of the queue, and false unless they were made with its present configs.
func (r *Replica) Jobs(group string) (admintag.Jobs, bool) {
	status, config := r.ShareStatus(group), r.Config()
	if status == nil || status.Config != config || !config.Queue.Serves(group) {
		return admintag.Jobs{}, false
	}
	return status.Jobs, true
}

// ShareStatuses yields each group for which ShareStatus is not nil, in no particular order.
func (r *Replica) ShareStatuses(yield func(group string, status *ShareStatus) bool) {
	if cells := r.shareStatus.Load(); cells != nil {
		cells.Range(func(group, cell any) bool {
			status := r.currentStatus(cell)
			return status == nil || yield(group.(string), status)
		})
	}
}

func (r *Replica) currentStatus(cell any) *ShareStatus {
	status, leadership := cell.(*ShareStatusCell).Load(), r.Leadership()
	if status == nil || !leadership.Ready || leadership.Epoch != status.Epoch {
		return nil
	}
	return status
}

// FirstUnfinishedJob returns the offset that retention and compaction must not pass. That is 0 while a group
// of the queue has not begun, and math.MaxInt64 if the topic is no queue.
func (r *Replica) FirstUnfinishedJob() protocol.Offset {
	first := protocol.Offset(math.MaxInt64)
	if queue := r.Config().Queue; queue != nil {
		for _, group := range queue.Groups {
			first = min(first, max(0, r.ShareProgress(group).Start))
		}
	}
	return first
}

// Expired returns the log start offset that retention asks for at a time in Unix milliseconds, and false if
// nothing is due. It keeps the unfinished jobs of a queue, and notes that for RetentionWaits.
func (r *Replica) Expired(now int64, config partitionlog.Config) (protocol.Offset, bool) {
	view := r.View()
	start, isDue := view.Expired(now, config)
	kept := r.FirstUnfinishedJob()
	r.retentionWaits.Store(isDue && kept < start)
	return min(start, kept), isDue && kept > view.Start()
}

// RetentionWaits reports whether the last check of retention has kept records because they are unfinished
// jobs, and they still are.
func (r *Replica) RetentionWaits() bool {
	return r.retentionWaits.Load() && r.FirstUnfinishedJob() < r.View().End()
}
