package broker

import (
	"cmp"
	"math"
	"path/filepath"
	"runtime/debug"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/request/fetch"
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

// reservedDescriptors is the number of file descriptors that neither clients nor segments may use. They are
// left for the WAL, peer connections and other files.
const reservedDescriptors = 512

// shardDescriptors is what each further shard adds to that, for its WAL, the readers of its shared log and
// its sorter.
const shardDescriptors = 128

// boundDescriptors lowers the limit of connections, if necessary, to the number of files that the process may
// open. Go has already raised the soft limit to the hard one. A node does not change more than that: the
// process may belong to another program.
func (b *budgets) boundDescriptors(log *zerolog.Logger, options *Options, shards int) {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		b.sockets, b.segments = math.MaxInt32, maxOpenFiles // a system that has no such limit
		return
	}
	most := int(min(uint64(limit.Cur), math.MaxInt32))
	most -= min(shardDescriptors*(shards-1), most/2)
	if registry := &options.Config.Registry; registry.IsOn() {
		registry.Connections = min(registry.Connections, int32(most/8))
		most -= int(registry.Connections)
	}
	configured := int(options.Config.Limits.Connections)
	connections, segments := divideDescriptors(most, configured, maxOpenFiles)
	b.sockets, b.segments = most-min(reservedDescriptors, most/4)-segments, segments
	if connections < configured || segments < maxOpenFiles {
		log.Info().Int("descriptors", most).Int("connections", connections).Int("configured", configured).
			Int("segments", segments).
			Msg("limits.connections and open segments are lowered to fit the open-file limit; raise ulimit -n")
	}
	options.Config.Limits.Connections = int32(connections)
}

// divideDescriptors lowers the wanted numbers of connections and open segments to fit limit file
// descriptors. Segments can be closed and reopened on demand, so they get only a quarter when descriptors
// are scarce.
func divideDescriptors(limit, connections, segments int) (int, int) {
	left := limit - min(reservedDescriptors, limit/4)
	segments = min(segments, max(left-connections, left/4))
	return min(connections, left-segments), segments
}

// These divisors give each use its fraction of the process's memory limit. Requests can hold a quarter in
// all, half as much again for large requests and answers, and twice the largest request in addition, see
// conn.memory. The rest is for the garbage collector, which needs room to work.
const (
	requestsPart = 4
	requestPart  = 6 // for the largest request
	// cachePart applies separately to indexes, fetch sessions, waiting fetches, the key maps of compaction,
	// Raft entries for lagging followers, parsed schemas, and schemas that are being parsed.
	cachePart = 8
)

// lowMemory is the memory limit below which the kernel's buffers for clients are limited as well: they count
// towards a container's memory, and by default each socket may have megabytes. Small buffers make distant
// clients slower.
const (
	lowMemory   = 1 << 30
	socketsPart = 2048 // each direction of a connection
)

// memory has the limits of the parts of the node.
type memory struct {
	limit  int64 // of the process; math.MaxInt64 if it has none
	cache  int64 // of each cache
	tails  int64 // of the Raft entries for lagging followers
	socket int   // kernel buffers of a client; 0: default
}

// boundMemory lowers the limits of requests, if necessary, to fit the memory limit of the process. The
// runtime knows that limit, whether it was set by this program, the environment, or the program that this
// node is part of.
func (b *budgets) boundMemory(log *zerolog.Logger, options *Options) {
	limit := debug.SetMemoryLimit(-1) // negative only reads it
	b.memory = memory{limit: limit, cache: limit / cachePart}
	b.memory.tails = options.Machine.tailBytes(&options.Config, b.memory.cache)
	if limit < lowMemory {
		b.memory.socket = int(limit / socketsPart)
	}
	configured := options.Config.Limits
	bounded := fitLimits(configured, config.Size(limit))
	if bounded != configured {
		log.Info().Stringer("memory", config.Size(limit)).
			Stringer("limits.request_memory", bounded.RequestMemory).
			Stringer("limits.request_bytes", bounded.RequestBytes).
			Msg("the process may take little memory, so requests may, too; a higher memory.limit allows more")
	}
	options.Config.Limits = bounded
}

// fitLimits lowers the request limits to fit a process with the given memory limit.
func fitLimits(l config.Limits, limit config.Size) config.Limits {
	l.RequestMemory = min(l.RequestMemory, limit/requestsPart)
	l.RequestBytes = min(l.RequestBytes, limit/requestPart)
	l.ConnectionMemory = min(l.ConnectionMemory, l.RequestMemory)
	return l
}

// defaultStateMemory returns all of a memory limit that an empty node leaves, so that nothing is refused that
// fits there. Requests and caches are rarely full at the same time, and the default limit leaves two fifths
// of the machine for them.
func defaultStateMemory(limit int64) int64 {
	const emptyNodeBytes = 32 << 20
	return limit - min(emptyNodeBytes, limit/4)
}

// openAccount creates the capacity account of the node. The limits of memory and of files must be known.
func (b *budgets) openAccount(options *Options, configs func() kafkaconfig.Layers) {
	settings := &options.Config
	switch limits := &settings.Limits; {
	case limits.StateMemory != 0:
	case b.memory.limit == math.MaxInt64:
		limits.StateMemory = config.Unlimited
	default:
		limits.StateMemory = config.Size(defaultStateMemory(b.memory.limit))
	}
	bytes := int64(settings.Limits.StateMemory)
	if bytes == config.Unlimited {
		bytes = capacity.Unlimited
	}
	b.account = capacity.NewAccount(settings.NodeID, bytes, options.Log)
	sessions := cmp.Or(int(settings.Limits.FetchSessions), fetch.DefaultSessions)
	b.account.WatchCount(capacity.Connections, "limits.connections", func() int {
		return min(b.sockets, int(configs().BrokerInt(kafkaconfig.MaxConnections)))
	})
	b.account.WatchCount(capacity.FetchSessions, "limits.fetch_sessions", func() int { return sessions })
	options.registry.MustRegister(b.account)
}

func (b *budgets) connSettings(options *Options) conn.Settings {
	limits := &options.Config.Limits
	return conn.Settings{
		MaxRequestBytes: int(limits.RequestBytes), MaxHeldBytes: int64(limits.ConnectionMemory),
		MaxInFlight: int(limits.Pipeline), MaxIdle: limits.IdleTime,
		MaxStall: limits.StallTime, MaxWriteStall: limits.StallTime,
		MaxAnswerBytes: b.memory.limit, SocketBytes: b.memory.socket, ProduceBurst: int(limits.ProduceBurst),
	}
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
