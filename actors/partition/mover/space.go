package mover

import (
	"time"

	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/vfs"
)

// This file measures the disks and the replicas of a node for the planner.

// Disks returns the disks that are online, without Disk.Replicas and Disk.Freeing. It never blocks.
func (t *Table) Disks(settings Settings) (disks []placement.Disk) {
	for _, disk := range t.Shards.Disks() {
		if space, failure := disk.Space(); failure == nil && disk.Offline() == nil {
			recent := disk.Recent()
			found := DiskOf(recent, space.Unusable(recent))
			found.Path, found.Closed = disk.Path, settings.Cordons(disk.Path)
			found.Slow = disk.Shards[0].Condition.Slow()
			disks = append(disks, found)
		}
	}
	return disks
}

// DiskOf describes a file system. Without the reserved blocks, its percentage is the one that df prints.
func DiskOf(space vfs.Space, reserve int64) placement.Disk {
	return placement.Disk{
		Total: space.Total - space.Reserved, Free: space.Free, Reserve: reserve, FileSystem: space.FileSystem,
	}
}

// SizeOf returns the bytes of a replica on its disk, and its placement.Load.Swing.
func SizeOf(replica *partition.Replica) (bytes, swing int64) {
	view, config := replica.View(), replica.Config()
	if view == nil {
		return 0, 0
	}
	if bytes = view.Size(); view.LocalStart() > 0 || config.Compact {
		swing = min(bytes, config.Log.SegmentBytes)
	}
	return bytes, swing
}

// IsOpening reports whether the size of a replica is about to be known.
func IsOpening(replica *partition.Replica) bool {
	return replica.Log() == nil && !replica.Offline() && replica.Shard().Offline() == nil
}

// freeingTime is how long the WAL may keep the batches of a replica that has left its shard.
const freeingTime = time.Minute

// Departure is a replica that has moved off a disk.
type Departure struct {
	Disk  string
	Bytes int64
	At    time.Time
	// Overhead is what the disk had in use besides its replicas before.
	Overhead int64
}

// IsOver reports whether the space of the replica is free by now.
func (d Departure) IsOver(now time.Time) bool { return now.Sub(d.At).Abs() > freeingTime }

// OverheadOf returns the bytes in use that are neither replicas of a disk nor about to be freed.
func OverheadOf(disk placement.Disk) int64 {
	return disk.Total - disk.Free - disk.Replicas - disk.Freeing
}

// CountDepartures sets Disk.Freeing, as far as the disk does not show that the space is free already. It
// needs Disk.Replicas.
func CountDepartures(disk *placement.Disk, departures []Departure) {
	var bytes, growth int64
	for _, departure := range departures {
		if departure.Disk == disk.Path {
			bytes, growth = bytes+departure.Bytes, max(growth, OverheadOf(*disk)-departure.Overhead)
		}
	}
	disk.Freeing = min(bytes, growth)
}
