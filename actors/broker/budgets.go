package broker

import (
	"cmp"
	"path/filepath"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Machine is what a node may use. The settings that follow the machine, such as limits.request_memory, grow
// with it unless they are set; see config.Config.Names. The zero value stands for a small machine, because an
// embedded node cannot know how much of the host is meant for it.
type Machine struct {
	// Cores is the number of CPUs, or the CPU quota of a container.
	Cores int
	// Memory is the limit of the node's heap, without the page cache.
	Memory config.Size
}

// WithMachine sizes the node's budgets for a machine. By default they are those of a small one.
func WithMachine(machine Machine) Option { return func(o *Options) { o.Machine = machine } }

// The default of each setting suits unitCores and unitMemory, or less.
const (
	unitCores  = 4
	unitMemory = 4 << 30
	maxScale   = 8
	// maxStorageScale is lower, because a large machine has several shards, each with these files, and because a
	// start after a crash replays up to a checkpoint's distance.
	maxStorageScale = 4

	minWorkers, maxWorkers, workersPerCore = 64, 512, 8
	minTailBytes                           = 256 << 20
)

// scale returns the largest of 1, 2, 4 and 8 for which both the cores and the memory suffice.
func (m Machine) scale() int64 {
	scale := int64(1)
	for scale < maxScale && int64(m.Cores) >= 2*scale*unitCores && int64(m.Memory) >= 2*scale*unitMemory {
		scale *= 2
	}
	return scale
}

// size fills in the settings that follow the machine and are not set. A second call changes nothing.
func (m Machine) size(c *config.Config) {
	scale := config.Size(m.scale())
	storageScale := min(scale, maxStorageScale)
	if !c.Names("limits.request_memory") {
		c.Limits.RequestMemory *= scale
	}
	if !c.Names("limits.catchups") {
		c.Limits.Catchups *= int32(max(scale/2, 1))
	}
	if !c.Names("limits.catchup_rate") {
		c.Limits.CatchupRate *= max(scale/2, 1)
	}
	if !c.Names("storage.checkpoint_bytes") {
		c.Storage.CheckpointBytes *= storageScale
	}
	if s := &c.Storage; !c.Names("storage.wal_file_bytes") {
		s.WALFileBytes = max(s.WALFileBytes, min(s.WALFileBytes*storageScale, s.CheckpointBytes/4))
	}
	threads := int32(min(max(m.Cores/unitCores, 1), maxScale))
	c.Log.CompactionThreads = cmp.Or(c.Log.CompactionThreads, threads)
	if !c.Names("log.compaction_memory") {
		c.Log.CompactionMemory *= min(scale, config.Size(threads))
	}
	c.Limits.Workers = cmp.Or(c.Limits.Workers, int32(min(max(m.Cores*workersPerCore, minWorkers), maxWorkers)))
}

// tailBytes returns the memory for the Raft entries that lagging followers need. It grows faster than the
// other budgets, so that it holds some seconds of what a large machine writes. cache is memory.cache.
func (m Machine) tailBytes(c *config.Config, cache int64) int64 {
	bytes := int64(minTailBytes)
	if scale := m.scale(); scale > 1 {
		bytes *= 2 * scale
	}
	return cmp.Or(int64(c.Limits.RaftTailMemory), min(bytes, cache))
}

// What each shard needs, unless storage.shards or data_dirs ask for it. Shards multiply fsyncs and spare
// files.
const (
	coresPerShard, maxShards = 8, 4
	memoryPerShard           = 2 << 30
	minShardedDisk           = 64 << 30
)

// shardsPerDisk returns storage.shards, or its default. That may ask fs for the size of the data directory's
// disk, but not of the others, which may hang.
func (m Machine) shardsPerDisk(c *config.Config, fs vfs.FS) int {
	if c.Storage.Shards > 0 {
		return int(c.Storage.Shards)
	}
	wanted := min(m.Cores/coresPerShard, int(m.Memory/memoryPerShard), maxShards) / len(c.Disks())
	if wanted <= 1 || c.Storage.WALDir != "" {
		return 1
	}
	dir := c.Disks()[0]
	disk, err := fs.Free(dir)
	for vfs.IsNotExist(err) && dir != filepath.Dir(dir) { // A new node has yet to create its directory.
		dir = filepath.Dir(dir)
		disk, err = fs.Free(dir)
	}
	if err != nil || disk.Total < minShardedDisk {
		return 1 // Opening the directory reports the error.
	}
	return wanted
}

// sizeBudgets applies the Machine to the configuration.
func (o *Options) sizeBudgets() {
	if o.throttledCatchups == 0 {
		o.throttledCatchups = o.Config.Limits.Catchups
		o.walFilesGrow = !o.Config.Names("storage.wal_file_bytes")
	}
	o.Machine.size(&o.Config)
}

// budgets are what the parts of a node may take of the files and the memory of the process. Settings that
// ask for more are lowered, so a budget never contradicts a setting that the node reports.
type budgets struct {
	sockets  int // file descriptors available for client connections
	segments int // those for open segment files
	memory   memory
	account  *capacity.Account
}

// log says what the node has made of its machine and its settings.
func (b *budgets) log(log *zerolog.Logger, options *Options, shards int) {
	settings, machine := &options.Config, options.Machine
	log.Info().Int("cores", machine.Cores).Stringer("memory", machine.Memory).
		Int64("scale", machine.scale()).Int("shards", shards).
		Int32("limits.workers", settings.Limits.Workers).
		Stringer("limits.request_memory", settings.Limits.RequestMemory).
		Stringer("limits.state_memory", settings.Limits.StateMemory).
		Stringer("limits.raft_tail_memory", config.Size(b.memory.tails)).
		Int32("limits.catchups", settings.Limits.Catchups).
		Stringer("limits.catchup_rate", settings.Limits.CatchupRate).
		Stringer("storage.wal_file_bytes", settings.Storage.WALFileBytes).
		Stringer("storage.checkpoint_bytes", settings.Storage.CheckpointBytes).
		Int32("log.compaction_threads", settings.Log.CompactionThreads).
		Stringer("log.compaction_memory", min(settings.Log.CompactionMemory, config.Size(b.memory.cache))).
		Msg("budgets of this node")
}
