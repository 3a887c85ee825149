package report

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/partition"
)

// capacity describes all file systems of the node as one.
func (r *Reporter) capacity() admin.Disk {
	sum := r.Shards.Capacity()
	return admin.Disk{
		Full: r.Shards.Low(), FreeBytes: sum.Free, UsedBytes: sum.Used, TotalBytes: sum.Total,
		NeededBytes: sum.Needed, LacksInodes: r.Shards.Low() && r.Shards.Home().Space.LacksInodes(),
	}
}

// diskStates describes the directories of the node, without their replicas.
func (r *Reporter) diskStates() (dirs []admin.DataDir) {
	for _, disk := range r.Shards.Disks() {
		dir := admin.DataDir{Path: disk.Path, State: admin.DirOnline, Shards: len(disk.Shards)}
		space, failure := disk.Space()
		if failure = cmp.Or(failure, disk.Offline()); failure != nil {
			dir.State, dir.Error = admin.DirFailed, failure.Error()
		} else {
			dir.Disk = admin.Disk{
				Full: space.Low(), FreeBytes: space.Free(), UsedBytes: space.Used(), TotalBytes: space.Total(),
				NeededBytes: space.Needed(), LacksInodes: space.LacksInodes(),
			}
		}
		for _, s := range r.Shards.FailedAlone(disk.Path) {
			dir.Error = cmp.Or(dir.Error, "a shard cannot be opened: "+reasonOf(s.Failure()))
		}
		if dir.Full {
			dir.State = admin.DirFull
		}
		dirs = append(dirs, dir)
	}
	return dirs
}

// disks describes the directories of the node.
func (r *Reporter) disks() []admin.DataDir {
	dirs := r.diskStates()
	r.Table.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			if replica == nil || replica.Shard() == nil {
				continue
			}
			path := replica.Shard().Disk
			dir := &dirs[slices.IndexFunc(dirs, func(d admin.DataDir) bool { return d.Path == path })]
			dir.Replicas++
			if view := replica.View(); view != nil {
				dir.ReplicaBytes += view.Size()
			}
		}
		return true
	})
	settings := r.Moves.Settings()
	for i := range dirs {
		switch dir := &dirs[i]; {
		case dir.State != admin.DirOnline:
		case settings.Drains(dir.Path) && dir.Replicas == 0:
			dir.State = admin.DirDrained
		case settings.Drains(dir.Path):
			dir.State = admin.DirDraining
		case settings.Cordons(dir.Path):
			dir.State = admin.DirCordoned
		}
	}
	return dirs
}
