package cleaner

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/kit"
)

// metrics are the metrics of the cleaner. Operators rely on their names.
type metrics struct {
	done, failed, bytes, removed prometheus.Counter
	due, running, backlog        prometheus.Gauge
}

func newMetrics(registerer prometheus.Registerer) *metrics {
	counter := func(name, help string) prometheus.Counter {
		return kit.Registered(registerer, prometheus.NewCounter(prometheus.CounterOpts{Name: name, Help: help}))
	}
	gauge := func(name, help string) prometheus.Gauge {
		return kit.Registered(registerer, prometheus.NewGauge(prometheus.GaugeOpts{Name: name, Help: help}))
	}
	return &metrics{
		done:   counter("chronik_compactions_total", "Logs compacted."),
		failed: counter("chronik_compactions_failed_total", "Compactions that ended with an error."),
		bytes: counter("chronik_compaction_bytes_total",
			"Bytes that compaction has read and written."),
		removed: counter("chronik_compaction_records_removed_total",
			"Records that compaction has removed."),
		due:     gauge("chronik_compactions_due", "Logs that were due for compaction at the last check."),
		running: gauge("chronik_compactions_running", "Logs that are being compacted."),
		backlog: gauge("chronik_compaction_backlog_bytes",
			"Uncompacted bytes of the logs that are due, less what running compactions have done."),
	}
}
