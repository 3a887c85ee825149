package cleaner

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/pace"
)

// Options says what to compact and how fast.
type Options struct {
	Table    *partition.Table
	Pace     func() Pace                    // returns the current limits, which are dynamic; nil: DefaultPace
	ShardOf  func(*partition.Replica) Shard // the function ShardOf, except in tests
	Backlogs *Backlogs                      // where the cleaner publishes them; may be nil
	Metrics  prometheus.Registerer
	Log      zerolog.Logger
	// EraseAfter bounds the time until a record is compacted, whatever the dirty ratio is. Zero is no bound.
	EraseAfter time.Duration
	// EraseAfterIsDefault says that nobody has asked for that bound. It then spares the logs whose dirty ratio
	// is 1, which turns compaction off. With any lower ratio, a compaction may come at any time.
	EraseAfterIsDefault bool
	// Suspension returns the topics that are left alone, since their cleanup policy may be an older one. That of
	// internal topics never changes. It may be nil.
	Suspension func() image.Suspension
}

// deadlineOf returns the bound on the time until a record of a replica is compacted, or zero.
func (o *Options) deadlineOf(replica *partition.Replica) time.Duration {
	if o.EraseAfterIsDefault && replica.Config().Log.MinCleanableRatio >= 1 {
		return 0
	}
	return o.EraseAfter
}

// Shard is what the cleaner needs of a storage shard.
type Shard struct {
	ID      string       // its directory
	Scarce  func() bool  // reports whether the disk is too full for a compaction; may wait for the disk
	Failure func() error // says why the disk must not be touched; may be nil
	Janitor kit.Address  // takes janitor.Wanted; zero: logs wait for the checkpoints that come anyway
	Clients *pace.Meter  // the latency that compaction yields to; may be nil
}

// ShardOf returns the shard that a replica is on.
func ShardOf(replica *partition.Replica) Shard {
	s := replica.Shard()
	on := Shard{ID: s.Path(), Failure: s.Failure}
	if s.Opened() {
		on.Scarce, on.Janitor, on.Clients = s.Space.Scarce, s.Janitor, s.Shared.Appends()
	}
	return on
}

func (s *Shard) hasFailed() bool { return s.Failure != nil && s.Failure() != nil }

// Pace limits the resources that compaction uses.
type Pace struct {
	Interval time.Duration // between two searches for dirty logs; at least minInterval
	Rate     int64         // bytes per second that all compactions read and write together; 0: the rate adapts
	KeyBytes int64         // memory for the keys of all compactions
	Threads  int           // compactions at once; at least 1
}

// DefaultPace is that of a small machine.
var DefaultPace = Pace{Interval: 15 * time.Second, KeyBytes: 64 << 20, Threads: 1}

const (
	// minInterval keeps an interval of 0 from spinning.
	minInterval = 10 * time.Millisecond
	// maxThreads bounds the buffers of compactions, about a MiB each, whatever is configured.
	maxThreads = 256
)

// pace returns the current limits within their bounds.
func (o *Options) pace() Pace {
	p := DefaultPace
	if o.Pace != nil {
		p = o.Pace()
	}
	p.Interval, p.Threads = max(p.Interval, minInterval), min(max(p.Threads, 1), maxThreads)
	return p
}
