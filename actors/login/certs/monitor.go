package certs

import (
	"math"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
)

// Metrics are shared by the monitors of a node.
type Metrics struct{ ends, refused *prometheus.GaugeVec }

// NewMetrics registers the metrics.
func NewMetrics(registerer prometheus.Registerer) *Metrics {
	gauge := func(name, help string) *prometheus.GaugeVec {
		options := prometheus.GaugeOpts{Name: name, Help: help}
		return kit.Registered(registerer, prometheus.NewGaugeVec(options, []string{"listener"}))
	}
	return &Metrics{
		ends: gauge("chronik_certificate_end_timestamp_seconds",
			"When the first certificate of the listener's chain, or of a CA file, expires, in seconds since 1970."),
		refused: gauge("chronik_tls_renewal_refused",
			"1 while changed certificate files of the listener cannot be used, and the earlier ones stay in use."),
	}
}

// Monitor examines files regularly, and reports their Status in the log and in the metrics. Any goroutine
// may use it.
type Monitor struct {
	name    string
	log     zerolog.Logger
	metrics *Metrics // may be nil
	timer   *time.Timer

	mu     sync.Mutex
	status Status
	closed bool
}

func newMonitor(options *Options) *Monitor {
	log := options.Log.With().Str("listener", options.Listener).Logger()
	return &Monitor{name: options.Listener, log: log, metrics: options.Metrics}
}

// Name returns Options.Listener.
func (m *Monitor) Name() string { return m.name }

// Status returns the result of the last examination.
func (m *Monitor) Status() Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.status
}

// Close ends the examinations and removes the metrics. Connections go on.
func (m *Monitor) Close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	m.timer.Stop()
	if m.metrics != nil {
		m.metrics.refused.DeleteLabelValues(m.name)
		for _, one := range m.status.Expiries {
			m.metrics.ends.DeleteLabelValues(one.Name)
		}
	}
}

// start calls examine every idlePollInterval, on a goroutine of the timer.
func (m *Monitor) start(examine func()) {
	m.timer = time.AfterFunc(math.MaxInt64, func() {
		defer func() {
			if reason := recover(); reason != nil {
				m.log.Error().Interface("panic", reason).Msg("certificates are not looked after any more")
			}
		}()
		examine()
		m.mu.Lock()
		defer m.mu.Unlock()
		if !m.closed {
			m.timer.Reset(idlePollInterval)
		}
	})
	m.timer.Reset(idlePollInterval) // The function uses m.timer, so it must not run before that is set.
}

// publish replaces the status, and logs what is new in it.
func (m *Monitor) publish(status Status) {
	before := m.swap(status)
	for _, text := range status.Problems {
		if !slices.Contains(before.Problems, text) {
			m.log.Error().Str("error", text).Msg("a certificate in use is not valid; connections that need it fail")
		}
	}
	for _, text := range status.Warnings {
		if !slices.Contains(before.Warnings, text) {
			m.log.Warn().Str("reason", text).Msg("a certificate needs attention")
		}
	}
	if status.Refused != "" && status.Refused != before.Refused {
		m.log.Warn().Str("error", status.Refused).Time("in_use_until", status.Expiries[0].Ends).
			Msg("changed certificate files cannot be used; the earlier certificate stays in use")
	}
}

func (m *Monitor) swap(status Status) (before Status) {
	m.mu.Lock()
	defer m.mu.Unlock()
	before, m.status = m.status, status
	if m.metrics == nil || m.closed {
		return before
	}
	for _, one := range status.Expiries {
		m.metrics.ends.WithLabelValues(one.Name).Set(float64(one.Ends.Unix()))
	}
	refused := 0.0
	if status.Refused != "" {
		refused = 1
	}
	m.metrics.refused.WithLabelValues(m.name).Set(refused)
	return before
}
