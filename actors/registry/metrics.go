package registry

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Meter registers the metrics of the store.
func (s *Store) Meter(registerer prometheus.Registerer) {
	factory := promauto.With(registerer)
	gauge := func(name, help string, value func(Status) int) {
		factory.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help},
			func() float64 { return float64(value(s.Status())) })
	}
	counter := func(name, help string, value func() uint64) {
		factory.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help},
			func() float64 { return float64(value()) })
	}
	gauge("chronik_registry_ready", "1 if the schema registry has read its topic and found no problem.",
		func(status Status) int {
			if status.Ready {
				return 1
			}
			return 0
		})
	gauge("chronik_registry_subjects", "Subjects in the schema registry.",
		func(status Status) int { return status.Counts.Subjects })
	gauge("chronik_registry_versions", "Versions of all subjects in the schema registry.",
		func(status Status) int { return status.Counts.Versions })
	gauge("chronik_registry_schemas", "Schema ids in the schema registry.",
		func(status Status) int { return status.Counts.Schemas })
	counter("chronik_registry_writes_total", "Changes of the schema registry that this node has stored.",
		s.writes.Load)
	counter("chronik_registry_conflicts_total", "Changes that were computed again because another came first.",
		s.conflicts.Load)
}
