package partitionlog

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/digest"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/scrubio"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// The scrub of a log also makes its digest, which actors/partition/refetch compares with those of the other
// replicas. It reads the segment files anyway. Batches in the shared log are scrubbed in the order of their
// files, so the digest takes them from the indexes, and their checksums from what that earlier part of the
// pass has noted. It reads a header only if there is no note, as for the files that a replay still needs.
//
// Replicas compact on their own, so a digest leaves out what compaction has touched. A log knows how far it
// has compacted itself. A copy does not know that of its source, and goes by batch.ShowsCompaction.

const (
	// maxSharedChecksums bounds the batches in the shared log whose checksums one digest has: the oldest ones.
	maxSharedChecksums = 256
	// maxNotedChecksums bounds the notes of all logs of a shard, to 16 MiB. Further checksums are read.
	maxNotedChecksums = 1 << 20
	// maxStepBatches bounds the batches that one step takes from the indexes.
	maxStepBatches = 4096
)

var errStepEnds = errors.New("the step ends here")

// MakeDigests makes the scrubs of whole logs keep their digests. A node without peers needs none.
func (s *Shared) MakeDigests() { s.makesDigests.Store(true) }

// isComparable reports whether a log gets a digest. That of a compacted one would be nearly empty.
func (s *Shared) isComparable(l *Log) bool {
	l.mu.Lock()
	isCompacted := l.config.Compact
	l.mu.Unlock()
	return s.makesDigests.Load() && !isCompacted && len(l.files.givenUp()) == 0
}

// mappedForCopies returns the offset below which a snapshot transfer sends each filler as a
// batch.CompactedFiller. The sender calls it after reading the batches.
func (f *files) mappedForCopies() protocol.Offset {
	if s := f.shared; s == nil || !s.makesDigests.Load() {
		return 0
	}
	return f.compactionState().Mapped
}

// digestBatch adds an intact batch, unless replicas may differ in it.
func (c *LogScrub) digestBatch(h *batch.Header, hasCRC bool) {
	if c.digest != nil && h.BaseOffset >= c.comparable {
		c.digest.Add(h, hasCRC)
	}
}

// notedChecksum is the CRC of the batch at a sharedlog.Batch.Place.
type notedChecksum struct {
	place uint64
	crc   uint32
}

func comparePlace(n notedChecksum, place uint64) int { return cmp.Compare(n.place, place) }

// noteChecksum keeps the CRC of a verified batch for the scrub of its log, if it is among the oldest that
// the log reads from the shared log.
func (s *Shared) noteChecksum(group wal.GroupID, b sharedlog.Batch, crc uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	noted := s.checksums[group]
	at, isNoted := slices.BinarySearchFunc(noted, b.Place(), comparePlace)
	switch {
	case isNoted || at == maxSharedChecksums || s.logs[group] == nil || !s.logs[group].View().shares(b.Base):
		return
	case len(noted) == maxSharedChecksums:
		noted = noted[:len(noted)-1]
	case s.checksumCount == maxNotedChecksums:
		return
	default:
		s.checksumCount++
	}
	s.checksums[group] = slices.Insert(noted, at, notedChecksum{b.Place(), crc})
}

// shares reports whether an offset is in a shared range of the view.
func (v *View) shares(offset protocol.Offset) bool {
	at := v.find(offset)
	return at >= 0 && v.segments[at].sharedRanges().Holding(offset) != nil
}

// takeChecksums removes the notes of a group, and returns them by ascending place. The caller holds the lock.
func (s *Shared) takeChecksums(group wal.GroupID) []notedChecksum {
	noted := s.checksums[group]
	delete(s.checksums, group)
	s.checksumCount -= len(noted)
	return noted
}

// beginDigest begins the scrub of a whole log. One that resumes at a cursor makes no digest: a comparison
// would take the part before the cursor for deleted, and forget a difference that is known there.
func (s *Shared) beginDigest(c *LogScrub) {
	s.mu.Lock()
	c.noted = s.takeChecksums(c.Group)
	s.mu.Unlock()
	if c.ScrubCursor == (ScrubCursor{}) && s.isComparable(c.log) {
		c.digest = new(digest.Builder)
	}
}

// checksumOf returns the CRC of the next batch in the shared log, or false.
func (c *LogScrub) checksumOf(b *sharedlog.Batch, disk *scrubio.Disk) (uint32, bool) {
	if c.sharedBatches++; c.sharedBatches > maxSharedChecksums {
		return 0, false
	}
	if at, isNoted := slices.BinarySearchFunc(c.noted, b.Place(), comparePlace); isNoted {
		return c.noted[at].crc, true
	}
	return c.log.files.store.ReadChecksum(disk, b)
}

// passShared moves the cursor over the next batches of a shared range.
func (c *LogScrub) passShared(sp *span, r *format.SharedRange, disk *scrubio.Disk, limit int64) {
	if c.segment = sp.Segment; c.digest != nil && !r.Missing() {
		store, count := sp.files.store, 0
		err := store.Each(r.Group, r.Address(c.Position), r.Address(r.To), func(b sharedlog.Batch) error {
			if count++; count > 1 && (count > maxStepBatches || disk.Bytes >= limit) {
				c.Position, c.Offset = r.Position(b.At), b.Base
				return errStepEnds
			}
			h := batch.Header{BaseOffset: b.Base, LastOffset: b.Next - 1, Size: b.Size, MaxTimestamp: b.MaxTimestamp}
			if d := sp.sharedDamage.reaching(r.Position(b.At)); b.IsGap() || d != nil && d.Base < b.Next {
				return nil
			}
			var hasCRC bool
			h.CRC, hasCRC = c.checksumOf(&b, disk)
			c.digestBatch(&h, hasCRC)
			return nil
		})
		if errors.Is(err, errStepEnds) { // After any other error, the rest of the range is unknown.
			return
		}
	}
	c.Position, c.Offset = r.To, r.Next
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
