package sorter

import (
	"maps"
	"time"

	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/walactor"
)

const (
	// idleTime is how long the WAL must have started no file before it gives up surplus spares.
	idleTime = 10 * time.Second
	// The WAL's own files are checked for deleted batches at most once in sealInterval. Fewer than
	// minSealBytes wait for the janitor's regular round; on a full disk the limit is minSealBytesIfLow.
	sealInterval      = 5 * time.Second
	minSealBytes      = 1 << 20
	minSealBytesIfLow = 64 << 10
	// releaseTime is how long a pass waits for the files of the one before to go.
	releaseTime = 10 * time.Second
	// inodesPerFile is what the first copy into a segment may create: the segment, two indexes, the manifest,
	// and the directory with its partition.metadata.
	inodesPerFile = 6
)

// freeBytes asks the file system, because the sorter can fill it between two looks of the janitor.
func (s *sorter) freeBytes() int64 {
	if _, space, err := s.config.Space.Describe(); err == nil {
		return space.Free
	}
	return s.config.Space.Free() // The janitor reports the error.
}

// sharedDiskIsFull reports whether the WAL and the segments lie on one disk, which is nearly full.
func (s *sorter) sharedDiskIsFull() bool { return s.config.Space.Low() && s.config.MaxKeptBytes == 0 }

// room returns how many bytes may be copied without the aim of freeing space. That leaves the reserve, the
// next file of the WAL, and the buffer by which a step exceeds its limit.
//
// While producers are refused anyway, a quarter of the reserve may be used. Otherwise a disk that is full of
// a compacted topic would stay so, since only sorted segments are compacted. Without inodes there is no room.
func (s *sorter) room() int64 {
	free, reserve := s.freeBytes(), s.config.Space.Reserve()
	switch {
	case s.fileRoom(true) == 0:
		return 0
	case s.sharedDiskIsFull() && free < s.config.Space.Needed():
		return free - reserve/4*3
	case s.config.MaxKeptBytes > 0:
		return free - reserve - bufferBytes
	}
	return free - reserve - bufferBytes - s.fileBytes
}

// fileRoom returns how many segment files the next step may write, given the inodes that the last call of
// freeBytes has seen.
func (s *sorter) fileRoom(forSpace bool) int {
	return int(min(max(s.config.Space.SpareInodes(forSpace)/inodesPerFile, 0), stepFiles))
}

// reclaimFromWAL frees the space that a WAL with few writes would hold for long: surplus spares, and its own
// files once a quarter of their batches are deleted.
func (s *sorter) reclaimFromWAL(now time.Time) {
	if s.surplus && now.Sub(s.grown) >= idleTime {
		s.surplus = false
		s.config.WAL.Tell(walactor.Release{})
	}
	changes, low := s.store.Changes(), s.config.Space.Low()
	if changes == s.checkedChanges && !low || now.Sub(s.checked) < sealInterval {
		return
	}
	s.checked, s.checkedChanges = now, changes
	bytes, deleted := s.store.Unkept(s.config.Shared.Starts())
	// Giving up only the current file frees nothing, since a spare has to take its place.
	low = low && bytes > s.fileBytes
	switch {
	case deleted < minSealBytesIfLow || !low && deleted < max(minSealBytes, bytes/4):
		s.sealedFor, s.movedFor = 0, 0
	case deleted != s.sealedFor:
		s.sealedFor = deleted
		s.config.Janitor.Tell(janitor.Seal{})
	case low && deleted != s.movedFor && s.sweep == nil: // An offline replica holds the files back.
		s.movedFor = deleted
		s.beginSweep(now, erasingWAL)
	}
}

// reclaimFromLogs has the logs on a full disk give up the deleted records in their first segments.
func (s *sorter) reclaimFromLogs(now time.Time) {
	if !s.config.Space.Low() {
		return
	}
	if s.sweep != nil {
		s.sweep.urgent = true
		return
	}
	dead := s.config.Shared.DeadBytes()
	if len(dead) > 0 && (!maps.Equal(dead, s.trimmedFor) || now.Sub(s.trimmed) >= retryTime) {
		s.trimmedFor, s.trimmed = dead, now
		s.beginSweep(now, releasingClaims)
	}
}
