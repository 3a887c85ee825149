package sorter

import (
	"time"

	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// maxColdRanges bounds the ranges of one log that wait for a pass. Further ones stay unsorted until they are
// read again.
const maxColdRanges = 64

// takeColdReads queues the batches that consumers have read from the disk one by one, so that the next reader
// finds them in a segment. They are usually still in the page cache when the pass copies them.
func (s *sorter) takeColdReads(now time.Time) {
	if now.Sub(s.coldTaken) < lookInterval*3/4 { // Ticks are not exact.
		return
	}
	s.coldTaken = now
	for group, reads := range s.store.TakeColdReads() {
		if !s.config.onDemand {
			return
		}
		if s.coldReads == nil {
			s.coldReads = map[wal.GroupID][]sharedlog.Claim{}
		}
		reads = sharedlog.Merge(append(s.coldReads[group], reads...))
		s.coldReads[group] = reads[:min(len(reads), maxColdRanges)]
	}
}
