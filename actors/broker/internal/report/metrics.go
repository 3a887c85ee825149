package report

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

var problemsMetric = prometheus.NewDesc("chronik_cluster_problems",
	"Problems that cluster status lists, by what they cost clients.", []string{"cost"}, nil)

// Describe implements prometheus.Collector.
func (r *Reporter) Describe(to chan<- *prometheus.Desc) { to <- problemsMetric }

// Collect implements prometheus.Collector.
func (r *Reporter) Collect(to chan<- prometheus.Metric) {
	status := r.Status()
	status.ClusterStatus = r.Cluster()
	counts := map[admin.Cost]int{admin.Degraded: len(admin.MergeAlarms(&status))}
	for _, cost := range admin.Costs {
		to <- prometheus.MustNewConstMetric(problemsMetric, prometheus.GaugeValue, float64(counts[cost]), string(cost))
	}
}
