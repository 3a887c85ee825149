package remotefetch

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/kit"
)

// metrics are named after Kafka's RemoteFetchBytesPerSec and its neighbours. Operators rely on their names.
type metrics struct {
	bytes, requests, errors prometheus.Counter
	cached                  prometheus.Gauge
}

func newMetrics(registerer prometheus.Registerer) *metrics {
	counter := func(name, help string) prometheus.Counter {
		return kit.Registered(registerer, prometheus.NewCounter(prometheus.CounterOpts{Name: name, Help: help}))
	}
	return &metrics{
		bytes:    counter("chronik_remote_fetch_bytes_total", "Bytes fetched from the bucket for readers."),
		requests: counter("chronik_remote_fetch_requests_total", "Downloads of parts and indexes."),
		errors:   counter("chronik_remote_fetch_errors_total", "Downloads that failed, or came changed."),
		cached: kit.Registered(registerer, prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "chronik_remote_cache_bytes", Help: "Bytes from the bucket in the cache on the disk."})),
	}
}
