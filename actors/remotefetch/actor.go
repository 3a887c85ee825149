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

// Options are what the actor works with.
type Options struct {
	Place *archive.Place
	Cache *partitionlog.PartCache
	Table *partition.Table // tells which segments have expired
	// Problem is where the actor says why reads from the bucket fail, with nil when none does; nil: nowhere.
	Problem *atomic.Pointer[error]
	Metrics prometheus.Registerer
	Log     zerolog.Logger
}

const (
	// mostDownloads bounds the requests at once; each has a part in memory.
	mostDownloads = 16
	// attempts is how often bytes that fail their checksum are fetched before their readers get the error.
	attempts = 3
)

// tick lets the time of the cache pass.
type tick struct{}

// ended says that a download is over. With an error its recall is still open.
type ended struct {
	recall *partitionlog.Recall
	err    error
}

// Refuse ends the recall of an actor that has gone.
func (m ended) Refuse(err error) {
	if m.err != nil {
		m.recall.Refuse(err)
	}
}

// actor fetches parts. See the package comment for its card.
type actor struct {
	options  Options
	metrics  *metrics
	log      zerolog.Logger // sampled
	waiting  []*partitionlog.Recall
	running  int
	errands  kit.Errands
	failures failures
}

// Spec returns how to spawn the actor.
func Spec(o Options) kit.Spec {
	if o.Problem == nil {
		o.Problem = new(atomic.Pointer[error])
	}
	metrics := newMetrics(o.Metrics)
	log := o.Log.Sample(&zerolog.BurstSampler{Burst: 3, Period: time.Minute})
	return kit.Spec{New: func() kit.Actor { return &actor{options: o, metrics: metrics, log: log} }, Log: &o.Log}
}

// Receive implements kit.Actor.
func (a *actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		c.Every(time.Second, tick{})
	case *partitionlog.Recall:
		a.onRecall(c, m)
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

func (a *actor) onRecall(c *kit.Context, r *partitionlog.Recall) {
	a.waiting = append(a.waiting, r)
	a.begin(c)
}

// begin starts downloads while there may be more.
func (a *actor) begin(c *kit.Context) {
	for a.running < mostDownloads && len(a.waiting) > 0 {
		next := max(0, slices.IndexFunc(a.waiting, (*partitionlog.Recall).Awaited))
		r := a.waiting[next]
		a.waiting = slices.Delete(a.waiting, next, next+1)
		a.running++
		d := download{a.options.Place, a.metrics, r}
		a.errands.Go(c, d.run, func(err error) any { return ended{r, err} })
	}
}

func (a *actor) onEnded(c *kit.Context, m ended) {
	a.running--
	a.failures.note(m.recall, m.err)
	if m.err != nil {
		a.log.Warn().Err(m.err).Msg("cannot fetch records from the bucket")
		a.reviewFailures(c)
		m.recall.Refuse(m.err)
	}
	a.begin(c)
}

func (a *actor) onTick(c *kit.Context) {
	a.reviewFailures(c)
	a.options.Cache.Tick()
	a.metrics.cached.Set(float64(a.options.Cache.Bytes()))
}

func (a *actor) onStopped() {
	a.errands.End()
	for _, r := range a.waiting {
		r.Refuse(kit.ErrStopped)
	}
}

// download is the errand for one recall.
type download struct {
	place   *archive.Place
	metrics *metrics
	recall  *partitionlog.Recall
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

// fetch reads the bytes of the recall from the bucket and passes them to use.
func (d download) fetch(ctx context.Context, use func([]byte) error) error {
	root, err := d.place.Root(ctx)
	if err != nil {
		return err
	}
	origin, id := d.recall.Segment()
	name, from := archive.Name(root, origin, id), d.place.Bucket()
	var data []byte
	if d.recall.Index() {
		name += archive.SuffixIndex
		data, err = from.Read(ctx, name, partitionlog.MaxRemoteIndexBytes)
	} else {
		name += archive.SuffixLog
		buffer := buffers.Get().(*[]byte)
		defer buffers.Put(buffer)
		*buffer = slices.Grow((*buffer)[:0], int(d.recall.Bytes))
		data = (*buffer)[:d.recall.Bytes]
		err = from.ReadAt(ctx, name, data, d.recall.Position)
	}
	if err != nil {
		return err
	}
	if err := use(data); err != nil {
		return fmt.Errorf("%s of bucket %s at %d: %w", name, from, d.recall.Position, err)
	}
	return nil
}

func (d download) store(data []byte) error {
	if err := d.recall.Store(data); err != nil {
		return err
	}
	d.metrics.bytes.Add(float64(len(data)))
	return nil
}
