package kit

import (
	"context"
	"errors"
	"fmt"
	"runtime/pprof"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
)

// metrics counts by kind of actor, never by actor: kinds are few and fixed in the code.
type metrics struct {
	live        *prometheus.GaugeVec
	failures    *prometheus.CounterVec
	refused     *prometheus.CounterVec
	deadLetters *prometheus.CounterVec
	slow        *prometheus.CounterVec
	hangs       *prometheus.CounterVec

	mu    sync.RWMutex
	kinds map[string]*kind
}

// kind holds the counters of one kind, looked up once per actor.
type kind struct {
	live        prometheus.Gauge
	failures    prometheus.Counter
	refused     prometheus.Counter
	deadLetters prometheus.Counter
	slow        prometheus.Counter
	hangs       prometheus.Counter
	labels      context.Context // pprof labels that attribute CPU time to the kind
}

func newMetrics(registerer prometheus.Registerer) *metrics {
	counter := func(name, help string) *prometheus.CounterVec {
		options := prometheus.CounterOpts{Name: name, Help: help}
		return Registered(registerer, prometheus.NewCounterVec(options, []string{"kind"}))
	}
	return &metrics{
		live: Registered(registerer, prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "chronik_actors", Help: "Actors that are alive, by kind."}, []string{"kind"})),
		failures: counter("chronik_actor_failures_total", "Actors that panicked, by kind."),
		refused: counter("chronik_actor_refused_total",
			"Requests that were refused because their actor was gone, by kind."),
		deadLetters: counter("chronik_actor_dead_letters_total",
			"Messages to actors that were gone, by kind; requests are counted as refused."),
		slow: counter("chronik_actor_slow_total",
			"Messages that took an actor longer than limits.hold_time, by kind."),
		hangs: counter("chronik_actor_hangs_total",
			"Actors that made no progress for limits.hang_time, by kind."),
		kinds: make(map[string]*kind),
	}
}

// Registered registers collector and returns it. If an equal collector is already registered, it returns that
// one instead, so counts continue when several systems share a registry or a failed actor is rebuilt. A nil
// registerer registers nothing. Any other registration error causes a panic.
func Registered[C prometheus.Collector](registerer prometheus.Registerer, collector C) C {
	if registerer == nil {
		return collector
	}
	err := registerer.Register(collector)
	var taken prometheus.AlreadyRegisteredError
	switch {
	case err == nil:
		return collector
	case errors.As(err, &taken):
		if existing, ok := taken.ExistingCollector.(C); ok {
			return existing
		}
	}
	panic(fmt.Sprintf("BUG: got %v, want a registry without other metrics of these names", err))
}

// kind returns the counters for an actor of this name.
func (m *metrics) kind(name string) *kind {
	name = kindOf(name)
	m.mu.RLock()
	k := m.kinds[name]
	m.mu.RUnlock()
	if k != nil {
		return k
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if k = m.kinds[name]; k == nil {
		k = &kind{
			live:        m.live.WithLabelValues(name),
			failures:    m.failures.WithLabelValues(name),
			refused:     m.refused.WithLabelValues(name),
			deadLetters: m.deadLetters.WithLabelValues(name),
			slow:        m.slow.WithLabelValues(name),
			hangs:       m.hangs.WithLabelValues(name),
			labels:      pprof.WithLabels(context.Background(), pprof.Labels("actor", name)),
		}
		m.kinds[name] = k
	}
	return k
}
