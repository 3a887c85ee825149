package sorter

import "github.com/prometheus/client_golang/prometheus"

// metrics are the metrics of the sorter. Operators rely on their names.
type metrics struct {
	kept, dead, oldestDead, eraseAfter, backlog prometheus.Gauge
	sorted, freed                               prometheus.Counter
}

func newMetrics(registerer prometheus.Registerer) *metrics {
	m := &metrics{
		kept: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "chronik_wal_kept_bytes", Help: "Bytes of write-ahead log files that are kept for their records."}),
		dead: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "chronik_wal_dead_bytes", Help: "Bytes of the kept files that no partition needs."}),
		oldestDead: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "chronik_oldest_dead_bytes_age_seconds",
			Help: "Upper bound on the time since the deletion of any bytes that are still on the disk."}),
		eraseAfter: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "chronik_erase_after_seconds", Help: "The deadline of deleted bytes, storage.erase_after."}),
		backlog: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "chronik_sort_backlog_bytes", Help: "Bytes in the write-ahead log that are due to be sorted."}),
		sorted: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "chronik_sorted_bytes_total", Help: "Bytes copied from the write-ahead log into segment files."}),
		freed: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "chronik_wal_freed_files_total", Help: "Kept write-ahead log files that were deleted or reused."}),
	}
	if registerer != nil {
		registerer.MustRegister(m.kept, m.dead, m.oldestDead, m.eraseAfter, m.backlog, m.sorted, m.freed)
	}
	return m
}
