package remotefetch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Options configures the actor.
type Options struct {
	Prefix *archive.Prefix
	Cache  *partitionlog.PartCache
	Table  *partition.Table // used to find out which segments have expired
	// Problem receives the reason why reads from the bucket fail, or nil when none fails. It is optional.
	Problem *atomic.Pointer[error]
	Metrics prometheus.Registerer
	Log     zerolog.Logger
	// EraseAfter bounds how long a part stays in the cache. Zero is no bound.
	EraseAfter time.Duration
}

const (
	// maxDownloads bounds the concurrent downloads. Each holds one part in memory.
	maxDownloads = 16
	// attempts is how often bytes that fail their checksum are fetched before their readers get the error.
	attempts = 3
)

// tick advances the clock of the cache, once a second.
type tick struct{}

// ended reports that a download is over. If err is set, the actor still has to fail the request.
type ended struct {
	request *partitionlog.RemoteFetch
	err     error
	refusal *sync.Once // The message may be refused after the actor has handled it and failed.
}

// Refuse fails the request of a failed download if the actor has stopped before it got this message.
func (m ended) Refuse(err error) {
	if m.err != nil {
		m.refusal.Do(func() { m.request.Refuse(err) })
	}
}

// actor fetches parts. See the package comment for its card.
type actor struct {
	options  Options
	metrics  *metrics
	log      zerolog.Logger // sampled
	waiting  []*partitionlog.RemoteFetch
	running  int
	tasks    kit.BackgroundTasks
	failures failures
}

// Spec returns how to spawn the actor.
func Spec(o Options) kit.Spec {
	if o.Problem == nil {
		o.Problem = new(atomic.Pointer[error])
	}
	metrics := newMetrics(o.Metrics)
	log := o.Log.Sample(&zerolog.BurstSampler{Burst: 3, Period: time.Minute})
	return kit.Spec{
		New: func() kit.Actor { return &actor{options: o, metrics: metrics, log: log} }, Log: &o.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.SomeCallers, Disk: true},
	}
}

// Receive implements kit.Actor.
func (a *actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		c.OnReplace(a.refuseWaiting) // The queue changes only inside Guard.
		c.Every(time.Second, tick{})
	case *partitionlog.RemoteFetch:
		a.onFetch(c, m)
	case ended:
		a.onEnded(c, m)
	case rechecked:
		a.onRechecked(c, m)
	case tick:
		a.onTick(c)
	case kit.Stopped:
		a.onStopped()
	}
}

func (a *actor) onFetch(c *kit.Context, r *partitionlog.RemoteFetch) {
	c.Guard(func() { a.waiting = append(a.waiting, r) })
	a.startDownloads(c)
}

// startDownloads starts queued fetches up to maxDownloads, first those that a reader waits for.
func (a *actor) startDownloads(c *kit.Context) {
	for a.running < maxDownloads && len(a.waiting) > 0 {
		next := max(0, slices.IndexFunc(a.waiting, (*partitionlog.RemoteFetch).Awaited))
		r := a.waiting[next]
		a.running++
		d := download{a.options.Prefix, a.metrics, r}
		a.tasks.Go(c, d.run, func(err error) any { return ended{r, err, new(sync.Once)} })
		c.Guard(func() { a.waiting = slices.Delete(a.waiting, next, next+1) })
	}
}

func (a *actor) onEnded(c *kit.Context, m ended) {
	a.running--
	a.failures.note(m.request, m.err)
	if m.err != nil {
		a.log.Warn().Err(m.err).Msg("cannot fetch records from the bucket")
		a.reviewFailures(c)
		c.Guard(func() { m.Refuse(m.err) })
	}
	a.startDownloads(c)
}

func (a *actor) onTick(c *kit.Context) {
	a.reviewFailures(c)
	c.Guard(a.options.Cache.Tick)
	if a.options.EraseAfter > 0 {
		c.Guard(func() { a.options.Cache.Expire(uint64(a.options.EraseAfter / time.Second)) })
	}
	a.metrics.cached.Set(float64(a.options.Cache.Bytes()))
}

func (a *actor) onStopped() {
	a.tasks.End()
	a.refuseWaiting()
}

func (a *actor) refuseWaiting() {
	for _, r := range a.waiting {
		r.Refuse(kit.ErrStopped)
	}
}

// download is the background task that serves one remote fetch.
type download struct {
	prefix  *archive.Prefix
	metrics *metrics
	request *partitionlog.RemoteFetch
}

func (d download) run(ctx context.Context) (err error) {
	for range attempts {
		d.metrics.requests.Inc()
		if err = d.fetch(ctx, d.store); err == nil || ctx.Err() != nil {
			return err
		}
		d.metrics.errors.Inc()
		if !errors.Is(err, partitionlog.ErrChanged) {
			break
		}
	}
	return err
}

// buffers hold parts between the bucket and the cache.
var buffers = sync.Pool{New: func() any { return new([]byte) }}

// fetch reads the requested bytes from the bucket and passes them to use.
func (d download) fetch(ctx context.Context, use func([]byte) error) error {
	root, err := d.prefix.Root(ctx)
	if err != nil {
		return err
	}
	origin, id := d.request.Segment()
	name, from := archive.Name(root, origin, id), d.prefix.Bucket()
	var data []byte
	if d.request.Index() {
		name += archive.SuffixIndex
		data, err = from.Read(ctx, name, partitionlog.MaxRemoteIndexBytes)
	} else {
		name += archive.SuffixLog
		buffer := buffers.Get().(*[]byte)
		defer buffers.Put(buffer)
		*buffer = slices.Grow((*buffer)[:0], int(d.request.Bytes))
		data = (*buffer)[:d.request.Bytes]
		err = from.ReadAt(ctx, name, data, d.request.Position)
	}
	if err != nil {
		return err
	}
	if err := use(data); err != nil {
		return fmt.Errorf("%s of bucket %s at %d: %w", name, from, d.request.Position, err)
	}
	return nil
}

func (d download) store(data []byte) error {
	if err := d.request.Store(data); err != nil {
		return err
	}
	d.metrics.bytes.Add(float64(len(data)))
	return nil
}
