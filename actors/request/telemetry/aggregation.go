package telemetry

import (
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	otlp "go.opentelemetry.io/proto/otlp/metrics/v1"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// Bounds of what /metrics shows of reports.
const (
	maxVersions = 16
	maxMetrics  = 400       // a producer and a consumer in Java have 200 together
	maxName     = 128       // bytes of a name or a version
	idleTimeout = time.Hour // after which an idle client version may be evicted
)

// Metrics exposes aggregated client telemetry to Prometheus. It outlives the actor, which is its only writer.
// Nodes in one process may share it.
type Metrics struct {
	cells     sync.Map // series → *cell
	counters  *prometheus.Desc
	measured  *prometheus.Desc
	pushes    *prometheus.CounterVec
	leftOut   prometheus.Counter
	forwarded prometheus.Counter
	lost      prometheus.Counter
	rejected  prometheus.Counter
	instances prometheus.Gauge
}

// series identifies one aggregated time series.
type series struct {
	version
	metric  string
	counter bool // a sum of differences; else measurements
}

// version is a client software name with its version.
type version struct{ software, number string }

// cell adds up a series.
type cell struct {
	sum   atomic.Uint64 // the bits of a float64
	count atomic.Uint64
}

func (c *cell) add(value float64, count uint64) {
	for {
		old := c.sum.Load()
		if c.sum.CompareAndSwap(old, math.Float64bits(math.Float64frombits(old)+value)) {
			break
		}
	}
	c.count.Add(count)
}

// NewMetrics registers the metrics with a registry, which may be nil.
func NewMetrics(registry prometheus.Registerer) *Metrics {
	counter := func(name, help string) prometheus.Counter {
		return kit.Registered(registry, prometheus.NewCounter(prometheus.CounterOpts{Name: name, Help: help}))
	}
	labels := []string{"software", "version", "metric"}
	return kit.Registered(registry, &Metrics{
		counters: prometheus.NewDesc("chronik_client_counters_total",
			"What clients of a software and version have counted since the node started, by the name of the metric.",
			labels, nil),
		measured: prometheus.NewDesc("chronik_client_measurements",
			"What they have measured: the sum of all reported values and their number.", labels, nil),
		pushes: kit.Registered(registry, prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "chronik_client_reports_total", Help: "Reports of clients about themselves, by result.",
		}, []string{"result"})),
		leftOut: counter("chronik_client_values_left_out_total",
			"Reported values that are not in the sums: cumulative ones, and those of too many versions or metrics."),
		forwarded: counter("chronik_client_reports_forwarded_total", "Reports that the collector has taken."),
		lost:      counter("chronik_client_reports_lost_total", "Reports that could not be forwarded."),
		rejected: counter("chronik_client_points_rejected_total",
			"Data points that the collector has rejected in reports that it has taken."),
		instances: kit.Registered(registry, prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "chronik_client_instances", Help: "Clients that have asked this node lately what to report."})),
	})
}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(to chan<- *prometheus.Desc) {
	to <- m.counters
	to <- m.measured
}

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(to chan<- prometheus.Metric) {
	m.cells.Range(func(key, value any) bool {
		of, one := key.(series), value.(*cell)
		sum, labels := math.Float64frombits(one.sum.Load()), []string{of.software, of.number, of.metric}
		if of.counter {
			to <- prometheus.MustNewConstMetric(m.counters, prometheus.CounterValue, sum, labels...)
		} else {
			to <- prometheus.MustNewConstSummary(m.measured, one.count.Load(), sum, nil, labels...)
		}
		return true
	})
}

// pushed counts a report.
func (m *Metrics) pushed(code protocol.Code) { m.pushes.WithLabelValues(code.String()).Inc() }

// sums adds up reports, within the bounds. It belongs to the actor.
type sums struct {
	metrics  *Metrics
	versions map[version]*summed
}

// summed is what clients of one version have reported.
type summed struct {
	lastSeen time.Time
	cells    map[series]*cell
}

// newSums resumes from the series that a previous instance of the actor has left in metrics.
func newSums(metrics *Metrics, now time.Time) *sums {
	s := &sums{metrics: metrics, versions: make(map[version]*summed)}
	metrics.cells.Range(func(key, value any) bool {
		of := key.(series)
		if into := s.of(of.version, now); into != nil {
			into.cells[of] = value.(*cell)
		}
		return true
	})
	return s
}

// add adds a report of a client.
func (s *sums) add(client *Client, report *otlp.MetricsData, now time.Time) {
	of := version{bounded(client.Software), bounded(client.SoftwareVersion)}
	into := s.of(of, now)
	for _, resource := range report.GetResourceMetrics() {
		for _, scope := range resource.GetScopeMetrics() {
			for _, metric := range scope.GetMetrics() {
				for _, one := range valuesOf(metric) {
					if !s.addValue(into, of, metric.GetName(), one) {
						s.metrics.leftOut.Inc()
					}
				}
			}
		}
	}
}

// of returns the aggregates of a client version, or nil if maxVersions other versions are active.
func (s *sums) of(one version, now time.Time) *summed {
	known := s.versions[one]
	if known == nil {
		if len(s.versions) >= maxVersions && !s.evictIdle(now) {
			return nil
		}
		known = &summed{cells: make(map[series]*cell)}
		s.versions[one] = known
	}
	known.lastSeen = now
	return known
}

// evictIdle removes one client version that has been idle for idleTimeout, and reports whether it found one.
func (s *sums) evictIdle(now time.Time) bool {
	for one, known := range s.versions {
		if now.Sub(known.lastSeen) >= idleTimeout {
			for of := range known.cells {
				s.metrics.cells.Delete(of)
			}
			delete(s.versions, one)
			return true
		}
	}
	return false
}

func (s *sums) addValue(into *summed, of version, name string, one value) bool {
	if into == nil || !one.usable() || name == "" || len(name) > maxName {
		return false
	}
	key := series{of, name, one.counter}
	known := into.cells[key]
	if known == nil {
		if len(into.cells) >= maxMetrics {
			return false
		}
		shown, _ := s.metrics.cells.LoadOrStore(key, new(cell))
		known = shown.(*cell)
		into.cells[key] = known
	}
	known.add(one.sum, one.count)
	return true
}

// bounded truncates a client-supplied label value to maxName bytes of valid UTF-8.
func bounded(text string) string { return strings.ToValidUTF8(text[:min(len(text), maxName)], "") }
