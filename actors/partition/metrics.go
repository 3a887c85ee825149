package partition

import (
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Traffic counts the bytes and records that are produced to and fetched from the topics on this node.
// Prometheus keeps each series for weeks, so the cardinality is bounded: the first maxTopicSeries topics
// with traffic on a node get their own series until they are deleted, and all others share one.
//
// A replica looks its counters up once. They never decrease while the topic exists, whatever happens to its
// replicas: Prometheus takes a decrease for a counter reset, and would count everything twice.
type Traffic struct {
	topics sync.Map // name → *topicCounts
	count  atomic.Int64
	others topicCounts
}

const (
	// maxTopicSeries is how many topics have series of their own.
	maxTopicSeries = 1000
	// otherTopics stands for the others; no topic can have such a name.
	otherTopics = "(other topics)"
)

// topicCounts holds the counters of a topic. They are sharded by partition, so that CPUs that serve
// different partitions do not contend.
type topicCounts [8]counts

// counts is one shard of the counters, padded to a CPU cache line.
type counts struct {
	bytesIn, recordsIn, bytesOut, recordsOut atomic.Int64

	_ [32]byte
}

// of returns the counters of a topic.
func (t *Traffic) of(topic string) *topicCounts {
	if found, known := t.topics.Load(topic); known {
		return found.(*topicCounts)
	}
	if t.count.Add(1) > maxTopicSeries {
		t.count.Add(-1)
		return &t.others
	}
	found, known := t.topics.LoadOrStore(topic, new(topicCounts))
	if known {
		t.count.Add(-1)
	}
	return found.(*topicCounts)
}

// forget drops the series of a deleted topic.
func (t *Traffic) forget(topic string) {
	if _, known := t.topics.LoadAndDelete(topic); known {
		t.count.Add(-1)
	}
}

// counters returns the replica's shard of counters, or nil while the replica is not in its node's table.
func (r *Replica) counters() *counts {
	if found := r.counts.Load(); found != nil {
		return found
	}
	traffic := r.traffic.Load()
	if traffic == nil {
		return nil
	}
	all := traffic.of(r.Topic)
	found := &all[uint32(r.Partition)%uint32(len(all))]
	r.counts.Store(found)
	return found
}

// received counts appended batches. They are traffic only on the leader, since the followers append the same.
func (r *Replica) received(batches []batch.Batch) {
	for _, one := range batches {
		r.appended.Add(int64(len(one)))
	}
	if !r.Leadership().Ready {
		return
	}
	var bytes, records int64
	for _, one := range batches {
		if !one.IsControl() {
			bytes += int64(len(one))
			records += int64(one.Count())
		}
	}
	r.usage.bytesIn.Add(bytes)
	r.usage.recordsIn.Add(records)
	if to := r.counters(); to != nil {
		to.bytesIn.Add(bytes)
		to.recordsIn.Add(records)
	}
}

// Sent counts a region of the log that is sent to a consumer whose fetch offset is from. Records are
// counted by offset without parsing the batches, so those that compaction has removed count too.
func (r *Replica) Sent(region partitionlog.Region, from protocol.Offset) {
	bytes, records := r.countSent(region, from)
	r.usage.bytesOut.Add(bytes)
	r.usage.recordsOut.Add(records)
}

// SentJobs is Sent for records that were copied out of their batches.
func (r *Replica) SentJobs(bytes, records int) {
	r.usage.bytesOut.Add(int64(bytes))
	r.usage.recordsOut.Add(int64(records))
	if to := r.counters(); to != nil {
		to.bytesOut.Add(int64(bytes))
		to.recordsOut.Add(int64(records))
	}
}

// SentToConsole is Sent for a fetch of the console, which counts in the topic's metrics but not as Usage.
func (r *Replica) SentToConsole(region partitionlog.Region, from protocol.Offset) {
	r.countSent(region, from)
}

func (r *Replica) countSent(region partitionlog.Region, from protocol.Offset) (bytes, records int64) {
	to, view := r.counters(), r.View()
	if to == nil || view == nil || region.Length == 0 {
		return 0, 0
	}
	to.bytesOut.Add(region.Length)
	// An error says that the segment has gone meanwhile. Its bytes are sent all the same.
	if next, err := view.Next(region); err == nil && next > from {
		records = int64(next - from)
		to.recordsOut.Add(records)
	}
	return region.Length, records
}

// Appended returns the bytes that this replica has applied from the Raft log since it started.
func (r *Replica) Appended() int64 { return r.appended.Load() }

// Served returns the bytes that clients have written to this replica and read from it since it started.
func (r *Replica) Served() int64 { return r.usage.bytesIn.Load() + r.usage.bytesOut.Load() }

// The series of a topic.
var (
	descBytesIn = prometheus.NewDesc("chronik_topic_bytes_in_total",
		"Bytes of records written to the partitions that are led here, by topic.", []string{"topic"}, nil)
	descRecordsIn = prometheus.NewDesc("chronik_topic_records_in_total",
		"Records written to the partitions that are led here, by topic, including those aborted later.",
		[]string{"topic"}, nil)
	descBytesOut = prometheus.NewDesc("chronik_topic_bytes_out_total",
		"Bytes of records sent to consumers from here, by topic.", []string{"topic"}, nil)
	descRecordsOut = prometheus.NewDesc("chronik_topic_records_out_total",
		"Offsets sent to consumers from here, by topic: records, transaction markers and compaction gaps.",
		[]string{"topic"}, nil)
)

// Describe implements prometheus.Collector.
func (t *Traffic) Describe(to chan<- *prometheus.Desc) {
	for _, desc := range []*prometheus.Desc{descBytesIn, descRecordsIn, descBytesOut, descRecordsOut} {
		to <- desc
	}
}

// Collect implements prometheus.Collector.
func (t *Traffic) Collect(to chan<- prometheus.Metric) {
	t.topics.Range(func(topic, found any) bool {
		found.(*topicCounts).collect(topic.(string), to)
		return true
	})
	t.others.collect(otherTopics, to)
}

func (t *topicCounts) collect(topic string, to chan<- prometheus.Metric) {
	var bytesIn, recordsIn, bytesOut, recordsOut int64
	for i := range t {
		bytesIn += t[i].bytesIn.Load()
		recordsIn += t[i].recordsIn.Load()
		bytesOut += t[i].bytesOut.Load()
		recordsOut += t[i].recordsOut.Load()
	}
	show := func(desc *prometheus.Desc, value int64) {
		to <- prometheus.MustNewConstMetric(desc, prometheus.CounterValue, float64(value), topic)
	}
	show(descBytesIn, bytesIn)
	show(descRecordsIn, recordsIn)
	show(descBytesOut, bytesOut)
	show(descRecordsOut, recordsOut)
}
