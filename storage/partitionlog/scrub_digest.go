package partitionlog

import (
	"errors"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/digest"
	"github.com/chronik-go/chronik/storage/scrubio"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// The scrub of a log also makes its digest, which actors/partition/refetch compares with those of the other
// replicas. It reads the segment files anyway. Batches in the shared log are scrubbed in the order of their
// files, so the digest takes them from the indexes, which lack their checksums.

const (
	// maxChecksumReads bounds the batches in the shared log whose checksums one digest has. Each costs a seek.
	maxChecksumReads = 256
	// maxStepBatches bounds the batches that one step takes from the indexes.
	maxStepBatches = 4096
)

var errStepEnds = errors.New("the step ends here")

// MakeDigests makes the scrubs of whole logs keep their digests. A node without peers needs none.
func (s *Shared) MakeDigests() { s.makesDigests.Store(true) }

// isComparable reports whether a log gets a digest. Replicas compact at different times, and a copy does not
// know how far its source had come.
func (s *Shared) isComparable(l *Log) bool {
	l.mu.Lock()
	isCompacted := l.config.Compact
	l.mu.Unlock()
	return s.makesDigests.Load() && !isCompacted && len(l.files.givenUp()) == 0
}

// digestBatch adds an intact batch, unless replicas may differ in it.
func (c *LogScrub) digestBatch(h *batch.Header, hasCRC bool) {
	if c.digest != nil && h.BaseOffset >= c.comparable {
		c.digest.Add(h, hasCRC)
	}
}

// passShared moves the cursor over the next batches of a shared range.
func (c *LogScrub) passShared(sp *span, r *sharedRange, disk *scrubio.Disk, limit int64) {
	if c.segment = sp.Segment; c.digest != nil && !r.missing() {
		store, count := sp.files.store, 0
		err := store.Each(r.group, r.address(c.Position), r.address(r.to), func(b sharedlog.Batch) error {
			if count++; count > 1 && (count > maxStepBatches || disk.Bytes >= limit) {
				c.Position, c.Offset = r.position(b.At), b.Base
				return errStepEnds
			}
			h := batch.Header{BaseOffset: b.Base, LastOffset: b.Next - 1, Size: b.Size, MaxTimestamp: b.MaxTimestamp}
			if d := sp.sharedDamage.reaching(r.position(b.At)); b.IsGap() || d != nil && d.Base < b.Next {
				return nil
			}
			hasCRC := c.checksumReads < maxChecksumReads
			if c.checksumReads++; hasCRC {
				h.CRC, hasCRC = store.ReadChecksum(disk, &b)
			}
			c.digestBatch(&h, hasCRC)
			return nil
		})
		if errors.Is(err, errStepEnds) { // After any other error, the rest of the range is unknown.
			return
		}
	}
	c.Position, c.Offset = r.to, r.next
}

// keepDigest ends the scrub of a whole log.
func (s *Shared) keepDigest(c *LogScrub) {
	s.mu.Lock()
	isCurrent, wake := c.digest != nil && s.logs[c.Group] == c.log, s.onDamage
	if isCurrent {
		s.digests[c.Group], s.uncompared[c.Group] = new(c.digest.Digest()), true
	}
	s.mu.Unlock()
	if isCurrent && wake != nil {
		wake()
	}
}

// Digest returns that of the last scrub of an open log, or nil. It must not be changed.
func (s *Shared) Digest(group wal.GroupID) (*digest.Digest, Origin) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.logs[group]; l != nil {
		return s.digests[group], l.files.origin
	}
	return nil, Origin{}
}

// Uncompared returns the groups, ascending, whose digest has not been passed to Compared yet.
func (s *Shared) Uncompared() []wal.GroupID {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.uncompared))
}

// Compared notes how a result of Digest differs from the other replicas. difference is nil if it does not.
func (s *Shared) Compared(group wal.GroupID, of *digest.Digest, difference *digest.Difference) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if of == nil || s.digests[group] != of {
		return
	}
	delete(s.uncompared, group)
	doubts := slices.DeleteFunc(s.doubts[group], func(d *Doubt) bool { return !d.IsGivenUp })
	if difference != nil {
		doubts = append(doubts, &Doubt{
			Origin: s.logs[group].files.origin, Group: group, Base: difference.Base, Next: difference.Next,
			isWrong: difference.IsWrong,
		})
	}
	s.setDoubts(group, doubts)
}

// WantDigest has the scrubber read the log of a group soon, if that leaves a digest.
func (s *Shared) WantDigest(group wal.GroupID) {
	if l := s.log(group); l == nil || !s.isComparable(l) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.noteFile(DamagedFile{Group: group, WholeLog: true})
}
