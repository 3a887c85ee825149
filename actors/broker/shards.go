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
	if r.storage, r.layout = m.Shard, layout; r.options.Transport != nil {
		layout.Inline()
	}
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
	config.WALDir, config.ShardsPerDisk = "", r.layout.PerDisk()
	return disks.Spec(disks.Options{
		Home: r.storage, Layout: r.layout, Opened: r.events, Raft: r.child(nameRaft), Log: r.options.Log,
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

// prepareShards creates the options of the replicas on each shard. Each disk gets a share of the cache.
func (r *resources) prepareShards(handles *partitionlog.HandleCache) error {
	r.partitions, r.further = map[*shard.Shard]*partition.Options{}, furtherDisks(r.shards)
	caches := map[*shard.Condition]*partitionlog.HandleCache{nil: handles}
	for i, cache := range handles.Split(len(r.further)) {
		caches[r.further[i][0].Condition] = cache
	}
	for _, s := range r.shards.All() {
		if err := prepareTopics(s); err != nil && s.Condition == nil {
			return err
		} else if err != nil {
			s.Fail(err)
		}
		r.partitions[s] = &partition.Options{
			FS: s.FS, Shard: s, LogDir: s.Topics(), Shared: s.Shared, Handles: caches[s.Condition],
			Scarce: s.Space.Scarce, RefusesBatch: s.Space.RefusesBatch, Fits: s.Space.Fits,
			Raft: r.child(nameRaft), ReportLoss: r.report.ReportLostReplica, Log: r.options.Log,
			Mirrors: r.child(nameMirrors), Account: r.account,
			Deleted: func(id [16]byte) bool { return r.current.Deleted(id) },
		}
	}
	for _, s := range r.shards.Unopened() { // Its replicas never run, and its file system only returns errors.
		r.partitions[s] = &partition.Options{
			FS: s.Condition.FS(r.options.FS, shard.Replicas), Shard: s, LogDir: s.Topics(),
			Raft: r.child(nameRaft), Log: r.options.Log,
		}
	}
	r.handles = r.partitions[r.storage]
	r.layout.SetLimit(0) // The health monitor takes over.
	return nil
}

func prepareTopics(s *shard.Shard) error {
	if err := vfs.MkdirSync(s.FS, s.Topics()); err != nil {
		return fmt.Errorf("make directory of the topics: %w", err)
	}
	if err := partitionlog.RemoveDeleted(s.FS, s.Topics()); err != nil {
		return fmt.Errorf("finish removing deleted topics: %w", err)
	}
	return nil
}

// furtherDisks returns the opened shards of each disk other than that of the data directory.
func furtherDisks(shards *shard.Set) (disks [][]*shard.Shard) {
	for _, s := range shards.All() {
		if s.Condition != nil && s.Number == 0 {
			disks = append(disks, nil)
		}
		if s.Condition != nil {
			disks[len(disks)-1] = append(disks[len(disks)-1], s)
		}
	}
	return disks
}

// damaged implements raftactor.Config.Damaged.
func (r *resources) damaged() map[wal.GroupID]raftactor.Damage {
	all := map[wal.GroupID]raftactor.Damage{}
	for _, s := range r.shards.All() {
		if s.Offline() == nil {
			maps.Copy(all, r.partitions[s].Damaged())
		}
	}
	return all
}
