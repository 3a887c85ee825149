package history

import (
	"maps"

	"github.com/chronik-go/chronik/actors/console/history/internal/store"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
)

// halfWindow divides time for the current rates of topics, which are means over the running half and the one
// before. They do not come from the store, so they are known even for topics whose past it has dropped.
var halfWindow = store.Tier{Step: 30}

// window sums an amount in the previous and in the running half.
type window [2]float64

// add moves the window on by a number of halves, adds an amount, and returns the sum.
func (w *window) add(halves int64, amount float64) float64 {
	switch halves {
	case 0:
	case 1:
		*w = window{w[1], 0}
	default:
		*w = window{}
	}
	w[1] += amount
	return w[0] + w[1]
}

// trafficMeter measures the replicas of this node.
type trafficMeter struct {
	topics           map[image.TopicID]*topicMeter
	round            uint64
	half             int64 // the number of the running half
	seconds, covered window
}

type topicMeter struct {
	key      string
	round    uint64 // in which the topic was last on this node
	amounts  [store.Produces]window
	replicas []replicaMeter // by partition
}

type replicaMeter struct {
	replica *partition.Replica
	usage   partition.Usage
	bytesIn window
}

// reading is the state of one pass over the replicas.
type reading struct {
	seconds       float64 // since the last pass; 0 if the counters only get a new baseline
	halves        int64   // by which the windows move on
	windowSeconds float64
}

// measure adds the topics to a sample and to the current figures.
func (t *trafficMeter) measure(
	table *partition.Table, i *image.Image, seconds float64, sample *store.Sample, now *current,
) {
	half := halfWindow.Bucket(sample.To)
	r := reading{seconds: seconds, halves: half - t.half}
	t.half, t.round = half, t.round+1
	r.windowSeconds = t.seconds.add(r.halves, seconds)
	now.Coverage = t.coverage(&r, sample)
	now.Topics = make([]topicShare, 0, len(t.topics))
	table.Each(func(local *partition.Topic) bool {
		topic, meter := i.TopicByID(local.ID), t.topics[local.ID]
		if topic == nil {
			return true
		}
		if meter == nil {
			meter = &topicMeter{key: keyOf(local.ID)}
			t.topics[local.ID] = meter
		}
		meter.round = t.round
		share, row := meter.measure(&r, local.Replicas)
		row[store.LeaderShare] = float32(share.Led) / float32(len(topic.Partitions))
		if row != (store.TopicRow{}) {
			sample.Topics[meter.key] = row
		}
		now.Topics = append(now.Topics, share)
		if !topic.Internal() {
			now.Node.add(share.Rates, 1)
			for column := range store.Produces {
				sample.Node[column] += row[column]
			}
		}
		return true
	})
	maps.DeleteFunc(t.topics, func(_ image.TopicID, meter *topicMeter) bool { return meter.round != t.round })
}

// coverage returns the fraction of the window for which the node has samples.
func (t *trafficMeter) coverage(r *reading, sample *store.Sample) float64 {
	var span float64
	if r.seconds > 0 {
		span = float64(sample.To - sample.From)
	}
	return min(t.covered.add(r.halves, span)/float64(sample.To-(t.half-1)*halfWindow.Step), 1)
}

func (t *topicMeter) measure(r *reading, replicas []*partition.Replica) (topicShare, store.TopicRow) {
	t.replicas = append(t.replicas, make([]replicaMeter, max(len(replicas)-len(t.replicas), 0))...)
	share := topicShare{Key: t.key}
	var amounts [store.TrafficColumns]float64
	for index, replica := range replicas {
		meter := &t.replicas[index]
		if meter.replica != replica {
			*meter = replicaMeter{replica: replica}
		}
		if replica != nil {
			meter.count(r, &amounts, &share)
			meter.measureLeader(&share)
		}
	}
	row := store.TopicRow{store.TopicSize: float32(share.Size)}
	for column, amount := range amounts {
		row[column] = float32(amount / r.seconds)
	}
	rate := func(column int) float64 {
		return t.amounts[column].add(r.halves, amounts[column]) / r.windowSeconds
	}
	share.Rates = Rates{rate(store.BytesIn), rate(store.BytesOut), rate(store.RecordsIn), rate(store.RecordsOut)}
	return share, row
}

// count adds the replica's traffic since the last pass to amounts.
func (m *replicaMeter) count(r *reading, amounts *[store.TrafficColumns]float64, share *topicShare) {
	before := m.usage
	if m.usage = m.replica.Usage(); r.seconds == 0 {
		before = m.usage
	}
	bytesIn := float64(m.usage.BytesIn - before.BytesIn)
	produces, latency := m.usage.ProducesSince(before)
	amounts[store.BytesIn] += bytesIn
	amounts[store.BytesOut] += float64(m.usage.BytesOut - before.BytesOut)
	amounts[store.RecordsIn] += float64(m.usage.RecordsIn - before.RecordsIn)
	amounts[store.RecordsOut] += float64(m.usage.RecordsOut - before.RecordsOut)
	amounts[store.Produces] += float64(produces)
	amounts[store.ProduceSeconds] += latency.Seconds()
	rate := m.bytesIn.add(r.halves, bytesIn) / r.windowSeconds
	share.Busiest.keepLarger(partitionValue{m.replica.Partition, rate})
}

// measureLeader adds the replica's log to share if the replica leads its partition.
func (m *replicaMeter) measureLeader(share *topicShare) {
	view, leader := m.replica.Observe()
	if view == nil || !leader.Ready {
		return
	}
	share.Led++
	share.Size += float64(view.Size())
	share.Records += float64(view.End() - view.Start())
	share.Largest.keepLarger(partitionValue{m.replica.Partition, float64(view.Size())})
}
