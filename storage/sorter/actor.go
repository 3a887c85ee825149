package sorter

import (
	"cmp"
	"errors"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/walactor"
)

// Config has the settings of the sorter.
type Config struct {
	Log     zerolog.Logger
	Metrics prometheus.Registerer // nil: not registered
	Shared  *partitionlog.Shared
	WAL     kit.Address
	Janitor kit.Address
	Space   *janitor.Space

	// After is the delay of sorting that is not urgent. The default is 15 minutes.
	After time.Duration
	// Rate limits that sorting, in bytes a second. The default is 128 MiB, and a negative value is no limit.
	Rate int64
	// MaxKeptBytes is set if the WAL has a disk of its own. Then all batches are sorted at once, and above this
	// backlog the partitions write new batches to their segments themselves.
	MaxKeptBytes int64
}

// Spec says how to make the actor.
func Spec(c Config) kit.Spec {
	c.After, c.Rate = cmp.Or(c.After, 15*time.Minute), cmp.Or(c.Rate, 128<<20)
	metrics := newMetrics(c.Metrics) // once, even if the actor is made again
	hang := kit.HangPolicy{After: maxPause * 3 / 2, Then: kit.Report, Disk: true}
	return kit.Spec{Log: &c.Log, Hang: hang, New: func() kit.Actor {
		return &sorter{config: c, metrics: metrics, store: c.Shared.Store()}
	}}
}

// lookInterval is how often the sorter looks for work without being told.
const lookInterval = 2 * time.Second

type (
	look struct{} // update the files, and begin a pass if there is none
	step struct{} // run the next step of the pass
)

// sorter is the actor.
type sorter struct {
	config  Config
	metrics *metrics
	store   *sharedlog.Store

	files    []*keptFile // oldest first
	changes  uint64      // Store.Changes as of files
	swept    time.Time   // when the files were last checked for removed groups
	pass     pass        // over the files that the policy has chosen
	requests pass        // over the logs that have asked
	mostLogs int64       // the highest Shared.OpenLogs before a pass
	stepping bool        // a step message is under way
	steps    uint64      // how many have arrived
	warned   time.Time   // when a failure was last logged

	fileBytes      int64     // of a new WAL file
	grown          time.Time // when the WAL last started one
	surplus        bool      // the WAL has got files for reuse
	checked        time.Time // when the WAL's own files were last checked for deleted batches
	checkedChanges uint64    // Store.Changes at that time
	deleted        int64     // the bytes that were found
}

// Receive implements kit.Actor.
func (s *sorter) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		self := c.Self()
		s.swept = c.Now()
		s.config.Shared.OnPending(func() { self.Tell(look{}) })
		s.config.WAL.Tell(walactor.Subscribe{Who: self})
		c.Every(lookInterval, look{})
	case walactor.Grown:
		s.grown, s.fileBytes = c.Now(), m.Stats.FileBytes
		s.onLook(c)
	case look:
		s.onLook(c)
	case step:
		s.onStep(c)
	case kit.Stopping:
		s.config.Shared.OnPending(nil)
	}
}

// Waiting implements kit.Waiter.
func (s *sorter) Waiting() (string, uint64) {
	if !s.stepping {
		return "", 0
	}
	return "its next step", s.steps
}

func (s *sorter) onLook(c *kit.Context) {
	if changes := s.store.Changes(); changes != s.changes {
		if err := s.updateFiles(c.Now()); err != nil {
			s.warn(c, err, "cannot index or delete a file of the write-ahead log")
		} else {
			s.changes = changes
		}
	}
	s.ageFiles(c.Now())
	s.reclaimFromWAL(c.Now())
	s.maybeBeginPass(c.Now())
	if len(s.requests.tasks) == 0 {
		s.requests = newRequests(s.config.Shared)
	}
	if !s.stepping && len(s.pass.tasks)+len(s.requests.tasks) > 0 {
		s.stepping = true
		c.Self().Tell(step{})
	}
}

func (s *sorter) choose(now time.Time) ([]choice, bool) {
	if len(s.files) == 0 {
		return nil, false
	}
	inputs := situation{
		now: now, after: s.config.After, everything: s.config.MaxKeptBytes > 0,
		low: s.config.Space.Low(), free: s.config.Space.Free(), records: s.config.Shared.Size(),
	}
	return inputs.choose(s.files)
}

// maybeBeginPass begins a pass if there is none. An urgent pass also replaces a throttled one.
func (s *sorter) maybeBeginPass(now time.Time) {
	running := len(s.pass.tasks) > 0
	if running && s.pass.urgent {
		return
	}
	// A pass skips the logs that are not open yet, as during a start. Their files must not wait for retryTime.
	if open := s.config.Shared.OpenLogs(); open > s.mostLogs {
		s.mostLogs = open
		for _, f := range s.files {
			f.tried = time.Time{}
		}
	}
	chosen, urgent := s.choose(now)
	if running && (!urgent || len(chosen) == 0) {
		s.pass.urgent = urgent
		return
	}
	for _, f := range chosen {
		f.tried = now
	}
	s.pass = newPass(s.config.Shared, chosen, urgent)
}

// onStep runs one step of each pass, and schedules the next ones so that the rate holds.
func (s *sorter) onStep(c *kit.Context) {
	s.steps++
	if len(s.pass.tasks)+len(s.requests.tasks) == 0 {
		s.stepping = false
		if !s.config.Space.Low() { // on a full disk, the files of this pass have to go first
			s.onLook(c)
		}
		return
	}
	begun, limit := c.Now(), int64(stepBytes)
	throttled := s.config.Rate > 0 && !(s.pass.urgent && len(s.pass.tasks) > 0)
	if throttled {
		limit = min(limit, max(1, s.config.Rate/8))
	}
	bytes := s.runStep(c, &s.requests, limit) + s.runStep(c, &s.pass, limit)
	share := time.Duration(min(float64(bytes)/float64(s.config.Rate), maxPause.Seconds()) * 1e9)
	if pause := share - c.Now().Sub(begun); throttled && pause > 0 {
		c.After(pause, step{})
	} else {
		c.Self().Tell(step{})
	}
}

// runStep runs a step of a pass, and returns how many bytes it has copied.
func (s *sorter) runStep(c *kit.Context, p *pass, limit int64) int64 {
	done := p.step(s.config.Shared, limit)
	s.metrics.sorted.Add(float64(done.bytes))
	for _, group := range done.checkpoints {
		s.config.Janitor.Tell(janitor.Wanted{Group: group})
	}
	for _, t := range done.finished {
		s.report(c, t)
	}
	return done.bytes
}

// maxPause bounds the pause after a step, so that a tiny rate cannot delay urgent work.
const maxPause = 10 * time.Second

// report handles the failures of a task. A later pass tries again.
func (s *sorter) report(c *kit.Context, t *task) {
	if vfs.IsNoSpace(t.failed) && !vfs.IsNoDescriptor(t.failed) {
		s.config.WAL.Tell(walactor.MakeRoom{})
	}
	if t.failed != nil && !errors.Is(t.failed, partitionlog.ErrClosed) &&
		!errors.Is(t.failed, partitionlog.ErrRestoring) {
		s.warn(c, t.failed, "cannot copy batches from the write-ahead log into their segment")
	}
}

// warn logs at most one failure a minute, since one cause usually affects all partitions.
func (s *sorter) warn(c *kit.Context, err error, text string) {
	if c.Now().Sub(s.warned) >= time.Minute {
		s.warned = c.Now()
		c.Log().Warn().Err(err).Msg(text)
	}
}
