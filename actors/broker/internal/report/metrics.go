package report

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

var (
	problemsMetric = prometheus.NewDesc("chronik_cluster_problems",
		"Problems that cluster status lists, by what they cost clients.", []string{"cost"}, nil)
	gradeMetric = prometheus.NewDesc("chronik_health_grade",
		"Grade of each node that is alive: 0 healthy, 1 probation, 2 partly linked, 3 impaired, 4 stalled.",
		[]string{"peer"}, nil)
	lapsesMetric = prometheus.NewDesc("chronik_health_lapses",
		"How often that node was unhealthy or frozen, without an hour of health in between.", []string{"peer"}, nil)
	replicasMetric = prometheus.NewDesc("chronik_dir_replicas",
		"Replicas of partitions in each directory of data_dirs.", []string{"dir"}, nil)
	transactionAgeMetric = prometheus.NewDesc("chronik_oldest_open_transaction_age_seconds",
		"For how long this node has seen the oldest open transaction of the partitions that it leads; 0 if none.",
		nil, nil)
	growingMetric = prometheus.NewDesc("chronik_backlog_growing",
		"Storage shards of this node whose backlog of sorting or of compaction keeps growing.",
		[]string{"work"}, nil)
)

// Describe implements prometheus.Collector.
func (r *Reporter) Describe(to chan<- *prometheus.Desc) {
	to <- problemsMetric
	to <- gradeMetric
	to <- lapsesMetric
	to <- replicasMetric
	to <- transactionAgeMetric
	to <- growingMetric
	to <- tenantUsageMetric
	to <- tenantLimitMetric
}

// diagnosed returns the status with its list of problems.
func (r *Reporter) diagnosed() admin.Status {
	status := r.statusWithoutTraffic()
	status.ClusterStatus = r.Cluster()
	status.Diagnose()
	return status
}

// Collect implements prometheus.Collector. It waits for no actor, disk or peer.
func (r *Reporter) Collect(to chan<- prometheus.Metric) {
	gauge := func(metric *prometheus.Desc, value int, label string) {
		to <- prometheus.MustNewConstMetric(metric, prometheus.GaugeValue, float64(value), label)
	}
	to <- prometheus.MustNewConstMetric(transactionAgeMetric, prometheus.GaugeValue,
		r.transactions.oldestAge().Seconds())
	r.collectTenants(to)
	sorting, compaction := r.backlogAlarms()
	gauge(growingMetric, len(sorting), workSorting)
	gauge(growingMetric, len(compaction), workCompaction)
	status, counts := r.diagnosed(), map[admin.Cost]int{}
	for _, alarm := range status.Alarms {
		counts[alarm.Cost]++
	}
	for _, cost := range admin.Costs {
		gauge(problemsMetric, counts[cost], string(cost))
	}
	for _, disk := range status.Disks {
		gauge(replicasMetric, disk.Replicas, disk.Path)
	}
	for _, node := range status.Health {
		if id := strconv.Itoa(int(node.ID)); r.Alive(node.ID) {
			gauge(gradeMetric, int(node.Grade), id)
			gauge(lapsesMetric, node.Lapses, id)
		}
	}
}
