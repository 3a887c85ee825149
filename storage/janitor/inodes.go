package janitor

import (
	"fmt"
	"math"
	"strings"
	"syscall"

	"github.com/chronik-go/chronik/storage/vfs"
)

// Inodes have a reserve as bytes do, with the same thresholds:
//
//	free inodes, in reserves   what happens below
//	5/4                        sorting waits, no replica is moved here, and Low goes on
//	1                          Low begins; while it lasts, sorting that frees space goes on
//	1/2                        Scarce; all sorting waits
//	1/4                        the partitions create no file (Guard)
//
// The last quarter is for the WAL and the metadata, without which no topic can be deleted.

const (
	maxInodeReserve   = 1024
	inodeReserveShare = 4 // the part of all inodes, as a divisor, that the reserve takes at most
	// uncheckedShare is the part of the inodes above the reserve, as a divisor, that one shard may take without
	// asking the file system. The other shards of the disk do the same meanwhile.
	uncheckedShare = 64
)

// inodeReserve returns the free inodes below which Low begins.
func inodeReserve(disk vfs.Space) int64 {
	return min(maxInodeReserve, disk.TotalInodes/inodeReserveShare)
}

// neededInodes returns the free inodes at which Low ends.
func neededInodes(disk vfs.Space) int64 { return inodeReserve(disk) + inodeReserve(disk)/4 }

// inodesAbove returns how many inodes are free beyond keep.
func inodesAbove(disk vfs.Space, keep int64) int64 {
	if disk.TotalInodes == 0 {
		return math.MaxInt64
	}
	return disk.FreeInodes - keep
}

func uncheckedFiles(disk vfs.Space) int64 {
	return inodesAbove(disk, inodeReserve(disk)) / uncheckedShare
}

// LacksInodes reports whether Low is caused by inodes, perhaps besides bytes.
func (s *Space) LacksInodes() bool { return s.last.Load().lacksInodes }

// SpareInodes returns how many files may be created by work that can wait, going by Recent. With forSpace,
// the work frees space on a disk that is Low, and may use half of the reserve.
func (s *Space) SpareInodes(forSpace bool) int64 {
	disk := s.Recent()
	if forSpace && s.Low() {
		return inodesAbove(disk, inodeReserve(disk)/2)
	}
	return inodesAbove(disk, neededInodes(disk))
}

// UsesInodeReserve reports whether Recent shows that Low is due for lack of inodes. One request for many
// partitions can use up the reserve before the janitor looks. It costs no system call.
func (s *Space) UsesInodeReserve() bool {
	disk := s.Recent()
	return !disk.HasInodes(inodeReserve(disk))
}

// Guard returns fsys for the partitions. It fails with ENOSPC where a new file or directory would take one of
// the inodes that are kept for the WAL. It asks the file system only when inodes are about to run short.
func (s *Space) Guard(fsys vfs.FS) vfs.FS { return guard{fsys, s} }

type guard struct {
	vfs.FS
	space *Space
}

// Unwrap lets package vfs see which file system this is.
func (g guard) Unwrap() vfs.FS { return g.FS }

func (g guard) Create(name string) (vfs.File, error) {
	if err := g.admit(name); err != nil {
		return nil, err
	}
	return g.FS.Create(name)
}

func (g guard) MkdirAll(dir string) error {
	if err := g.admit(dir); err != nil {
		return err
	}
	return g.FS.MkdirAll(dir)
}

// admit always lets a file be replaced by way of a temporary one. That returns the inode at once, and the
// checkpoints that delete segments need it.
func (g guard) admit(name string) error {
	if g.space.unchecked.Add(-1) >= 0 {
		return nil
	}
	disk, err := g.space.ask() // The janitor reports the error.
	if err != nil || disk.HasInodes(inodeReserve(disk)/4+1) {
		return nil
	}
	if _, err := g.Stat(strings.TrimSuffix(name, ".tmp")); err == nil {
		return nil
	}
	return fmt.Errorf("create %s: the last %d inodes are kept for the write-ahead log: %w",
		name, disk.FreeInodes, syscall.ENOSPC)
}
