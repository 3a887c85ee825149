package partitionlog

import (
	"maps"
	"sync"
	"time"

	"github.com/chronik-go/chronik/internal/progress"
	"github.com/chronik-go/chronik/protocol"
)

// A consumer that catches up sends its next fetch when it has decoded the last response. Verifying the next
// batches in that pause takes the verification, and a read from the disk, out of its round trip.

const (
	// minAheadBytes is the size from which a read is worth being prepared.
	minAheadBytes = 256 << 10
	// aheadTime is how long the pages of a prepared read are taken to stay in the page cache.
	aheadTime = 500 * time.Millisecond
)

// readsAhead has the prepared reads of a node. Each serves one read.
type readsAhead struct {
	mu     sync.Mutex
	reads  map[aheadKey]*aheadRead
	pruned time.Time
}

type aheadKey struct {
	segment  *Segment
	from     protocol.Offset
	maxBytes int
}

type aheadRead struct {
	view  View // Its address tells the preparation from the read that waits for it.
	begun time.Time
	done  chan struct{}
	owner progress.Owner // the goroutine that prepares the read
	// The bytes before good are verified, for a read that is limited to end. Both are 0 after a failure.
	good, end SegmentPosition
}

// ReadAhead returns a function that verifies the batches for the read that follows r, or nil if that is not
// worthwhile. The function may be called after Release.
func (r Region) ReadAhead() func() {
	if r.view == nil || r.Segment.files.shared == nil {
		return nil
	}
	next, err := r.view.next(r)
	if err != nil {
		return nil
	}
	view, key := r.view, aheadKey{r.Segment, next, r.maxBytes}
	return func() { key.segment.files.shared.ahead.prepare(view, key) }
}

func (a *readsAhead) prepare(view *View, key aheadKey) {
	read := &aheadRead{view: *view, begun: time.Now(), done: make(chan struct{})}
	read.owner.Claim()
	defer close(read.done)
	if !a.add(key, read) {
		return
	}
	region, _ := read.view.read(key.from, view.end, key.maxBytes, true) // The read itself gets the error.
	region.Release()
	read.good = region.Position + region.Length
	read.end = read.good + region.Omitted
}

// add returns false if the same read is prepared for another consumer.
func (a *readsAhead) add(key aheadKey, read *aheadRead) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if read.begun.Sub(a.pruned) > aheadTime {
		a.pruned = read.begun
		maps.DeleteFunc(a.reads, func(_ aheadKey, old *aheadRead) bool { return old.expired() })
	}
	if a.reads[key] != nil {
		return false
	}
	a.reads[key] = read
	return true
}

func (r *aheadRead) expired() bool { return time.Since(r.begun) > aheadTime }

// verifiedAhead returns the end of the verified bytes if a read up to the position end has been prepared, and
// otherwise 0. It waits for a preparation that is under way.
func (sp *span) verifiedAhead(from protocol.Offset, maxBytes int, end SegmentPosition) SegmentPosition {
	if sp.files.shared == nil {
		return 0
	}
	a, key := &sp.files.shared.ahead, aheadKey{sp.Segment, from, maxBytes}
	a.mu.Lock()
	read := a.reads[key]
	if read == nil || &read.view == sp.view {
		a.mu.Unlock()
		return 0
	}
	delete(a.reads, key)
	a.mu.Unlock()
	if read.owner.Await(read.done); read.expired() || read.end != end {
		return 0
	}
	return read.good
}
