package broker

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/broker/internal/report"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// nodeStorage is the data directory of a node, its further shards, and what their replicas share. The fields
// are filled in their order while the node opens, and do not change once replicas run.
type nodeStorage struct {
	perDisk int                      // see shardsPerDisk
	unlocks atomic.Pointer[[]func()] // see storage.Config.DeferUnlock

	home       *shard.Shard
	layout     *shard.Layout
	shards     *shard.Set
	further    [][]*shard.Shard // see furtherDisks
	partitions map[*shard.Shard]*partition.Options
	handles    *partitionlog.HandleCache // of the data directory's disk
	strays     func() int                // nil in a simulation
}

// shardsPerDisk asks the machine once, so that all shards have the same budgets.
func (d *nodeStorage) shardsPerDisk(options *Options) int {
	if d.perDisk == 0 {
		d.perDisk = options.Machine.shardsPerDisk(&options.Config, options.FS)
	}
	return d.perDisk
}

// setHome records the shard of the data directory, and finds out which further shards the node has.
func (d *nodeStorage) setHome(m storage.Opened, options *Options) (err error) {
	d.home = m.Shard
	d.layout, err = shard.NewLayout(m.Dir, options.Config.Disks()[1:], d.shardsPerDisk(options))
	if options.Transport != nil {
		d.layout.Inline()
	}
	return err
}

// janitors returns the address that passes a janitor.CheckpointNow on to all shards.
func (d *nodeStorage) janitors(root kit.Address) kit.Address {
	if d.layout.Single() {
		return d.home.Janitor
	}
	return root.Child(nameDisks)
}

// prepare creates the options of the replicas on each shard from those that all shards have in common. Each
// disk gets a share of the cache of handles.
func (d *nodeStorage) prepare(newOptions func() *partition.Options) error {
	common := newOptions()
	d.partitions, d.further = map[*shard.Shard]*partition.Options{}, furtherDisks(d.shards)
	caches := map[*shard.Condition]*partitionlog.HandleCache{nil: common.Handles}
	for i, cache := range common.Handles.Split(len(d.further)) {
		caches[d.further[i][0].Condition] = cache
	}
	for _, s := range d.shards.All() {
		if err := prepareTopics(s); err != nil && s.Condition == nil {
			return err
		} else if err != nil {
			s.Fail(err)
		}
		o := newOptions()
		o.FS, o.Shard, o.LogDir, o.Shared, o.Handles = s.FS, s, s.Topics(), s.Shared, caches[s.Condition]
		o.Scarce, o.RefusesBatch, o.Fits = s.Space.Scarce, s.Space.RefusesBatch, s.Space.Fits
		d.partitions[s] = o
	}
	for _, s := range d.shards.Unopened() { // Its replicas never run, and its file system only returns errors.
		d.partitions[s] = &partition.Options{
			FS: s.Condition.FS(common.FS, shard.Replicas), Shard: s, LogDir: s.Topics(),
			Raft: common.Raft, Log: common.Log,
		}
	}
	d.handles = common.Handles
	d.layout.SetLimit(0) // The health monitor takes over.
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
func (d *nodeStorage) damaged() map[wal.GroupID]raftactor.Damage {
	all := map[wal.GroupID]raftactor.Damage{}
	for _, s := range d.shards.All() {
		if s.Offline() == nil {
			maps.Copy(all, d.partitions[s].Damaged())
		}
	}
	return all
}

// countStrays counts the renamed directories of unknown partitions. They are counted on request, since
// operators remove them.
func (d *nodeStorage) countStrays(registry prometheus.Registerer) {
	d.strays = report.FromDisk(func() (sum int) {
		for _, s := range d.shards.Working() {
			if strays, err := partitionlog.Strays(s.FS, s.Topics()); err == nil { // Errors are reported elsewhere.
				sum += strays
			}
		}
		return sum
	})
	registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "chronik_stray_partitions",
		Help: "Renamed directories of unknown partitions, whose names end in -stray.",
	}, func() float64 { return float64(d.strays()) }))
}

func (d *nodeStorage) deferUnlock(unlock func()) {
	for {
		before, all := d.unlocks.Load(), []func(){unlock}
		if before != nil {
			all = slices.Concat(*before, all) // The data directory stops last, and may remove its shards.
		}
		if d.unlocks.CompareAndSwap(before, &all) {
			return
		}
	}
}

// unlock lets another node open the directories. All children must have ended. It is idempotent.
func (d *nodeStorage) unlock() {
	if unlocks := d.unlocks.Swap(nil); unlocks != nil {
		for _, unlock := range *unlocks {
			unlock()
		}
	}
}

// eraseAfter returns the deadline of deleted records.
func eraseAfter(options *Options) time.Duration {
	return cmp.Or(options.Config.Storage.EraseAfter, 24*time.Hour)
}

// keptFolderFinder returns the function that looks for old set-aside folders.
func (d *nodeStorage) keptFolderFinder(reporter *report.Reporter, options *Options) func() {
	fsys, age := listingFS{options.FS, d.shards}, eraseAfter(options)
	return func() {
		var partitions, others []string
		for _, s := range d.shards.Working() {
			partitions, others = append(partitions, s.Topics()), append(others, s.Path(), s.Shared.Store().Dir())
		}
		reporter.FindKeptFolders(fsys, age, partitions, others)
	}
}

// listingFS lists each folder through the file system of its disk, which does not wait for one that hangs.
type listingFS struct {
	vfs.FS
	shards *shard.Set
}

func (l listingFS) of(name string) vfs.FS {
	for _, s := range l.shards.All() {
		if s.Condition != nil && strings.HasPrefix(name+"/", s.Disk+"/") {
			return s.FS
		}
	}
	return l.FS
}

func (l listingFS) List(dir string) ([]string, error) { return l.of(dir).List(dir) }

func (l listingFS) Stat(name string) (vfs.Info, error) { return l.of(name).Stat(name) }

func (d *nodeStorage) sampleDisks() health.Sample {
	sample := health.Sample{DiskFull: d.home.Space.Low()}
	for _, s := range d.shards.All() {
		if s.Condition == nil {
			sample.Latency = max(sample.Latency, s.Latency.Take())
		}
	}
	for _, shards := range d.further {
		disk := health.Disk{Failed: shards[0].Failure() != nil}
		disk.Oldest, disk.Weighted = shards[0].Condition.Waits()
		for _, s := range shards {
			disk.Actors = append(disk.Actors, s.Janitor.ID()) // That is the storage actor.
			disk.Latency = max(disk.Latency, s.Latency.Take())
		}
		sample.Disks = append(sample.Disks, disk)
	}
	return sample
}
