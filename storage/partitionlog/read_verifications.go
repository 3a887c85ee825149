package partitionlog

import (
	"maps"
	"sync"
	"time"

	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/protocol"
)

// A large read uses the verification of another read of the same bytes in two cases:
//
//   - The other read began after this one was requested. Its result is then as recent as one of this read
//     could have been, so consumers that want the same batches at once cost one verification.
//   - The other read was made ahead, and has served no read yet. A consumer that catches up sends its next
//     fetch when it has decoded the last response. Verifying the next batches in that pause takes the
//     verification, and a read from the disk, out of its round trip.

const (
	// minLargeRead is the size from which a verification is worth being made ahead, or being shared.
	minLargeRead = 256 << 10
	// verifiedTime is how long verified pages are taken to stay in the page cache.
	verifiedTime = 500 * time.Millisecond
)

// verifications has the recent large reads of a node.
type verifications struct {
	mu     sync.Mutex
	recent map[readKey]recentRead
	pruned time.Time
}

type readKey struct {
	segment  *Segment
	from     protocol.Offset
	maxBytes int
}

type recentRead struct {
	latest *verification // nil if the read is only expected
	// isExpected is set from ReadAhead until the read comes, so that nothing is read ahead after it.
	isExpected bool
	isUnused   bool // latest was made ahead, and has served no read
}

type verification struct {
	begun time.Time
	done  chan struct{}
	owner liveness.Owner // the goroutine that verifies
	// The bytes from start to good are verified, for a read that is limited to end. All are 0 after a failure.
	start, good, end SegmentPosition
}

// RequestTime returns the present time for View.ReadRequested. The clock of an actor system may differ from
// the one that times verifications.
func RequestTime() time.Time { return time.Now() }

func beginVerification() *verification {
	v := &verification{begun: time.Now(), done: make(chan struct{})}
	v.owner.Claim()
	return v
}

func (v *verification) isFresh() bool { return v != nil && time.Since(v.begun) <= verifiedTime }

// finish publishes the result of a read. The region is empty if the read has failed. One with deferred
// batches has no result for others.
func (v *verification) finish(region *Region) {
	if m := mixedOf(region.handle); m == nil || !m.pieces.HasDeferred() {
		v.start, v.good = region.Position, region.Position+region.Length
		v.end = v.good + region.Omitted
	}
	close(v.done)
}

// await returns the end of the verified bytes for a read from start to end, or 0 if there are none. Two
// reads of one offset differ in their start if only one of them knew of a damaged header.
func (v *verification) await(start, end SegmentPosition) SegmentPosition {
	if v.owner.Await(v.done); !v.isFresh() || v.start != start || v.end != end {
		return 0
	}
	return v.good
}

// ReadAhead returns a function that verifies the batches for the read that follows r, or nil if that is not
// worthwhile. The function may be called after Release. It does nothing if that read has come meanwhile.
func (r Region) ReadAhead() func() {
	if r.view == nil || r.Segment.files.shared == nil {
		return nil
	}
	next, err := r.view.next(r)
	if err != nil {
		return nil
	}
	all, view, key := &r.Segment.files.shared.verifications, r.view, readKey{r.Segment, next, r.maxBytes}
	all.update(key, func(read *recentRead) { read.isExpected = true })
	return func() { all.readAhead(view, key) }
}

func (all *verifications) readAhead(view *View, key readKey) {
	var own *verification
	all.update(key, func(read *recentRead) {
		if read.isExpected && (!read.isUnused || !read.latest.isFresh()) {
			own = beginVerification()
			read.latest, read.isUnused = own, true
		}
	})
	if own == nil {
		return
	}
	var region Region
	defer own.finish(&region)
	q := query{from: key.from, to: view.end, maxBytes: key.maxBytes, atLeastOne: true, isAhead: true}
	region, _ = view.read(q) // The read itself gets the error.
	region.Release()
}

// join returns the verification of another read that a read may use. If there is none, it may return one
// that the caller has to finish.
func (all *verifications) join(key readKey, requested time.Time) (other, own *verification) {
	all.update(key, func(read *recentRead) {
		switch shares := !requested.IsZero(); {
		case read.latest.isFresh() && (read.isUnused || shares && read.latest.begun.After(requested)):
			other = read.latest
		case shares:
			own = beginVerification()
			read.latest = own
		}
		read.isExpected, read.isUnused = false, false
	})
	return other, own
}

// update changes what is known of a read, and now and then forgets the old reads.
func (all *verifications) update(key readKey, change func(*recentRead)) {
	all.mu.Lock()
	defer all.mu.Unlock()
	read := all.recent[key]
	if now := time.Now(); now.Sub(all.pruned) > verifiedTime {
		all.pruned = now
		maps.DeleteFunc(all.recent, func(_ readKey, old recentRead) bool { return !old.latest.isFresh() })
	}
	if change(&read); read == (recentRead{}) {
		delete(all.recent, key)
	} else {
		all.recent[key] = read
	}
}
