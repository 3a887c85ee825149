package sharepartition

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/kit"
)

// Metrics covers all share-partitions of a node. Operators rely on the metric names. A nil *Metrics records
// nothing.
type Metrics struct {
	acquisitions    prometheus.Counter
	outcomes        [len(outcomeNames)]prometheus.Counter
	locks           prometheus.Counter
	sessions        prometheus.Counter
	inflightRecords prometheus.Gauge
}

// outcomeNames are the label values, indexed by window.AckType.
var outcomeNames = [...]string{"gap", "accept", "release", "reject", "renew"}

// NewMetrics returns the metrics of a node.
func NewMetrics(registerer prometheus.Registerer) *Metrics {
	counter := func(name, help string) prometheus.Counter {
		return kit.Registered(registerer, prometheus.NewCounter(prometheus.CounterOpts{Name: name, Help: help}))
	}
	m := &Metrics{
		acquisitions: counter("chronik_share_records_delivered_total",
			"Records delivered to share consumers, including redeliveries."),
		locks: counter("chronik_share_records_expired_total",
			"Records whose acquisition lock expired before a share consumer acknowledged them."),
		sessions: counter("chronik_share_records_abandoned_total",
			"Records that were still acquired when their share session closed."),
		inflightRecords: kit.Registered(registerer, prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "chronik_share_records_in_flight",
			Help: "Records delivered to share consumers and not yet accepted or archived.",
		})),
	}
	outcomes := kit.Registered(registerer, prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "chronik_share_records_acknowledged_total",
		Help: "Records that share consumers have acknowledged, by outcome.",
	}, []string{"outcome"}))
	for i, name := range outcomeNames {
		m.outcomes[i] = outcomes.WithLabelValues(name)
	}
	return m
}

func (m *Metrics) delivered(ranges []window.Range) {
	if m != nil {
		m.acquisitions.Add(float64(window.Count(ranges)))
	}
}

func (m *Metrics) acknowledged(all []window.Acknowledgement) {
	if m == nil {
		return
	}
	for _, one := range all {
		m.outcomes[one.Type].Add(float64(one.Last-one.First) + 1)
	}
}

func (m *Metrics) expired(records int) {
	if m != nil {
		m.locks.Add(float64(records))
	}
}

func (m *Metrics) left(records int) {
	if m != nil {
		m.sessions.Add(float64(records))
	}
}

// inFlight changes one share-partition's contribution to the in-flight gauge from before to now.
func (m *Metrics) inFlight(before *atomic.Int64, now int) {
	if m != nil && before.Load() != int64(now) {
		m.inflightRecords.Add(float64(int64(now) - before.Swap(int64(now))))
	}
}
