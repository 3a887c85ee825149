package partitionlog

import (
	"math"
	"sync/atomic"

	"github.com/chronik-go/chronik/protocol"
)

// CompactionState says what compaction may have removed from a log. A reader that copies the log in several
// steps needs it to tell whether its copy has the last value of every key, and no deleted key.
type CompactionState struct {
	// Compacted is the offset below which no key occurs twice. It holds for reads that begin afterwards.
	Compacted protocol.Offset
	// Mapped is the offset below which a record may have caused the removal of earlier records of its key. It
	// holds for reads that have ended before.
	Mapped protocol.Offset
	// Purged is the offset below which tombstones may be gone. It holds for reads that have ended before.
	Purged protocol.Offset
}

// CompactionState may be called from any goroutine, and waits while compaction records its progress.
func (l *Log) CompactionState() CompactionState { return l.files.compactionState() }

func (f *files) compactionState() CompactionState {
	f.noting.Lock()
	defer f.noting.Unlock()
	state := CompactionState{Compacted: f.reached().Compacted, Purged: f.purge.purged()}
	state.Mapped = max(state.Compacted, state.Purged)
	if f.noted != nil { // it names the end of a pass before the pass swaps any segment
		state.Mapped = max(state.Mapped, f.noted.Compacted, f.noted.Pass.End)
	}
	return state
}

// compactionLimits are the offsets that others keep compaction from passing.
//
// Invariant: no pass of this process has used a key from passEnd on.
type compactionLimits struct {
	lease   atomic.Pointer[leasedLimit]            // see LimitCompaction
	hold    atomic.Pointer[func() protocol.Offset] // see HoldCompaction
	passEnd protocol.Offset                        // guarded by the lock of the log
}

// leasedLimit is an offset that compaction does not pass until a time, in milliseconds since the epoch.
type leasedLimit struct {
	offset protocol.Offset
	until  int64
}

// LimitCompaction keeps compaction below the present last stable offset until a time (milliseconds since the
// epoch), so that no later record replaces an earlier one while a backup reads the log. It replaces the
// previous limit, so a time in the past ends it. Any goroutine may call it.
func (l *Log) LimitCompaction(until int64) {
	l.limits.lease.Store(&leasedLimit{l.View().LastStable(), until})
}

// at returns the lowest limit at a time.
func (c *compactionLimits) at(now int64) protocol.Offset {
	held := protocol.Offset(math.MaxInt64)
	if hold := c.hold.Load(); hold != nil {
		held = (*hold)()
	}
	if limit := c.lease.Load(); limit != nil && now < limit.until {
		return min(limit.offset, held)
	}
	return held
}
