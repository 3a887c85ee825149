package sharepartition

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/shares/window"
)

// Metrics are the metrics of all share groups whose partitions are led here. Operators rely on the names. Nil
// keeps none.
type Metrics struct {
	acquisitions prometheus.Counter
	outcomes     [len(outcomeNames)]prometheus.Counter
	locks        prometheus.Counter
	sessions     prometheus.Counter
	flying       prometheus.Gauge
}

// outcomeNames are the labels, by window.Outcome.
var outcomeNames = [...]string{"gap", "accept", "release", "reject", "renew"}

// NewMetrics returns the metrics of a node.
func NewMetrics(registerer prometheus.Registerer) *Metrics {
	counter := func(name, help string) prometheus.Counter {
		return kit.Registered(registerer, prometheus.NewCounter(prometheus.CounterOpts{Name: name, Help: help}))
	}
	m := &Metrics{
		acquisitions: counter("chronik_share_records_delivered_total",
			"Records handed out to workers of share groups, each as often as it was."),
		locks: counter("chronik_share_records_expired_total",
			"Records whose worker in a share group did not acknowledge them in time."),
		sessions: counter("chronik_share_records_abandoned_total",
			"Records that workers of share groups had in hand when they left."),
		flying: kit.Registered(registerer, prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "chronik_share_records_in_flight",
			Help: "Records that were handed out to workers of share groups and are not done with.",
		})),
	}
	outcomes := kit.Registered(registerer, prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "chronik_share_records_acknowledged_total",
		Help: "Records that workers of share groups have acknowledged, by outcome.",
	}, []string{"outcome"}))
	for i, name := range outcomeNames {
		m.outcomes[i] = outcomes.WithLabelValues(name)
	}
	return m
}

func (m *Metrics) delivered(ranges []window.Range) {
	if m == nil {
		return
	}
	records := 0
	for _, one := range ranges {
		records += int(one.Last-one.First) + 1
	}
	m.acquisitions.Add(float64(records))
}

func (m *Metrics) acknowledged(all []window.Acknowledgement) {
	if m == nil {
		return
	}
	for _, one := range all {
		m.outcomes[one.Outcome].Add(float64(one.Last-one.First) + 1)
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

// inFlight counts the records of one more, or less, share-partition.
func (m *Metrics) inFlight(before *int, now int) {
	if m != nil && *before != now {
		m.flying.Add(float64(now - *before))
		*before = now
	}
}
