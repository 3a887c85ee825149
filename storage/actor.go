package storage

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/scrubber"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/sorter"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

const (
	nameWAL      = "wal"
	nameJanitor  = "janitor"
	nameSorter   = "sorter"
	nameScrubber = "scrubber"
)

// Config says which data directory to open and how. Zero sizes mean the defaults of wal.Options and
// janitor.Config.
type Config struct {
	Log     zerolog.Logger
	Metrics *prometheus.Registry // becomes Shard.Metrics; nil: a new one
	FS      vfs.FS               // nil: the real one
	Dir     string
	WALDir  string // folder of the write-ahead log; "": wal in Dir
	NodeID  int32
	// Site and Parent are zero for the data directory, and describe a further shard otherwise.
	Site   shard.Site
	Parent datadir.Parent
	// Recorded has the position that the data directory knows of each further shard, by its id. It may be nil.
	Recorded map[string]datadir.Mark
	Opened   kit.Address // receives Opened; zero: the parent
	// MayRejoin lets a member of a cluster set a damaged WAL aside and copy its data again; see Dir.Replace.
	MayRejoin bool
	// Salvaged is group.Salvaged. With it, such a member keeps its data if it has lost only replicated entries.
	Salvaged func(wal.InspectedGroup) (state wal.State, replicated bool)
	// Claims decodes which batches in the WAL a checkpoint needs; see sharedlog.New.
	Claims func(machine []byte) []sharedlog.Claim
	// DeferUnlock, if not nil, gets the function that unlocks the directory when the actor has stopped. The
	// owner calls that once the other actors that write there have ended, since one of them may hang.
	DeferUnlock func(unlock func())

	Scrub scrubber.Settings

	WALFileBytes    int64
	WALFilesGrow    bool // A new WAL starts with small files, as it does with the default size.
	CheckpointBytes int64
	SortAfter       time.Duration // see sorter.Config
	SortRate        int64         // for all shards of the disk; see sorter.Config.Rate
	EraseAfter      time.Duration // see sorter.Config
	MemoryBytes     int64         // of the node; the default is 2 GiB
	Disks           int           // of the node
	ShardsPerDisk   int           // The data directory adds the surplus shards of its list.
	ReserveBytes    int64         // free space below which janitor.Space is Low; 0: almost none
	Incarnation     func() uint64 // see wal.Options; for tests
	SlowSync        time.Duration // see walactor.Config; for tests
	ProbeInterval   time.Duration // see walactor.Config
}

// Spec says how to make the actor.
func Spec(config Config) kit.Spec {
	config = config.withDefaults()
	return kit.Spec{
		New: func() kit.Actor { return newStorage(config).guarded() }, Log: &config.Log,
		Hang: kit.HangPolicy{After: 15 * time.Second, Then: kit.Report, Disk: true},
	}
}

// withDefaults fills in the defaults.
func (c Config) withDefaults() Config {
	if c.FS == nil {
		c.FS = vfs.OS()
	}
	for _, dir := range []*string{&c.Dir, &c.WALDir} { // what tools and clients are shown
		if absolute, err := filepath.Abs(*dir); err == nil && *dir != "" {
			*dir = absolute
		}
	}
	if c.Metrics == nil {
		c.Metrics = prometheus.NewRegistry()
	}
	c.Site.Disk = cmp.Or(c.Site.Disk, c.Dir)
	if c.WALDir == filepath.Join(c.Dir, walName) {
		c.WALDir = ""
	}
	return c
}

// flushPeers is the timer message for saving the WAL positions that other nodes have reported.
type flushPeers struct{}

// flushPeersInterval bounds how stale the saved positions are after a power failure of all nodes.
const flushPeersInterval = 2 * time.Second

// rebuild says that the wait before a child is spawned again is over.
type rebuild struct{ name string }

// restartable is a child that is rebuilt after a panic.
type restartable struct {
	spec     kit.Spec
	restarts kit.Restarts
	wait     time.Duration // pause before it is rebuilt
	backoff  kit.Reminder
}

// storage is the actor.
type storage struct {
	config   Config
	walFS    vfs.FS // for the WAL; see shard.User
	logsFS   vfs.FS // for everybody else
	dir      *datadir.Dir
	logLock  vfs.File // see lockLog; nil if the log is in dir
	space    *janitor.Space
	wal      kit.Address
	shared   *partitionlog.Shared
	children map[string]*restartable
	groups   map[wal.GroupID]janitor.Register // for a rebuilt janitor
	salvaged atomic.Bool
	failed   bool
}

func newStorage(config Config) *storage {
	return &storage{
		config: config, walFS: config.FS, logsFS: config.FS,
		groups:   map[wal.GroupID]janitor.Register{},
		children: map[string]*restartable{},
	}
}

// guarded puts the Condition of a further disk between the disk and its users.
func (s *storage) guarded() *storage {
	fsys, disk := s.config.FS, s.config.Site.Condition
	s.config.FS, s.walFS = disk.FS(fsys, shard.Storage), disk.FS(fsys, shard.WAL)
	s.logsFS = disk.FS(fsys, shard.Replicas)
	return s
}

// Receive implements kit.Actor.
func (s *storage) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		s.onStarted(c)
	case janitor.Register:
		s.onRegister(c, m)
	case janitor.Unregister:
		s.onUnregister(c, m)
	case janitor.CheckpointNow:
		c.Self().Child(nameJanitor).Forward(m, m.ReplyTo)
	case janitor.Copied, janitor.Wanted, janitor.Seal:
		s.toJanitor(c, m)
	case walactor.Failed:
		s.fail(c, m.Err)
	case kit.ChildFailed:
		s.onChildFailed(c, m)
	case kit.Terminated:
		s.onTerminated(c, m)
	case rebuild:
		s.children[m.name].backoff.Stop()
		s.spawn(c, m.name)
	case CaughtUp:
		s.onCaughtUp()
	case Recovered:
		s.onRecovered(c, m)
	case flushPeers:
		s.dir.FlushPeers()
		s.checkMounted(c)
		s.recordGeneration(c, false)
	case kit.Stopped:
		s.onStopped(c)
	}
}

func (s *storage) onStarted(c *kit.Context) {
	begun := c.Now()
	log, err := s.open(c.Log())
	if err != nil {
		s.fail(c, err)
		return
	}
	warnIfCopyOnWrite(c.Log(), log.Rewriting())
	groups := log.Groups()
	c.Log().Info().Str("directory", s.config.Dir).Int("groups", len(groups)).
		Int64("log", log.Stats().LiveBytes).Dur("took", c.Now().Sub(begun)).Msg("data directory is open")
	latency, replay, dropped := &walactor.Latency{Appends: s.shared.Appends()}, log.ReplayFiles(), log.Dropped()
	s.wal = c.Spawn(nameWAL, s.timed(c, nameWAL, walactor.Spec(walactor.Config{
		Log: s.childLog(c, nameWAL), WAL: log, Metrics: s.config.Metrics,
		SlowSync: s.config.SlowSync, ProbeInterval: s.config.ProbeInterval, Latency: latency,
	})))
	s.supervise(c, nameJanitor, s.timed(c, nameJanitor, janitor.Spec(janitor.Config{
		Log:             s.childLog(c, nameJanitor),
		Metrics:         s.config.Metrics,
		WAL:             s.wal,
		Space:           s.space,
		CheckpointBytes: s.config.CheckpointBytes,
		Limits:          janitor.LimitsFor(s.config.ReserveBytes),
	})))
	s.supervise(c, nameSorter, s.timed(c, nameSorter, s.sorterSpec(c)))
	scrub := scrubber.New(scrubber.Config{
		Settings: s.config.Scrub, Log: s.childLog(c, nameScrubber), Metrics: s.config.Metrics, FS: s.config.FS,
		Dir: s.dir, Shared: s.shared, Replay: replay, WAL: s.wal, Janitor: c.Self(),
		Self: c.Self().Child(nameScrubber),
	}, c.Now())
	s.supervise(c, nameScrubber, scrub.Spec())
	s.salvaged.Store(s.dir.Salvaged())
	c.Every(flushPeersInterval, flushPeers{})
	cmp.Or(s.config.Opened, c.Parent()).Tell(Opened{&shard.Shard{
		Dir: s.dir, WAL: s.wal, Janitor: c.Self(), Space: s.space, Shared: s.shared, Groups: groups,
		Latency: latency, Scrubber: scrub, Site: s.config.Site, Metrics: s.config.Metrics, Salvaged: &s.salvaged,
		FS: s.space.Guard(s.logsFS), Dropped: dropped,
	}})
}

// open locks and checks the data directory and replays the log.
func (s *storage) open(logger *zerolog.Logger) (*wal.WAL, error) {
	dir, err := s.config.Parent.Open(s.config.FS, s.config.Dir, s.config.NodeID)
	if err != nil {
		return nil, err
	}
	recorded, _ := dir.Shards() // shard.NewLayout reports the error.
	s.config.ShardsPerDisk = recorded.PerDisk(s.config.ShardsPerDisk)
	log, err := s.openVerified(dir, logger)
	if err != nil {
		_ = s.unlock(dir) // the error worth telling is err
		return nil, err
	}
	s.dir, s.space = dir, janitor.NewSpace(s.config.FS, dir.Path("")).WithLog(s.config.WALDir)
	s.shared.WatchInodes(s.space)
	return log, nil
}

// openVerified refuses a shard that is an older copy. Opening the WAL counts as a start, and the directory
// remembers only the recent ones. So the first check keeps a copy from being started until it passes.
func (s *storage) openVerified(dir *datadir.Dir, logger *zerolog.Logger) (*wal.WAL, error) {
	seen := s.config.Recorded[dir.ID()]
	if err := dir.VerifyShard(seen); err != nil {
		return nil, err
	}
	log, err := s.openLog(dir, logger)
	if err != nil {
		return nil, err
	}
	if err := dir.VerifyShard(seen); err != nil {
		_ = log.Close() // the error worth telling is err
		return nil, err
	}
	return log, nil
}

// checkMounted fails a further disk that has been unmounted or cannot be read, although its open files work.
func (s *storage) checkMounted(c *kit.Context) {
	if s.config.Site.Condition == nil {
		return
	}
	if err := datadir.CheckMounted(s.config.FS, s.config.Dir); err != nil && !vfs.IsNoSpace(err) {
		s.fail(c, err)
	}
}

func (s *storage) recordGeneration(c *kit.Context, isLast bool) {
	if s.failed || s.config.Site.Condition.Offline() != nil {
		return
	}
	if err := s.dir.RecordGeneration(isLast); err != nil {
		c.Log().Warn().Err(err).Msg("cannot record that the list of shards has changed")
	}
}

// unlock releases the directory, and the folder of the log.
func (s *storage) unlock(dir *datadir.Dir) error {
	if s.shared != nil {
		s.shared.Store().Close()
	}
	err := errors.Join(dir.MaybeUndoReplacement(), dir.Close())
	if s.logLock != nil {
		err = errors.Join(err, s.logLock.Close())
	}
	return err
}

func (s *storage) childLog(c *kit.Context, name string) zerolog.Logger {
	return c.Log().With().Str("part", name).Logger()
}

func (s *storage) sorterSpec(c *kit.Context) kit.Spec {
	budgets := s.config.budgets()
	config := sorter.Config{
		Log: s.childLog(c, nameSorter), Metrics: s.config.Metrics, Shared: s.shared, WAL: s.wal, Janitor: c.Self(),
		Space: s.space, After: s.config.SortAfter, Rate: budgets.sortRate,
		FS: s.config.FS, EraseAfter: s.config.EraseAfter, MemoryBytes: budgets.memory,
		SummaryBytes: budgets.summaries,
	}
	if s.config.WALDir != "" {
		config.MaxKeptBytes = cmp.Or(s.config.CheckpointBytes, defaultCheckpointBytes)
	}
	return sorter.Spec(config)
}

// supervise spawns a child that is rebuilt after a panic.
func (s *storage) supervise(c *kit.Context, name string, spec kit.Spec) {
	s.children[name] = &restartable{
		spec:     spec,
		restarts: kit.Restarts{Limit: 5, Within: time.Minute, Min: 10 * time.Millisecond, Max: time.Second},
	}
	s.spawn(c, name)
}

func (s *storage) spawn(c *kit.Context, name string) {
	c.Spawn(name, s.children[name].spec)
	if name != nameJanitor {
		return
	}
	for _, group := range slices.Sorted(maps.Keys(s.groups)) {
		s.toJanitor(c, s.groups[group])
	}
}

// toJanitor passes a message on.
func (s *storage) toJanitor(c *kit.Context, message any) { c.Self().Child(nameJanitor).Tell(message) }

func (s *storage) onRegister(c *kit.Context, m janitor.Register) {
	s.groups[m.Group] = m
	s.toJanitor(c, m)
}

func (s *storage) onUnregister(c *kit.Context, m janitor.Unregister) {
	delete(s.groups, m.Group)
	s.toJanitor(c, m)
}

func (s *storage) onChildFailed(c *kit.Context, m kit.ChildFailed) {
	child := s.children[m.Who.Name()]
	if child == nil {
		s.fail(c, fmt.Errorf("%s failed: %v", m.Who.Name(), m.Reason))
		return
	}
	wait, ok := child.restarts.Failed(c.Now())
	if !ok {
		s.fail(c, fmt.Errorf("%s keeps failing: %v", m.Who.Name(), m.Reason))
		return
	}
	child.wait = wait
}

// onTerminated rebuilds a child, now that its name is free.
func (s *storage) onTerminated(c *kit.Context, m kit.Terminated) {
	if child := s.children[m.Who.Name()]; child != nil && !s.failed {
		child.backoff.Set(c, child.wait, rebuild{m.Who.Name()})
	}
}

func (s *storage) onCaughtUp() {
	if s.salvaged.Load() && s.dir.SetSalvaged(false) == nil { // The next message repeats a failure.
		s.salvaged.Store(false)
	}
}

// onRecovered deletes the damaged data that has been copied again.
func (s *storage) onRecovered(c *kit.Context, m Recovered) {
	if err := s.dir.DiscardShards(m.Shards); err != nil {
		c.Log().Warn().Err(err).Msg("cannot delete a damaged shard; retrying")
	}
	aside := s.dir.Replaced()
	if aside == "" {
		return
	}
	if err := s.dir.DiscardReplaced(); err != nil {
		c.Log().Warn().Err(err).Str("directory", aside).Msg("cannot delete the damaged data; retrying")
		return
	}
	c.Log().Info().Str("directory", aside).Msg("deleted the damaged data, since the new copy is complete")
}

// fail tells the parent, once.
func (s *storage) fail(c *kit.Context, err error) {
	if s.failed {
		return
	}
	s.failed = true
	c.Parent().Tell(Failed{Err: err, Site: s.config.Site})
}

// onStopped releases the data directory; the children are gone by now, and the log is closed.
func (s *storage) onStopped(c *kit.Context) {
	if s.dir == nil {
		return
	}
	s.recordGeneration(c, true)
	if !s.failed && s.config.Site.Condition.Offline() == nil {
		if err := s.shared.Store().WriteIndexes(); err != nil {
			c.Log().Warn().Err(err).Msg("cannot index a file of the write-ahead log; the next start scans it")
		}
	}
	unlock := func() {
		if err := s.unlock(s.dir); err != nil {
			s.config.Log.Warn().Err(err).Msg("cannot release the data directory")
		}
	}
	if s.config.DeferUnlock != nil {
		s.config.DeferUnlock(unlock)
	} else {
		unlock()
	}
}
