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
			found := DiskOf(disk.Recent(), space.Needed())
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

// freeingTime is how long the WAL may keep the batches of a replica that has left its shard.
const freeingTime = time.Minute

// Departure is a replica that has moved off a disk.
type Departure struct {
	Disk  string
	Bytes int64
	At    time.Time
}

// IsOver reports whether the space of the replica is free by now.
func (d Departure) IsOver(now time.Time) bool { return now.Sub(d.At).Abs() > freeingTime }

// CountDepartures sets Disk.Freeing.
func CountDepartures(disks []placement.Disk, departures []Departure) {
	for _, departure := range departures {
		for at := range disks {
			if disks[at].Path == departure.Disk {
				disks[at].Freeing += departure.Bytes
			}
		}
	}
}
