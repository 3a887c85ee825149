package refetch

import (
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/shard"
)

// Options has what the actor needs.
type Options struct {
	NodeID  int32
	Shards  *shard.Set
	Table   *partition.Table
	Image   func() *image.Image
	Peers   *link.Peers // nil in a cluster of one
	Metrics prometheus.Registerer
	Log     zerolog.Logger
	// ReportLoss has the metadata store the loss of a range, and returns whether it has done so by now.
	ReportLoss func(lost *partitionlog.Doubt, text string) (isStored bool)
	// IsCurrent reports whether Image has caught up with the cluster since the start.
	IsCurrent func() bool
}

// Spec registers the metrics, and says how to make the actor. The result serves for every restart.
func Spec(o Options) kit.Spec {
	repaired := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "chronik_damaged_ranges_repaired_total", Help: "Damaged ranges that were fetched from a replica."})
	o.Metrics.MustRegister(repaired, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "chronik_damaged_ranges", Help: "Ranges of offsets that are known to be damaged on this node.",
	}, func() float64 { return float64(len(o.Shards.Damage())) }))
	return kit.Spec{
		Log: &o.Log, New: func() kit.Actor { return &actor{options: o, repaired: repaired} },
		Hang: kit.HangPolicy{After: 30 * time.Second, Then: kit.Replace, Affects: kit.NoCaller, Disk: true},
	}
}

const (
	// gatherTime is the delay before new damage is handled, since one block often has many batches.
	gatherTime  = 10 * time.Millisecond
	callTimeout = 10 * time.Second
)

// retryBackoff paces the attempts of one repair.
var retryBackoff = backoff.Policy{Min: time.Second, Max: 5 * time.Minute}

type (
	found   struct{}               // the list of damage has a new element
	tick    struct{}               // read the list, and begin the repairs that are due
	proceed struct{ token uint64 } // take the next step of the repair in progress
)

// job is the state of one damage.
type job struct {
	*partitionlog.Damage
	shard     *shard.Shard
	due       time.Time
	delay     time.Duration
	logged    string  // why the last attempt failed
	refused   int     // consecutive attempts in which all other replicas have refused
	reachable []int32 // the other replicas that were alive at the last attempt
	queued    bool
}

func (j *job) describe(e *zerolog.Event) *zerolog.Event {
	return e.Str("topic", j.Topic).Int32("partition", j.Partition).
		Int64("first_offset", int64(j.Base)).Int64("last_offset", int64(j.Next-1))
}

type actor struct {
	options  Options
	repaired prometheus.Counter
	jobs     map[*partitionlog.Damage]*job
	ticks    kit.Timer
	surveys  surveys
	hurried  bool // the next tick comes within gatherTime

	queue           []*job // The following fields belong to the first one.
	attempt         attempt
	repair          *partitionlog.Repair
	asked           request
	token           uint64 // of the message that continues it
	waitingSince    time.Time
	needsCheckpoint bool
}

// Receive implements kit.Actor.
func (a *actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case found:
		a.onFound(c)
	case tick:
		a.onTick(c)
	case proceed:
		a.onProceed(c, m)
	case link.Returned:
		a.onReturned(c, m)
	case link.Incoming:
		a.onIncoming(c, m)
	case kit.Stopping:
		a.onDamage(nil)
		a.closeRepair()
	}
}

func (a *actor) onStarted(c *kit.Context) {
	self := c.Self()
	// The answer to a call of the actor's predecessor has batches of another partition, so it must not match.
	a.token = uint64(c.Now().UnixNano())
	a.surveys = surveys{
		lastToken: surveyToken | a.token, repeats: map[localReplica]time.Time{},
		disputes: map[localReplica]dispute{}, unanswered: map[localReplica]int{},
	}
	for _, s := range a.options.Shards.Working() {
		if a.options.Peers != nil {
			s.Shared.MakeDigests()
		}
	}
	c.Guard(func() { a.onDamage(func() { self.Tell(found{}) }) })
	c.Every(callTimeout, tick{}) // It ends the waits for peers, and begins the next attempts.
	a.onTick(c)
}

// onDamage sets the function that the shards call when they find damage.
func (a *actor) onDamage(wake func()) {
	for _, s := range a.options.Shards.Working() {
		s.Shared.OnDamage(wake)
	}
}

func (a *actor) onFound(c *kit.Context) {
	if !a.hurried {
		a.hurried = true
		a.tickAfter(c, gatherTime)
	}
}

func (a *actor) tickAfter(c *kit.Context, delay time.Duration) {
	if a.ticks != nil {
		a.ticks.Stop()
	}
	a.ticks = c.After(delay, tick{})
}

func (a *actor) onTick(c *kit.Context) {
	known, idle := a.jobs, len(a.queue) == 0
	a.jobs, a.hurried = map[*partitionlog.Damage]*job{}, false
	for _, s := range a.options.Shards.Working() {
		for _, d := range s.Shared.Damage() {
			j := known[d]
			if j == nil {
				j = &job{Damage: d, shard: s}
				j.describe(c.Log().Error()).Err(d.Err).Msg("records are damaged on the disk, and are not served")
			}
			a.jobs[d] = j
			a.maybeEnqueue(c, j)
		}
	}
	if a.tickSurveys(c) || len(a.jobs) > 0 {
		a.tickAfter(c, retryBackoff.Min)
	}
	if idle || c.Now().Sub(a.waitingSince) > 2*callTimeout {
		a.maybeProceed(c)
	}
}

func (a *actor) maybeEnqueue(c *kit.Context, j *job) {
	reachable := slices.DeleteFunc(a.otherReplicas(j.TopicID, j.Partition), func(id int32) bool {
		return !a.options.Peers.Alive(id)
	})
	if !slices.Equal(reachable, j.reachable) {
		j.due, j.delay = time.Time{}, 0
	}
	if !j.queued && !c.Now().Before(j.due) {
		j.queued, j.reachable, a.queue = true, reachable, append(a.queue, j)
	}
}

func (a *actor) otherReplicas(topic image.TopicID, index int32) []int32 {
	p, found := a.options.Image().TopicByID(topic).Partition(index)
	if a.options.Peers == nil || !found {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.Brokers()), func(id int32) bool { return id == a.options.NodeID })
}
