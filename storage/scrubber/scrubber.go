package scrubber

import (
	"cmp"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/scrubio"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// Settings are the parts of a Config that come from the broker.
type Settings struct {
	// Interval is the time from the beginning of one pass to that of the next. The default is a week.
	Interval time.Duration
	// Rate limits the reads, in bytes a second. The default is 32 MiB, and a negative value is no limit.
	Rate int64
	// VerifyMetadata checks the files that a checkpoint of MetadataGroup names. It may be nil.
	VerifyMetadata func(disk *scrubio.Disk, dir *datadir.Dir, checkpoint []byte) error
	MetadataGroup  wal.GroupID
}

// Config has what the scrubber needs.
type Config struct {
	Settings
	Log          zerolog.Logger
	Metrics      prometheus.Registerer // nil: not registered
	FS           vfs.FS
	Dir          *datadir.Dir
	Shared       *partitionlog.Shared
	Replay       *wal.ReplayFiles
	WAL, Janitor kit.Address
	Self         kit.Address // where the actor will be spawned
}

// Scrubber is the part of the actor that outlasts its restarts. Any goroutine may use it.
type Scrubber struct {
	config        Config
	stored        []byte // the content of the progress file, or nil; only the actor uses it
	published     atomic.Pointer[published]
	requested     atomic.Uint64
	scrubbers     atomic.Int64 // see ShareRate
	otherFiles    atomic.Pointer[func(*scrubio.Disk)]
	passes, bytes prometheus.Counter
}

type published struct {
	progress progress
	status   Status
}

// Status describes the scrubber. Passes are numbered from 1.
type Status struct {
	Pass     uint64    // the last one that has begun or is requested
	Ended    uint64    // the last one that has ended
	LastFull time.Time // when the last full pass ended; zero if there was none
	Percent  int       // of the running pass
	Checking bool      // Files are checked again, and may turn out to be damaged.
	Overdue  bool      // No full pass has ended for two intervals.
	TooSlow  bool      // At the rate, a pass takes longer than the interval.
	// Damaged and Unread have a sentence for each of the first tasks that keep failing.
	Damaged, Unread []string
}

// New reads the progress file and registers the metrics.
func New(c Config, now time.Time) *Scrubber {
	c.Interval, c.Rate = cmp.Or(c.Interval, 7*24*time.Hour), cmp.Or(c.Rate, 32<<20)
	p, stored := loadProgress(&c, now)
	s := &Scrubber{config: c, stored: stored}
	s.publish(p, Status{Checking: len(p.Suspects) > 0}, now)
	s.registerMetrics()
	return s
}

// Spec says how to make the actor.
func (s *Scrubber) Spec() kit.Spec {
	return kit.Spec{
		New: func() kit.Actor { return newActor(s) }, Log: &s.config.Log,
		Hang: kit.HangPolicy{After: 15 * time.Second, Then: kit.Report, Disk: true},
	}
}

// CheckAlso sets a check for the files that other parts of the node keep in the data directory.
func (s *Scrubber) CheckAlso(check func(*scrubio.Disk)) { s.otherFiles.Store(&check) }

// ShareRate says among how many scrubbers of one disk Settings.Rate is divided.
func (s *Scrubber) ShareRate(scrubbers int) { s.scrubbers.Store(int64(scrubbers)) }

// rate returns the bytes that this scrubber may read in a second, or a negative value for no limit.
func (s *Scrubber) rate() int64 {
	if s.config.Rate < 0 {
		return s.config.Rate
	}
	return max(s.config.Rate/max(s.scrubbers.Load(), 1), 1)
}

// Request asks for a pass that begins after the call, in the place of a running one. Status.Pass has its
// number afterwards.
func (s *Scrubber) Request() { s.request(s.nextPass()) }

func (s *Scrubber) nextPass() uint64 { return s.published.Load().progress.Begun + 1 }

func (s *Scrubber) request(pass uint64) {
	for old := s.requested.Load(); old < pass && !s.requested.CompareAndSwap(old, pass); {
		old = s.requested.Load()
	}
	s.config.Self.Tell(wake{})
}

// Status returns what the actor has published last.
func (s *Scrubber) Status() Status {
	status := s.published.Load().status
	if requested := s.requested.Load(); requested > status.Pass {
		status.Pass, status.Percent = requested, 0
	}
	return status
}

// publish adds what follows from the progress to a status.
func (s *Scrubber) publish(p progress, status Status, now time.Time) {
	c := &s.config
	status.Pass, status.Ended, status.LastFull = p.Begun, p.Ended, p.FullAt
	if p.running() {
		status.Percent = int(min(99, 100*p.Read/max(p.Total, 1)))
	}
	age := min(now.Sub(p.FullAt), now.Sub(p.Since))
	status.Overdue = age/2 > max(c.Interval, time.Minute)
	status.TooSlow = c.Rate > 0 && float64(p.Total) > float64(s.rate())*c.Interval.Seconds()
	s.published.Store(&published{p, status})
}

func (s *Scrubber) registerMetrics() {
	s.passes = prometheus.NewCounter(prometheus.CounterOpts{
		Name: "chronik_scrub_passes_total", Help: "Scrub passes that have read all local data."})
	s.bytes = prometheus.NewCounter(prometheus.CounterOpts{
		Name: "chronik_scrub_bytes_total", Help: "Bytes that the scrubber has read."})
	last := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "chronik_scrub_last_pass_timestamp_seconds",
		Help: "When the last full scrub pass ended, or 0 before the first.",
	}, func() float64 { return float64(max(0, s.Status().LastFull.Unix())) })
	overdue := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "chronik_scrub_overdue", Help: "1 if no full scrub pass has ended for two intervals.",
	}, func() float64 {
		if s.Status().Overdue {
			return 1
		}
		return 0
	})
	if s.config.Metrics != nil {
		s.config.Metrics.MustRegister(s.passes, s.bytes, last, overdue)
	}
}
