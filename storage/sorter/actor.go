package sorter

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/pace"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// Config has the settings of the sorter.
type Config struct {
	Log     zerolog.Logger
	Metrics prometheus.Registerer // nil: not registered
	FS      vfs.FS
	Shared  *partitionlog.Shared
	WAL     kit.Address
	Janitor kit.Address
	Space   *janitor.Space

	// After is the age at which fragmented batches are sorted, and how long a file may stay a quarter dead. With
	// 0, the former are sorted only when consumers read them from the disk, and the latter is 15 minutes.
	After time.Duration
	// EraseAfter is the time after which a deleted record is in no file. The default is 24 hours.
	EraseAfter time.Duration
	// Rate limits that work, in bytes a second. A negative value is no limit. With 0 the rate follows the
	// backlog and yields to the appends of the WAL; see storage/pace.
	Rate int64
	// MaxKeptBytes is set if the WAL has a disk of its own. Then all batches are sorted at once, and above this
	// backlog the partitions write new batches to their segments themselves.
	MaxKeptBytes int64
	// MemoryBytes is this WAL's share of the node's memory. It sizes a pass and its preload. The default is
	// 2 GiB.
	MemoryBytes int64
	// SummaryBytes is the memory for the summaries of runs. The default is 64 MiB.
	SummaryBytes int64

	onDemand bool        // After was 0.
	pace     pace.Config // Tests set a lower floor and a shorter window.
}

var hangPolicy = kit.HangPolicy{After: pace.MaxPause * 3 / 2, Then: kit.Report, Disk: true}

// Spec says how to make the actor.
func Spec(c Config) kit.Spec {
	c.onDemand = c.After == 0
	c.After, c.MemoryBytes = cmp.Or(c.After, 15*time.Minute), cmp.Or(c.MemoryBytes, defaultMemory)
	c.EraseAfter = cmp.Or(c.EraseAfter, 24*time.Hour)
	metrics := newMetrics(c.Metrics) // once, even if the actor is made again
	metrics.eraseAfter.Set(c.EraseAfter.Seconds())
	return kit.Spec{Log: &c.Log, Hang: hangPolicy, New: func() kit.Actor {
		return &sorter{
			config: c, metrics: metrics, store: c.Shared.Store(), deferred: map[wal.GroupID]bool{}, pacer: newPacer(c),
		}
	}}
}

const (
	// lookInterval is how often the sorter looks for work without being told. A deadline of a few seconds
	// shortens it, down to minLookInterval.
	lookInterval    = 2 * time.Second
	minLookInterval = 100 * time.Millisecond
	// firstPollPause begins the pauses, each twice as long, after which the sorter looks for a checkpoint.
	firstPollPause = 10 * time.Millisecond
)

type (
	tick struct{} // watch the deadline, and poll
	poll struct{} // let a waiting sweep go on, and look
	look struct{} // update the files, and begin a pass if there is none
	step struct{} // run the next step of the pass
)

// sorter is the actor.
type sorter struct {
	config  Config
	metrics *metrics
	store   *sharedlog.Store

	files      []*keptFile // oldest first
	changes    uint64      // Store.Changes as of files
	nextUpdate time.Time   // of files; see collectPause
	pass       pass        // over the files that the policy has chosen
	requests   pass        // over the logs that have asked
	mostLogs   int64       // the highest Shared.OpenLogs before a pass
	stepping   bool        // a step message is under way
	steps      uint64      // how many have arrived
	warned     time.Time   // when a failure was last logged

	coldReads map[wal.GroupID][]sharedlog.Claim // that wait for a pass
	coldTaken time.Time

	step  currentStep
	flush *flush // of step, while it waits for children

	pacer     *pace.Pacer
	releasing []wal.GroupID        // groups of the last pass for space, until they have their checkpoints
	copied    time.Time            // when that pass last copied anything
	deferred  map[wal.GroupID]bool // logs whose requests wait for room
	polling   kit.Reminder
	pollPause time.Duration

	deadline   deadline
	sweep      *sweep    // nil between two sweeps
	token      uint64    // of the last request of a sweep
	trimmed    time.Time // when a full disk last began a sweep over the logs
	trimmedFor map[wal.GroupID]partitionlog.DeadRange

	walLacks       bool      // the WAL lacks spares
	fileBytes      int64     // of a new WAL file
	grown          time.Time // when the WAL last started one
	surplus        bool      // the WAL has got files for reuse
	checked        time.Time // when the WAL's own files were last checked for deleted batches
	checkedChanges uint64    // Store.Changes at that time
	sealedFor      int64     // the deleted bytes for which the janitor was last asked
	movedFor       int64     // those for which a sweep last began
}

// Receive implements kit.Actor.
func (s *sorter) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		s.onStarted(c)
	case walactor.Grown:
		s.grown, s.fileBytes, s.walLacks = c.Now(), m.Stats.FileBytes, m.Stats.Lacks > 0
		s.onLook(c)
	case walactor.Erased:
		s.onErased(c, m)
	case janitor.CheckpointsMade:
		s.onCheckpointsMade(c, m)
	case tick:
		s.onTick(c)
	case poll:
		s.onPoll(c)
	case look:
		s.onLook(c)
	case step:
		s.onStep(c)
	case kit.Terminated:
		s.onTerminated(c)
	case kit.Stopping:
		s.config.Shared.OnPending(nil)
	case kit.Stopped:
		s.onStopped()
	}
}

func (s *sorter) onStopped() {
	if s.flush != nil {
		s.flush.close()
	}
}

// Waiting implements kit.Waiter.
func (s *sorter) Waiting() (string, uint64) {
	if !s.stepping {
		return "", 0
	}
	return "its next step", s.steps
}

func (s *sorter) interval() time.Duration {
	return min(max(s.config.EraseAfter/16, minLookInterval), lookInterval)
}

func (s *sorter) onStarted(c *kit.Context) {
	self := c.Self()
	s.loadDeadline(c.Now())
	s.config.Shared.OnPending(func() { self.Tell(look{}) })
	s.config.WAL.Tell(walactor.Subscribe{Who: self})
	c.Every(s.interval(), tick{})
}

func (s *sorter) onTick(c *kit.Context) {
	s.store.ExpireFresh()
	s.takeColdReads(c.Now())
	s.onPoll(c)
	s.watchDeadline(c)
	s.reclaimFromLogs(c.Now())
	s.maybeStep(c)
}

func (s *sorter) onPoll(c *kit.Context) {
	if s.polling.Stop(); s.sweep != nil {
		s.sweep.waiting = false
	}
	if len(s.deferred) > 0 && len(s.requests.tasks) == 0 && s.room() > 0 {
		s.requests = newRequests(slices.Sorted(maps.Keys(s.deferred)))
		clear(s.deferred)
	}
	s.onLook(c)
}

func (s *sorter) onLook(c *kit.Context) {
	if len(s.pass.tasks) == 0 && s.flush == nil {
		s.pass.scheduleRetry(c.Now())
		if s.releasing = s.stillReleasing(s.releasing); c.Now().Sub(s.copied) >= releaseTime {
			s.releasing = nil
		}
	}
	mayUpdate := !c.Now().Before(s.nextUpdate) || s.config.Space.Low() || len(s.releasing) > 0
	if changes := s.store.Changes(); changes != s.changes && mayUpdate {
		if err := s.updateFiles(c.Now()); err != nil {
			s.warn(c, err, "cannot index or delete a file of the write-ahead log")
		} else {
			s.changes = changes
		}
	}
	s.config.Shared.SetRoom(!s.config.Space.Low() && s.room() > 0)
	s.reclaimFromWAL(c.Now())
	s.updateBacklog(c.Now())
	s.maybeBeginPass(c)
	if len(s.requests.tasks) == 0 {
		s.requests = newRequests(s.config.Shared.TakePending())
	}
	s.maybeStep(c)
}

func (s *sorter) sweeping() bool { return s.sweep != nil && !s.sweep.waiting }

func (s *sorter) hasStep() bool { return len(s.pass.tasks)+len(s.requests.tasks) > 0 || s.sweeping() }

// maybeStep begins the steps if there are any, and polls while work waits for a checkpoint.
func (s *sorter) maybeStep(c *kit.Context) {
	if !s.stepping && s.hasStep() {
		s.stepping = true
		c.Self().Tell(step{})
	}
	s.maybePoll(c)
}

func (s *sorter) maybePoll(c *kit.Context) {
	waits := s.sweep != nil && s.sweep.waiting && s.sweep.token == 0 ||
		len(s.releasing) > 0 && len(s.pass.tasks) == 0
	if waits && !s.polling.IsSet() && s.pollPause < s.interval() {
		s.pollPause = max(2*s.pollPause, firstPollPause)
		s.polling.Set(c, s.pollPause, poll{})
	}
}

func (s *sorter) situation(now time.Time) *situation {
	space, total := s.config.Space, totalsOf(s.files)
	return &situation{
		now: now, after: s.config.After, everything: s.config.MaxKeptBytes > 0, records: s.config.Shared.Size(),
		low: space.Low(), free: s.freeBytes(), reserve: space.Reserve(), needed: space.Needed(), room: s.room(),
		maxRuns: s.config.maxRuns(), passBytes: s.config.passBytes(), overhead: total.dead + total.indexes,
		onDemand: s.config.onDemand,
	}
}

// maybeBeginPass begins a pass if there is none. An urgent pass also replaces a throttled one.
func (s *sorter) maybeBeginPass(c *kit.Context) {
	now, running := c.Now(), len(s.pass.tasks) > 0
	if running && s.pass.urgent || len(s.files) == 0 || !running && s.flush != nil {
		return
	}
	if len(s.releasing) > 0 || s.sweep != nil && len(s.sweep.toSettle) > 0 && s.config.Space.Low() {
		return // The batches of that pass are still on the disk twice.
	}
	// A pass skips the logs that are not open yet, as during a start. Their files must not wait for retryTime.
	if open := s.config.Shared.OpenLogs(); open > s.mostLogs {
		s.mostLogs = open
		for _, f := range s.files {
			f.tried = time.Time{}
		}
	}
	chosen := s.situation(now).choose(s.files)
	if running && (!chosen.urgent || len(chosen.files) == 0) {
		return
	}
	if len(chosen.files) == 0 && len(s.coldReads) > 0 {
		s.pass, s.coldReads = pass{tasks: newTasks(s.coldReads)}, nil
		return
	}
	for _, f := range chosen.files {
		f.tried = now
	}
	chosen.cacheBytes = s.config.cacheBytes()
	var err error
	if s.pass, err = newPass(s.config.Shared, chosen); err != nil {
		s.warn(c, err, "cannot sort a file of the write-ahead log")
	}
	if chosen.forSpace {
		s.releasing = s.pass.groups()
	}
}

// warn logs at most one failure a minute, since one cause usually affects all partitions.
func (s *sorter) warn(c *kit.Context, err error, text string) {
	if c.Now().Sub(s.warned) >= time.Minute {
		s.warned = c.Now()
		c.Log().Warn().Err(err).Msg(text)
	}
}
