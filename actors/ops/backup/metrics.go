package backup

import "github.com/prometheus/client_golang/prometheus"

// Metrics count the backups of a node. They outlive the actor.
type Metrics struct {
	success  prometheus.Gauge
	failures prometheus.Counter
}

// NewMetrics registers the metrics.
func NewMetrics(registry prometheus.Registerer) *Metrics {
	m := &Metrics{
		success: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "chronik_backup_last_success_timestamp_seconds",
			Help: "When this node last wrote a backup, 0 if it has not; the highest of all nodes counts.",
		}),
		failures: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "chronik_backup_failures_total", Help: "Backups that this node could not write.",
		}),
	}
	registry.MustRegister(m.success, m.failures)
	return m
}
