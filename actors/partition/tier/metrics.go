package tier

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/bucket"
)

// metrics are named after Kafka's RemoteCopyBytesPerSec and its neighbours. Operators rely on their names.
type metrics struct {
	copied, copies, copyErrors prometheus.Counter
	deletes, deleteErrors      prometheus.Counter
	up                         prometheus.Gauge
	byTopic                    [len(topicSum{}.values)]*prometheus.GaugeVec
	shown, noted               map[string]bool // topics exported before this tick, and during it
}

func newMetrics(registerer prometheus.Registerer) *metrics {
	counter := func(name, help string) prometheus.Counter {
		return kit.Registered(registerer, prometheus.NewCounter(prometheus.CounterOpts{Name: name, Help: help}))
	}
	gauge := func(name, help string) *prometheus.GaugeVec {
		options := prometheus.GaugeOpts{Name: name, Help: help + ", by topic; of partitions that are led here."}
		vector := kit.Registered(registerer, prometheus.NewGaugeVec(options, []string{"topic"}))
		vector.Reset() // a predecessor's topics may be gone
		return vector
	}
	m := &metrics{
		copied:       counter("chronik_remote_copy_bytes_total", "Bytes of records uploaded to the bucket."),
		copies:       counter("chronik_remote_copy_requests_total", "Uploads of segments that were begun."),
		copyErrors:   counter("chronik_remote_copy_errors_total", "Uploads of segments that have failed."),
		deletes:      counter("chronik_remote_delete_requests_total", "Removals of objects that were begun."),
		deleteErrors: counter("chronik_remote_delete_errors_total", "Removals of objects that have failed."),
		up: kit.Registered(registerer, prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "chronik_remote_up", Help: "0 while uploads to the bucket fail, else 1."})),
		byTopic: [...]*prometheus.GaugeVec{
			gauge("chronik_remote_copy_lag_bytes", "Bytes that are not uploaded"),
			gauge("chronik_remote_copy_lag_segments", "Closed segments that are not uploaded"),
			gauge("chronik_remote_log_size_bytes", "Bytes in the bucket"),
			gauge("chronik_remote_log_metadata_count", "Segments in the bucket"),
		},
		noted: map[string]bool{},
	}
	m.up.Set(1)
	return m
}

// topicSum adds up partitions, in the order of metrics.byTopic.
type topicSum struct {
	values [4]int64
	any    bool
}

func (s *topicSum) add(replica *partition.Replica) {
	view, config := replica.View(), replica.Config()
	s.any = s.any || config.Tiered
	if config.Log.Uploads {
		bytes, segments := view.Unsent()
		s.values[0] += bytes
		s.values[1] += int64(segments)
	}
	s.values[2] += view.Remote().Bytes
	s.values[3] += int64(len(view.Remote().Segments))
}

// note shows the sums of a topic.
func (m *metrics) note(topic string, sum topicSum) {
	if !sum.any {
		return
	}
	m.noted[topic] = true
	for i, vector := range m.byTopic {
		vector.WithLabelValues(topic).Set(float64(sum.values[i]))
	}
}

// forgetOthers ends a tick. It removes the series of the topics that note has not seen during the tick.
func (m *metrics) forgetOthers() {
	for topic := range m.shown {
		for _, vector := range m.byTopic {
			if !m.noted[topic] {
				vector.DeleteLabelValues(topic)
			}
		}
	}
	m.shown, m.noted = m.noted, map[string]bool{}
}

// Counter returns a bucket.Options.Count function that exports requests, errors and bytes as metrics.
func Counter(registerer prometheus.Registerer) func(operation string, bytes int64, err error) {
	vector := func(name, help string) *prometheus.CounterVec {
		options := prometheus.CounterOpts{Name: name, Help: help + ", by operation: get, put, list, delete."}
		return kit.Registered(registerer, prometheus.NewCounterVec(options, []string{"operation"}))
	}
	requests := vector("chronik_bucket_requests_total", "Requests to the bucket")
	failures := vector("chronik_bucket_errors_total", "Requests to the bucket that have failed")
	moved := vector("chronik_bucket_bytes_total", "Bytes of objects moved to and from the bucket")
	return func(operation string, bytes int64, err error) {
		requests.WithLabelValues(operation).Inc()
		moved.WithLabelValues(operation).Add(float64(bytes))
		if err != nil && !errors.Is(err, bucket.ErrExists) && !errors.Is(err, bucket.ErrMissing) {
			failures.WithLabelValues(operation).Inc()
		}
	}
}
