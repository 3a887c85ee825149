package partitionlog

import (
	"cmp"
	"errors"
	"fmt"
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

// ScrubCursor is the place at which the scrub of a log continues. It stays valid across restarts.
type ScrubCursor struct {
	Segment  protocol.Offset `json:"segment,omitempty"`  // its base offset
	Position SegmentPosition `json:"position,omitempty"` // of the next batch
	Offset   protocol.Offset `json:"offset,omitempty"`   // of that batch, unless Position is 0
}

// LogScrub checks the directory of one log: its small files, and then the file and the indexes of each
// segment. Each step takes a new view and opens its files by name. ScrubShared checks the shared ranges.
type LogScrub struct {
	ScrubCursor
	Group wal.GroupID
	// Single limits the scrub to the segment of the cursor.
	Single bool

	begun   bool
	until   protocol.Offset // the end of the log at the first step
	segment *Segment        // in which Position is known to be the start of a batch

	log           *Log            // at the first step
	digest        *digest.Builder // nil if none is made
	comparable    protocol.Offset // the first offset that is neither deleted nor compacted
	noted         []notedChecksum
	sharedBatches int // that the digest has taken
}

// ScrubGroups returns the groups that have a log, in no order, and how many of these logs are not open.
func (s *Shared) ScrubGroups() (groups []wal.GroupID, closed int) {
	checkpoints := s.store.Checkpoints()
	s.mu.Lock()
	defer s.mu.Unlock()
	for group, state := range checkpoints {
		if len(state) >= minStateBytes && s.logs[group] == nil {
			groups = append(groups, group)
		}
	}
	return slices.AppendSeq(groups, maps.Keys(s.logs)), len(groups)
}

// notOpen returns the reason why a group's log cannot be scrubbed, or nil if the group has none any more.
func (s *Shared) notOpen(group wal.GroupID) error {
	state := s.store.Checkpoint(group)
	if len(state) < minStateBytes {
		return nil
	}
	name := cmp.Or(DescribeState(state).Name, fmt.Sprint("raft group ", group))
	return fmt.Errorf("the log of %s is not open", name)
}

// ScrubLog checks about limit more bytes, and reports whether the scrub has ended.
func (s *Shared) ScrubLog(c *LogScrub, disk *scrubio.Disk, limit int64) (done bool) {
	l := s.log(c.Group)
	if l == nil || !l.files.owner() {
		disk.Unread = cmp.Or(disk.Unread, s.notOpen(c.Group))
		return true
	}
	v := l.View()
	if !c.begun {
		c.begun, c.until, c.log = true, v.end, l
		if !c.Single {
			s.beginDigest(c)
		}
		l.scrubSmallFiles(disk)
		return l.files.absent.Load() && c.digest == nil
	}
	c.comparable = max(v.start, l.CompactionState().Mapped)
	sp := v.span(max(0, v.find(c.Segment)))
	if sp.base != c.Segment || c.Position == 0 {
		c.ScrubCursor = ScrubCursor{Segment: sp.base, Offset: sp.base}
	}
	if c.segment != sp.Segment || c.Position < sp.size && c.Offset < c.until {
		if err := c.verifyBatches(&sp, disk, limit); err != nil {
			disk.Unread = cmp.Or(disk.Unread, err)
			return true
		}
		return false
	}
	if !l.files.absent.Load() {
		l.scrubIndexes(&sp, disk)
	}
	c.ScrubCursor = ScrubCursor{Segment: sp.end}
	if done = c.Single || sp.active || sp.end >= c.until; done {
		s.keepDigest(c)
	}
	return done
}

// verifyBatches moves the cursor past the next batches in the segment's file, or past a shared range.
func (c *LogScrub) verifyBatches(sp *span, disk *scrubio.Disk, limit int64) error {
	// The ranges are read before the file is opened, because a Sort creates the file before it drops a range.
	shared, end := sp.sharedRanges().Part(c.Position, sp.size)
	if shared != nil {
		c.passShared(sp, shared, disk, limit)
		return nil
	}
	file, err := disk.Open(sp.Name())
	if isDamage(err) {
		file = format.UnopenedFile{Err: err}
	} else if err != nil {
		return err
	}
	defer file.Close()
	if sp.gone.Load() || !sp.files.owner() { // The name may be that of another file by now.
		if _ = sp.lostForGood(); sp.view.current.Load() == sp.view {
			return ErrClosed
		}
		return nil
	}
	r := sp.scan(file, format.ScanBufferSize)
	defer r.Close()
	r.Ahead = min(end, c.Position+limit)
	known := c.segment == sp.Segment || c.Position == 0
	if c.segment = sp.Segment; !known {
		if _, err := sp.header(&r, c.Position, c.Offset); err != nil { // Compaction may have moved the batch.
			c.Position = 0
			return nil
		}
	}
	for c.Position < r.Ahead {
		h, err := sp.verified(&r, c.Position, c.Offset)
		if err != nil {
			return err
		}
		if r.Unreadable == nil && !batch.ShowsCompaction(&h) {
			c.digestBatch(&h, true)
		}
		c.Position, c.Offset = c.Position+int64(h.Size), h.NextOffset()
	}
	if c.Position == sp.size && c.Offset != sp.end {
		_ = sp.endsEarly(c.Offset) // It is in the list of damage now.
	}
	return nil
}

// ScrubShared runs a step of the scrub of a WAL file, and reports the damage to the logs that need it.
func (s *Shared) ScrubShared(c *sharedlog.FileScrub, disk *scrubio.Disk, limit int64) {
	if s.makesDigests.Load() {
		c.Verified = s.noteChecksum
	}
	c.Step(disk, limit, func(damaged *sharedlog.DamagedError) (needed bool) {
		if l := s.log(damaged.Group); l != nil && l.View().reportShared(damaged) {
			return true
		}
		for _, owner := range s.store.Claimants(damaged.Group, &damaged.Batch) {
			if l := s.log(owner); l == nil {
				disk.Unread = cmp.Or(disk.Unread, s.notOpen(owner))
			} else if l.View().reportShared(damaged) {
				needed = true
			}
		}
		return needed
	})
}

// reportShared reports a damaged batch if the log reads it from the shared log. A gap of several batches may
// reach into several ranges.
func (v *View) reportShared(damaged *sharedlog.DamagedError) (needed bool) {
	for _, s := range v.segments[max(0, v.find(damaged.Batch.Base)) : v.find(damaged.Batch.Next-1)+1] {
		for _, r := range s.sharedRanges() {
			b := damaged.Batch
			if r.Missing() || r.Group != damaged.Group || r.Next <= b.Base || b.Next <= r.Base {
				continue
			}
			s.reportBatch(&r, &b, damaged)
			needed = true
		}
	}
	return needed
}

// DamagedFile is a WAL file, or the file of a segment if WAL is 0, or all files of a log.
type DamagedFile struct {
	WAL      uint32
	Group    wal.GroupID
	Segment  protocol.Offset
	WholeLog bool
}

// DamagedFiles returns the files that have the elements of Damage, and those that had damage in the logs
// which were closed since the last call. Open finds missing ranges by itself, so they are left out.
func (s *Shared) DamagedFiles() map[DamagedFile]bool {
	damage := s.Damage()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range damage {
		s.noteDamagedFile(d)
	}
	for group := range s.doubts {
		s.noteDifference(group)
	}
	files := s.damagedFiles
	s.damagedFiles = nil
	return files
}

// keepDamagedFiles is called before a log is closed or replaced, which takes its damage off the list. The
// caller holds the lock.
func (s *Shared) keepDamagedFiles(group wal.GroupID) {
	s.noteDifference(group)
	for _, d := range s.damage {
		if d.Group == group {
			s.noteDamagedFile(d)
		}
	}
}

func (s *Shared) noteDamagedFile(d *Damage) {
	if shared, is := errors.AsType[*sharedlog.DamagedError](d.Err); is {
		s.noteFile(DamagedFile{WAL: shared.Batch.Sequence()})
	} else if d.inFile {
		s.noteFile(DamagedFile{Group: d.Group, Segment: d.segment.base})
	}
}

// noteDifference has a log that differs from other replicas scrubbed again after its repair or a restart.
func (s *Shared) noteDifference(group wal.GroupID) {
	if slices.ContainsFunc(s.doubts[group], func(d *Doubt) bool { return !d.IsGivenUp }) {
		s.noteFile(DamagedFile{Group: group, WholeLog: true})
	}
}

func (s *Shared) noteFile(file DamagedFile) {
	if s.damagedFiles == nil {
		s.damagedFiles = map[DamagedFile]bool{}
	}
	s.damagedFiles[file] = true
}
