package partitionlog

import (
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/wal"
)

// attachment is the share of one log in the limits of its shard. Without a Shared, no limit applies.
//
// Invariant: Shared.indexBytes and Shared.awaited are the sums of the fields of the same names.
type attachment struct {
	shared      *Shared
	group       wal.GroupID
	indexBytes  int
	awaited     int64
	recentBytes int64 // that were appended; each capture halves them
}

// askSorter has the sorter visit the log.
func (a *attachment) askSorter() {
	s := a.shared
	if s == nil {
		return
	}
	s.mu.Lock()
	first, wake := len(s.pending) == 0, s.wake
	s.pending[a.group] = true
	s.mu.Unlock()
	if first && wake != nil {
		wake()
	}
}

// countAwaited reports the log's share of Awaited.
func (a *attachment) countAwaited(bytes int64) {
	if s := a.shared; s != nil {
		s.awaited.Add(bytes - a.awaited)
		a.awaited = bytes
	}
}

// countIndex reports how many bytes of the active segment's index are in memory.
func (a *attachment) countIndex(bytes int) {
	if s := a.shared; s != nil {
		s.indexBytes.Add(int64(bytes - a.indexBytes))
		a.indexBytes = bytes
	}
}

// indexOverBudget reports whether the active segment should be closed, so that its index can leave memory.
// That holds for a log with more than its share while the shard exceeds its limit.
func (a *attachment) indexOverBudget() bool {
	s := a.shared
	return s != nil && s.indexBytes.Load() > s.indexLimit && int64(a.indexBytes)*s.open.Load() > s.indexLimit
}

// isLargeToPin reports whether the indexes of closed segments would pass the limit for those of the active
// ones if all logs had as many of that size as stay unsorted.
func (a *attachment) isLargeToPin(mark format.IndexMark) bool {
	offsets, times, _ := mark.Bytes()
	s := a.shared
	return s != nil && int64(offsets+times)*manyRanges*s.open.Load() > s.indexLimit
}

// A producer takes about 50 bytes in a State. The head of each WAL file repeats all States, so the logs of
// a node share inlineProducers, within the two limits for one log.
const (
	inlineProducers    = 128 << 10
	minInlineProducers = 16
	maxInlineProducers = 256
)

// inlinesProducers reports whether a table of count producers is small enough for the State.
func (a *attachment) inlinesProducers(count int) bool {
	s := a.shared
	if s == nil {
		return false
	}
	share := inlineProducers / max(1, int(s.open.Load()))
	return count <= min(max(share, minInlineProducers), maxInlineProducers)
}
