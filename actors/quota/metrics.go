package quota

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
)

// metrics are the counters of one quota key.
type metrics struct {
	throttled prometheus.Counter
	seconds   prometheus.Counter
}

func (q *Manager) register(registry prometheus.Registerer) {
	const namespace, quota = "chronik", "quota"
	throttled := prometheus.NewCounterVec(prometheus.CounterOpts{
		Namespace: namespace, Name: "throttled_total",
		Help: "Requests, and new connections, whose client has to wait since a quota is used up.",
	}, []string{quota})
	seconds := prometheus.NewCounterVec(prometheus.CounterOpts{
		Namespace: namespace, Name: "throttled_seconds_total", Help: "Time that clients were told to wait.",
	}, []string{quota})
	for k := range keys {
		name := k.String()
		q.metrics[k] = metrics{throttled.WithLabelValues(name), seconds.WithLabelValues(name)}
	}
	if registry != nil {
		registry.MustRegister(throttled, seconds, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Namespace: namespace, Name: "quota_meters", Help: "Users, client ids and hosts whose use is measured.",
		}, func() float64 { return float64(q.table.len()) }))
	}
}

// Throttled records in the metrics that a client was throttled for wait.
func (q *Manager) Throttled(k quotas.Key, wait time.Duration) {
	q.metrics[k].throttled.Inc()
	q.metrics[k].seconds.Add(wait.Seconds())
}
