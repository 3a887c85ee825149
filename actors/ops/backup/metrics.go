package backup

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Metrics describe the backups as a node knows them. They outlive the actor.
type Metrics struct {
	success, interval                      prometheus.Gauge
	verified, verifyFailed, verifyInterval prometheus.Gauge
	failures, verifyFailures               prometheus.Counter
}

// NewMetrics registers the metrics.
func NewMetrics(registry prometheus.Registerer) *Metrics {
	gauge := func(name, help string) prometheus.Gauge {
		return promauto.With(registry).NewGauge(prometheus.GaugeOpts{Name: name, Help: help})
	}
	counter := func(name, help string) prometheus.Counter {
		return promauto.With(registry).NewCounter(prometheus.CounterOpts{Name: name, Help: help})
	}
	return &Metrics{
		success: gauge("chronik_backup_last_success_timestamp_seconds",
			"When the newest complete backup that this node has seen was written, 0 if it has seen none; the "+
				"highest of all nodes counts."),
		interval: gauge("chronik_backup_interval_seconds", "The setting remote.backup_interval; 0 if unlimited."),
		failures: counter("chronik_backup_failures_total", "Backups that this node could not write."),
		verified: gauge("chronik_backup_last_verification_timestamp_seconds",
			"When the newest backup was last verified, at any node and with any result; 0 if it never was."),
		verifyFailed: gauge("chronik_backup_verification_failed",
			"1 while the newest backup is known not to restore whole, or this node cannot verify it."),
		verifyInterval: gauge("chronik_backup_verify_interval_seconds",
			"The setting remote.verify_interval; 0 if unlimited."),
		verifyFailures: counter("chronik_backup_verification_failures_total",
			"Verifications at this node that found a problem or could not be finished."),
	}
}

func (m *Metrics) observe(health *Health, cannotVerify bool, interval, verifyInterval time.Duration) {
	if newest := health.Newest; newest != nil && len(newest.Unsaved) == 0 {
		m.success.Set(float64(newest.Time.UnixMilli()) / 1000)
	}
	verified, failed := 0.0, 0.0
	if v := health.Verification; v != nil && !v.Time.IsZero() {
		verified = float64(v.Time.UnixMilli()) / 1000
	}
	if health.Damaged || cannotVerify {
		failed = 1
	}
	m.verified.Set(verified)
	m.verifyFailed.Set(failed)
	m.interval.Set(max(0, interval.Seconds()))
	m.verifyInterval.Set(max(0, verifyInterval.Seconds()))
}
