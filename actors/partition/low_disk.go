package partition

import (
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/applier"
)

// A follower with a nearly full disk takes no batches, and so it misses the commands behind them that would
// free space. It learns the leader's log start from snapshot transfers without batches instead. If so many
// followers are full that the leader cannot commit, they rely on their own retention check.

// refuses implements group.Refuses. Commands and transaction markers are small, and are always taken.
func (o *Options) refuses(data []byte) bool {
	if o.RefusesBatch == nil || len(data) > 0 && (isCommand(data) || batch.Batch(data).IsControl()) {
		return false
	}
	return o.RefusesBatch(len(data))
}

// CheckFollowerRetention notes which records have expired at a time (Unix milliseconds), if this replica
// refuses batches. Its next snapshot transfer deletes them. Only the leader expires records in a bucket.
func (r *Replica) CheckFollowerRetention(now int64, isSuspended bool) {
	r.expired.Store(nil)
	config := r.Config()
	log := config.Log
	if !r.refused.Swap(false) || isSuspended || log.Uploads || r.View().Remote().Number != 0 {
		return
	}
	if log.Compact {
		log.RetentionBytes = -1 // a full replica does not compact, so it is larger than the leader's
	}
	if start, due := r.Expired(now, log); due {
		r.expired.Store(&expiry{start, config})
	}
}

// expiry is the result of a follower's own retention check. It counts only under the same configuration.
type expiry struct {
	start  protocol.Offset
	config *Config
}

// refuseChunk rejects a chunk of a snapshot transfer, after it has deleted what the replica need not keep.
// The records received so far stay, and a later transfer continues after them.
func (m *Machine) refuseChunk(chunk []byte, first bool) error {
	m.refusing = true
	if !first {
		return applier.ErrLowDisk
	}
	m.replica.refused.Store(true)
	end, err := m.log.FollowStart(chunk)
	// A leader that commits applies retention itself.
	e := m.replica.expired.Load()
	if err == nil && end == m.leaderEnd && e != nil && e.config == m.replica.Config() {
		err = m.log.AdvanceStart(min(e.start, m.log.View().End()))
	}
	m.leaderEnd = end
	if err != nil {
		return m.snapshotError(err)
	}
	return applier.ErrLowDisk
}
