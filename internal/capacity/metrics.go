package capacity

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"
)

var (
	limitMetric = prometheus.NewDesc("chronik_capacity_limit_bytes",
		"The value of limits.state_memory that this node applies; absent if there is no limit.", nil, nil)
	bytesMetric = prometheus.NewDesc("chronik_capacity_used_bytes",
		"Memory that counts towards limits.state_memory, by resource.", []string{"resource"}, nil)
	refusedMetric = prometheus.NewDesc("chronik_capacity_refused_total",
		"Requests refused here for limits.state_memory, by resource; the controller refuses replicas.",
		[]string{"resource"}, nil)
	nearMetric = prometheus.NewDesc("chronik_capacity_near_limit_ratio",
		"The used part of each limit that is near, with its largest user: a topic, a prefix of ids, or an address.",
		[]string{"setting", "resource", "user"}, nil)
)

// Describe implements prometheus.Collector.
func (a *Account) Describe(to chan<- *prometheus.Desc) {
	to <- limitMetric
	to <- bytesMetric
	to <- refusedMetric
	to <- nearMetric
}

// Collect implements prometheus.Collector.
func (a *Account) Collect(to chan<- prometheus.Metric) {
	if a.memory != Unlimited {
		to <- prometheus.MustNewConstMetric(limitMetric, prometheus.GaugeValue, float64(a.memory))
	}
	a.mu.Lock()
	usages := a.usages
	a.mu.Unlock()
	for r := range NumResources {
		to <- prometheus.MustNewConstMetric(bytesMetric, prometheus.GaugeValue, float64(usages[r].Bytes), r.label())
		to <- prometheus.MustNewConstMetric(refusedMetric, prometheus.CounterValue, float64(usages[r].refused),
			r.label())
	}
	for _, near := range a.NearLimits() {
		if len(near.Largest) == 0 {
			continue
		}
		largest := near.Largest[0]
		to <- prometheus.MustNewConstMetric(nearMetric, prometheus.GaugeValue, near.Ratio, near.Setting,
			largest.Resource.label(), strings.ToValidUTF8(largest.User, "\uFFFD"))
	}
}

func (r Resource) label() string { return strings.ReplaceAll(r.String(), " ", "_") }
