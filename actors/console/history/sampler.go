package history

import (
	"context"
	"time"

	"github.com/chronik-go/chronik/actors/console/history/internal/store"
	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

const (
	// minSampleSpan and maxSampleSpan bound the time between two readings of the counters that give a sample.
	// Outside of them the clock has jumped, or the process was suspended.
	minSampleSpan = 500 * time.Millisecond
	maxSampleSpan = time.Minute
	// manyPartitions is the size of a cluster above which it samples at the step of the second tier.
	manyPartitions = 500
)

// finestTier returns the tier whose step is the interval between samples. It is the same on all nodes.
func finestTier(i *image.Image) int {
	if i.PartitionCount() > manyPartitions {
		return 1
	}
	return 0
}

// measurement is the result of one reading of all sources.
type measurement struct {
	at      time.Time
	sample  *store.Sample // nil at the start and after a jump of the clock
	current current
	deleted []string // the keys of deleted topics
}

// sampler turns the node's counters and state into measurements.
type sampler struct {
	Options
	readAt  time.Time // of the last reading of the counters
	latest  int64     // the Unix time up to which samples have been taken
	load    conn.Load
	traffic trafficMeter
	lag     lagMeter
	image   *image.Image // of the last reading
}

func newSampler(options Options) *sampler {
	return &sampler{Options: options, traffic: trafficMeter{topics: map[image.TopicID]*topicMeter{}}}
}

func (s *sampler) measure(ctx context.Context) *measurement {
	m, i := &measurement{at: s.Env.Now()}, s.Env.Image()
	sample := &store.Sample{Topics: make(map[string]store.TopicRow, len(s.traffic.topics))}
	seconds := s.advance(m.at, sample)
	if seconds > 0 {
		m.sample = sample
	}
	s.measureNode(seconds, &sample.Node, &m.current)
	sample.Node[store.ClusterSize] = float32(len(i.Brokers()))
	s.traffic.measure(s.Env.Replicas, i, seconds, sample, &m.current)
	m.deleted, s.image = deletedTopics(s.image, i), i
	s.lag.refresh(ctx, &s.Options, m.at)
	s.lag.fill(i, sample, &m.current)
	return m
}

// advance sets the times of a sample. It returns the seconds since the counters were last read, or 0 if that
// time cannot be recorded. After a small step back of the clock, nothing is recorded until it has caught up.
func (s *sampler) advance(now time.Time, sample *store.Sample) (seconds float64) {
	elapsed, step := now.Sub(s.readAt), store.Tiers[0].Step
	s.readAt = now
	sample.From, sample.To = s.latest, now.Add(minSampleSpan/2).Unix()/step*step // A timer may fire early.
	span := time.Duration(sample.To-sample.From) * time.Second
	if span > 0 || span < -maxSampleSpan {
		s.latest = sample.To
	}
	if min(span, elapsed) < minSampleSpan || max(span, elapsed) > maxSampleSpan {
		return 0
	}
	return elapsed.Seconds()
}

func (s *sampler) measureNode(seconds float64, row *store.NodeRow, now *current) {
	before := s.load
	s.load = s.Load()
	row[store.Requests] = float32(float64(s.load.Requests-before.Requests) / seconds)
	row[store.Produces] = float32(float64(s.load.Produces-before.Produces) / seconds)
	row[store.ProduceSeconds] = float32((s.load.ProduceSeconds - before.ProduceSeconds) / seconds)
	for i, count := range [store.LatencyColumns]int64(s.load.Latencies) {
		row[store.Latencies+i] = float32(float64(count-before.Latencies[i]) / seconds)
	}
	space := s.Disks.Capacity()
	free, used := float64(space.Free), float64(space.Used)
	if space.Total <= 0 {
		free, used = unknown, unknown // The file system has not reported its space.
	}
	now.Node = NodeSummary{ID: s.Env.NodeID, DiskUsed: used, DiskFree: free}
	now.Usable = free - float64(space.Needed)
	row[store.DiskUsed], row[store.DiskFree] = float32(used), float32(free)
}

// deletedTopics returns the keys of the topics that only an earlier image has. That may be nil.
func deletedTopics(before, now *image.Image) (keys []string) {
	if before == nil || before == now {
		return nil
	}
	for topic := range before.Topics() {
		if now.TopicByID(topic.ID) == nil {
			keys = append(keys, keyOf(topic.ID))
		}
	}
	return keys
}

// keyOf returns the key of a topic in the store and in reports.
func keyOf(id image.TopicID) string { return string(id[:]) }
