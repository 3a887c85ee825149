package telemetry

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	common "go.opentelemetry.io/proto/otlp/common/v1"
	otlp "go.opentelemetry.io/proto/otlp/metrics/v1"
	resource "go.opentelemetry.io/proto/otlp/resource/v1"
	"google.golang.org/protobuf/proto"

	"github.com/chronik-go/chronik/actors/kit"
)

// Limits of what is on its way to the collector.
const (
	maxOutbox    = 16 << 20         // bytes that wait
	maxWrite     = 4 << 20          // bytes of one write, unless a single report has more
	writeTimeout = 10 * time.Second // for one write
	minBackoff   = time.Second      // after the first failed write
	maxBackoff   = time.Minute      // after repeated failures
	warnEvery    = 10 * time.Minute // about partial successes

	maxResources = 64 // in one report; clients normally send one
)

// outbox queues reports for the collector, with one write in flight. Only the actor uses it.
type outbox struct {
	collector *exporter // nil: there is none
	metrics   *Metrics
	node      int32

	waiting [][]byte // encoded reports, the oldest first
	bytes   int
	writing int // number of reports in the in-flight write
	cancel  context.CancelFunc
	pause   kit.Timer // nil unless it is backing off
	last    delivered // the result of the last write
	warned  time.Time // when a partial success was last logged
	retries kit.Restarts
}

func newOutbox(options *Options) *outbox {
	o := &outbox{
		metrics: options.Metrics, node: options.Node,
		retries: kit.Restarts{Limit: kit.NoLimit, Min: minBackoff, Max: maxBackoff},
	}
	if options.Collector.Endpoint != "" {
		o.collector = newExporter(options.Collector)
	}
	return o
}

// add takes a report of a client, and drops the oldest ones that do not fit beside it.
func (o *outbox) add(c *kit.Context, id InstanceID, client *Client, report *otlp.MetricsData) {
	if o.collector == nil || len(report.GetResourceMetrics()) == 0 {
		return
	}
	mergeResources(report)
	if len(report.ResourceMetrics) > maxResources {
		o.metrics.lost.Inc()
		return
	}
	for _, one := range report.ResourceMetrics {
		if one.Resource == nil {
			one.Resource = new(resource.Resource)
		}
		o.identify(one.Resource, id, client)
	}
	encoded, err := proto.Marshal(report)
	if err != nil { // it was decoded a moment ago, and all that was added is valid
		panic("BUG: got " + err.Error() + ", want a report that can be encoded")
	}
	o.waiting, o.bytes = append(o.waiting, encoded), o.bytes+len(encoded)
	for o.bytes > maxOutbox && len(o.waiting) > o.writing+1 {
		o.bytes -= len(o.waiting[o.writing])
		o.waiting = slices.Delete(o.waiting, o.writing, o.writing+1)
		o.metrics.lost.Inc()
	}
	o.write(c)
}

// mergeResources merges adjacent entries with the same resource, which Java clients repeat for each metric.
func mergeResources(report *otlp.MetricsData) {
	var joined []*otlp.ResourceMetrics
	for _, one := range report.ResourceMetrics {
		if len(joined) > 0 {
			last := joined[len(joined)-1]
			if last.GetSchemaUrl() == one.GetSchemaUrl() && proto.Equal(last.GetResource(), one.GetResource()) {
				last.ScopeMetrics = append(last.ScopeMetrics, one.GetScopeMetrics()...)
				continue
			}
		}
		joined = append(joined, one)
	}
	report.ResourceMetrics = joined
}

// identify sets the resource attributes that identify the client, and overwrites any that the client has set.
func (o *outbox) identify(about *resource.Resource, id InstanceID, client *Client) {
	attributes := client.attributes(id)
	attributes["principal"], attributes["broker_id"] = client.Principal, fmt.Sprint(o.node)
	about.Attributes = slices.DeleteFunc(about.Attributes, func(one *common.KeyValue) bool {
		_, ours := attributes[one.GetKey()]
		return ours
	})
	for key, value := range kit.InOrder(attributes) {
		about.Attributes = append(about.Attributes, &common.KeyValue{Key: key, Value: &common.AnyValue{
			Value: &common.AnyValue_StringValue{StringValue: strings.ToValidUTF8(value, "")},
		}})
	}
}

// write begins to write what waits, unless a write is under way or has just failed.
func (o *outbox) write(c *kit.Context) {
	if o.writing > 0 || o.pause != nil || len(o.waiting) == 0 {
		return
	}
	var body []byte // Concatenating protobuf messages concatenates their repeated fields.
	for _, one := range o.waiting {
		if o.writing > 0 && len(body)+len(one) > maxWrite {
			break
		}
		body = append(body, one...)
		o.writing++
	}
	ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
	o.cancel = cancel
	go o.collector.write(ctx, c.Self(), body)
}

// onFlush writes again after a pause.
func (o *outbox) onFlush(c *kit.Context) {
	o.pause = nil
	o.write(c)
}

// onDelivered goes on with the next reports, or pauses after a failure.
func (o *outbox) onDelivered(c *kit.Context, m delivered) {
	o.cancel()
	o.logChange(c, m)
	switch {
	case m.err == nil:
		o.retries.Healthy()
		o.metrics.forwarded.Add(float64(o.writing))
		o.metrics.rejected.Add(float64(m.rejected))
		o.dropWritten()
	case m.final:
		o.metrics.lost.Add(float64(o.writing))
		o.dropWritten()
	}
	o.writing = 0
	if m.err == nil {
		o.write(c)
		return
	}
	backoff, _ := o.retries.Failed(c.Now()) // without a limit there is always a next time
	delay := cmp.Or(retryDelay(m.retryAfter, c.Now()), backoff)
	o.pause = c.After(delay, flush{})
}

// logChange logs the result of a write if it is of another kind than the last one. Partial successes may
// alternate with full ones, so they are logged at intervals instead.
func (o *outbox) logChange(c *kit.Context, m delivered) {
	log, name := c.Log(), o.collector.name
	switch {
	case (m.err == nil) == (o.last.err == nil) && m.final == o.last.final:
	case m.err == nil:
		log.Info().Str("collector", name).Msg("metrics of clients are forwarded again")
	case m.final:
		log.Warn().Err(m.err).Str("collector", name).Msg("cannot forward metrics of clients; they are dropped")
	default:
		log.Warn().Err(m.err).Str("collector", name).Msg("cannot forward metrics of clients; retrying")
	}
	o.last = m
	if isPartial := m.rejected > 0 || m.warning != ""; isPartial && c.Now().Sub(o.warned) >= warnEvery {
		o.warned = c.Now()
		log.Warn().Str("collector", name).Int64("rejected_points", m.rejected).Str("reason", m.warning).
			Msg("collector reports a partial success for metrics of clients")
	}
}

// dropWritten removes the reports that were written.
func (o *outbox) dropWritten() {
	for _, one := range o.waiting[:o.writing] {
		o.bytes -= len(one)
	}
	o.waiting = slices.Delete(o.waiting, 0, o.writing)
}

// close ends the write under way.
func (o *outbox) close() {
	if o.cancel != nil {
		o.cancel()
	}
	o.closeConnections()
}

// closeConnections may run on any goroutine.
func (o *outbox) closeConnections() {
	if o.collector != nil {
		o.collector.client.CloseIdleConnections()
	}
}
