package broker

import (
	"fmt"
	"maps"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/disks"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// onStorageOpened opens the further shards, if the node has any.
func (a *Actor) onStorageOpened(c *kit.Context, m storage.Opened) {
	if a.phase != opening {
		return // The node was stopped meanwhile.
	}
	r, settings := a.node, &a.node.options.Config
	layout, err := shard.NewLayout(m.Dir, settings.Disks()[1:], r.shardsPerDisk())
	r.storage, r.layout = m.Shard, layout
	switch {
	case err != nil:
		a.onFatal(c, err)
	case layout.Single():
		a.onShardsOpened(c, disks.Opened{Shards: shard.Single(m.Shard)})
	default:
		a.start(c, afterDataDirectory)
	}
}

func (r *resources) disksSpec() kit.Spec {
	config := r.storageConfig()
	config.WALDir = ""
	return disks.Spec(disks.Options{
		Home: r.storage, Layout: r.layout, Opened: r.events, Log: r.options.Log,
		Storage: func(shard.Site) storage.Config { return config },
	})
}

// janitors returns the address that passes a janitor.CheckpointNow on to all shards.
func (r *resources) janitors() kit.Address {
	if r.layout.Single() {
		return r.storage.Janitor
	}
	return r.child(nameDisks)
}

// prepareShards creates the options of the replicas on each shard.
func (r *resources) prepareShards(handles *partitionlog.HandleCache) error {
	r.partitions = map[*shard.Shard]*partition.Options{}
	for _, s := range r.shards.All() {
		if err := vfs.MkdirAllSync(r.options.FS, s.Topics()); err != nil {
			return fmt.Errorf("make directory of the topics: %w", err)
		}
		if err := partitionlog.RemoveDeleted(r.options.FS, s.Topics()); err != nil {
			return fmt.Errorf("finish removing deleted topics: %w", err)
		}
		r.partitions[s] = &partition.Options{
			FS: r.options.FS, Shard: s, LogDir: s.Topics(), Shared: s.Shared, Handles: handles,
			Scarce: s.Space.Scarce, RefusesBatch: s.Space.RefusesBatch, Fits: s.Space.Fits,
			Raft: r.child(nameRaft), ReportLoss: r.report.ReportLostReplica, Log: r.options.Log,
			Deleted: func(id [16]byte) bool { return r.current.Deleted(id) },
		}
	}
	r.handles = r.partitions[r.storage]
	return nil
}

// damaged implements raftactor.Config.Damaged.
func (r *resources) damaged() map[wal.GroupID]raftactor.Damage {
	all := map[wal.GroupID]raftactor.Damage{}
	for _, s := range r.shards.All() {
		maps.Copy(all, r.partitions[s].Damaged())
	}
	return all
}
