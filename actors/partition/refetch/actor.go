package refetch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Options has what the actor needs.
type Options struct {
	NodeID  int32
	Shared  *partitionlog.Shared
	Table   *partition.Table
	Image   func() *image.Image
	Peers   *link.Peers // nil in a cluster of one
	Janitor kit.Address
	Metrics prometheus.Registerer
	Log     zerolog.Logger
}

// Spec registers the metrics, and says how to make the actor. The result serves for every restart.
func Spec(o Options) kit.Spec {
	repaired := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "chronik_damaged_ranges_repaired_total", Help: "Damaged ranges that were fetched from a replica."})
	o.Metrics.MustRegister(repaired, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "chronik_damaged_ranges", Help: "Ranges of offsets that are known to be damaged on this node.",
	}, func() float64 { return float64(len(o.Shared.Damage())) }))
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
var retryBackoff = backoff.Policy{Min: 2 * time.Second, Max: 5 * time.Minute}

type (
	found struct{} // the list of damage has a new element
	tick  struct{} // read the list, and begin the repairs that are due
)

// job is the state of one damage.
type job struct {
	*partitionlog.Damage
	due    time.Time
	delay  time.Duration
	logged string // why the last attempt failed

	// These fields belong to the attempt in progress.
	nodes  []int32 // the first one is being asked
	repair *partitionlog.Repair
	failed error
}

func (j *job) describe(e *zerolog.Event) *zerolog.Event {
	return e.Str("topic", j.Topic).Int32("partition", j.Partition).
		Int64("first_offset", int64(j.Base)).Int64("last_offset", int64(j.Next-1))
}

type actor struct {
	options  Options
	repaired prometheus.Counter
	jobs     map[*partitionlog.Damage]*job
	queue    []*job // the first one waits for the answer to a call
	token    uint64 // of that call
	calledAt time.Time
	ticks    kit.Timer
	hurried  bool // the next tick comes within gatherTime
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
	case link.Returned:
		a.onReturned(c, m)
	case link.Incoming:
		readMethod.Serve(m, func(r request) ([]byte, error) { return serve(a.options.Table, r) })
	case kit.Stopping:
		a.options.Shared.OnDamage(nil)
	}
}

func (a *actor) onStarted(c *kit.Context) {
	self := c.Self()
	// The answer to a call of the actor's predecessor has batches of another partition, so it must not match.
	a.token = uint64(c.Now().UnixNano())
	c.Guard(func() { a.options.Shared.OnDamage(func() { self.Tell(found{}) }) })
	c.Every(callTimeout, tick{}) // This makes up for any lost message.
	a.onTick(c)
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
	for _, d := range a.options.Shared.Damage() {
		j := known[d]
		if j == nil {
			j = &job{Damage: d}
			j.describe(c.Log().Error()).Err(d.Err).Msg("records are damaged on the disk, and are not served")
		}
		a.jobs[d] = j
		if len(j.nodes) > 0 || c.Now().Before(j.due) {
			continue
		}
		if j.nodes = a.otherReplicas(d); len(j.nodes) > 0 {
			a.queue = append(a.queue, j)
		}
	}
	if len(a.jobs) > 0 {
		a.tickAfter(c, retryBackoff.Min)
	}
	if idle {
		a.maybeCall(c)
	} else if c.Now().Sub(a.calledAt) > 2*callTimeout {
		a.onReturned(c, link.Returned{Token: a.token, Err: context.DeadlineExceeded})
	}
}

func (a *actor) otherReplicas(d *partitionlog.Damage) []int32 {
	topic := a.options.Image().TopicByID(d.TopicID)
	if a.options.Peers == nil || topic == nil || int(d.Partition) >= len(topic.Partitions) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(topic.Partitions[d.Partition].Brokers()), func(node int32) bool {
		return node == a.options.NodeID || !a.options.Peers.Alive(node)
	})
}

// maybeCall asks for the next batches of the first job.
func (a *actor) maybeCall(c *kit.Context) {
	if len(a.queue) == 0 {
		return
	}
	j := a.queue[0]
	if j.repair == nil {
		c.Guard(func() { j.repair = a.options.Shared.BeginRepair(j.Damage) })
	}
	offset, bytes := j.repair.Wanted()
	a.token++
	a.calledAt = c.Now()
	wanted := request{version, j.TopicID, j.Partition, offset, int32(min(bytes, chunkBytes))}
	readMethod.Send(a.options.Peers, j.nodes[0], wanted, c.Self(), a.token)
}

func (a *actor) onReturned(c *kit.Context, m link.Returned) {
	if m.Token != a.token || len(a.queue) == 0 {
		return
	}
	j, done, err := a.queue[0], false, m.Err
	if err == nil {
		c.Guard(func() { done, err = j.repair.Take(m.Body) })
	}
	switch {
	case err != nil:
		j.failed = errors.Join(j.failed, fmt.Errorf("from node %d: %w", j.nodes[0], err))
		j.nodes, j.repair = j.nodes[1:], nil
	case done:
		j.describe(c.Log().Warn()).Int32("from", j.nodes[0]).Msg("damaged records were fetched again")
		a.repaired.Inc()
		a.options.Janitor.Tell(janitor.Wanted{Group: j.Group})
		j.nodes, j.repair, j.failed = nil, nil, nil
	}
	if len(j.nodes) == 0 {
		a.endAttempt(c, j)
	}
	a.maybeCall(c)
}

func (a *actor) endAttempt(c *kit.Context, j *job) {
	if j.failed != nil && j.failed.Error() != j.logged {
		j.logged = j.failed.Error()
		j.describe(c.Log().Error()).Err(j.failed).Msg("cannot fetch damaged records again")
	}
	j.delay = retryBackoff.Next(j.delay)
	j.due, j.failed, a.queue = c.Now().Add(j.delay), nil, a.queue[1:]
}
