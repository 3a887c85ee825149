package partition

import (
	"fmt"
	"maps"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// shown returns the series of a table by name and topic.
func shown(t *testing.T, registry *prometheus.Registry) map[string]float64 {
	t.Helper()
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]float64{}
	for _, family := range families {
		for _, one := range family.GetMetric() {
			if value := one.GetCounter().GetValue(); value > 0 {
				found[family.GetName()+" "+one.GetLabel()[0].GetValue()] = value
			}
		}
	}
	return found
}

// TestTrafficIsCountedByTopic writes to a replica that leads, repeats nothing, and sends half of it.
func TestTrafficIsCountedByTopic(t *testing.T) {
	b, registry, table := newBench(t), prometheus.NewRegistry(), NewTable()
	table.Meter(registry)
	table.Put(&Topic{Name: "orders", Replicas: []*Replica{b.replica}})
	written := func(n int) int {
		data := b.propose(Append{Batch: records(n, nil)}).Data
		b.apply(data)
		return len(data)
	}
	written(7) // by another leader
	b.replica.leadership.Store(&Leadership{Node: 1, Ready: true})
	bytes := written(3) + written(2)
	region, err := b.replica.View().Read(8, 1, true)
	if err != nil {
		t.Fatal(err)
	}
	b.replica.Sent(region, 8)
	region.Release()
	want := map[string]float64{
		"chronik_topic_bytes_in_total orders": float64(bytes), "chronik_topic_records_in_total orders": 5,
		"chronik_topic_bytes_out_total orders": float64(region.Length), "chronik_topic_records_out_total orders": 2,
	}
	if got := shown(t, registry); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// TestSeriesOfTopicsAreBounded has more topics than are shown. A topic that is deleted makes room, and whoever
// takes its name begins anew.
func TestSeriesOfTopicsAreBounded(t *testing.T) {
	registry, table := prometheus.NewRegistry(), NewTable()
	table.Meter(registry)
	write := func(name string, id int) *Topic {
		replica := NewReplica(name, [16]byte{byte(id), byte(id >> 8)}, 3, 7, &Config{})
		replica.leadership.Store(&Leadership{Node: 1, Ready: true})
		topic := &Topic{Name: name, ID: replica.TopicID, Replicas: []*Replica{nil, nil, nil, replica}}
		table.Put(topic)
		replica.received([]batch.Batch{records(1, nil)})
		return topic
	}
	var first *Topic
	for i := range maxTopicSeries + 50 {
		if topic := write(fmt.Sprint(i), i); first == nil {
			first = topic
		}
	}
	got := shown(t, registry)
	if len(got) != 2*(maxTopicSeries+1) || got["chronik_topic_records_in_total "+otherTopics] != 50 {
		t.Errorf("got %d series, want two for %d topics each, and %v others, want 50",
			len(got), maxTopicSeries, got["chronik_topic_records_in_total "+otherTopics])
	}
	table.Drop(first)
	write("new", 2000)
	got = shown(t, registry)
	if _, there := got["chronik_topic_records_in_total 0"]; there || got["chronik_topic_records_in_total new"] != 1 {
		t.Errorf("got %v of a new topic in the place of a deleted one", got["chronik_topic_records_in_total new"])
	}
}

// BenchmarkCounting is what counting adds to an append, to a fetch that keeps up, and to one that reads old
// records and gets a part of a segment.
func BenchmarkCounting(b *testing.B) {
	one := newBench(b)
	one.replica.traffic.Store(new(Traffic))
	one.replica.leadership.Store(&Leadership{Node: 1, Ready: true})
	for range 2000 {
		one.apply(one.propose(Append{Batch: records(10, nil)}).Data)
	}
	appended := []batch.Batch{records(10, nil)}
	b.Run("append", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			one.replica.received(appended)
		}
	})
	for name, from := range map[string]protocol.Offset{"new": 19_000, "old": 1000} {
		region, err := one.replica.View().Read(from, 50_000, true)
		if err != nil {
			b.Fatal(err)
		}
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				one.replica.Sent(region, from)
			}
		})
		region.Release()
	}
}
