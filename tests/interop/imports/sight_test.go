package imports

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/harness/kafka"
)

// sight is all that clients see of a partition.
type sight struct {
	start, end int64
	records    int
	sum        uint64 // of offsets, times, keys, values and headers
}

// look reads all partitions of topics as consumers do that want committed records. It writes a last record to each:
// who sees that has seen all before it, also where a log ends with what nobody is shown.
func look(t *testing.T, address string, topics []string) map[string]sight {
	t.Helper()
	client := kafka.Connect(t, address, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	admin := kadm.NewClient(client)
	starts, err := admin.ListStartOffsets(bounded(t), topics...)
	if err != nil {
		t.Fatal(err)
	}
	ends, err := admin.ListEndOffsets(bounded(t), topics...)
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]sight{}
	var last []*kgo.Record
	ends.Each(func(one kadm.ListedOffset) {
		start, _ := starts.Lookup(one.Topic, one.Partition)
		seen[nameOf(one.Topic, one.Partition)] = sight{start: start.Offset, end: one.Offset}
		last = append(last, &kgo.Record{Topic: one.Topic, Partition: one.Partition, Key: []byte("last")})
	})
	if err := client.ProduceSync(bounded(t), last...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	reader := kafka.Connect(t, address, kgo.ConsumeTopics(topics...), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	ctx := bounded(t)
	for left := len(last); left > 0; {
		fetches := reader.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("%d partitions of %s are not read to the end: %v", left, address, err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			name := nameOf(r.Topic, r.Partition)
			one := seen[name]
			if r.Offset == one.end {
				left--
				return
			}
			one.add(r)
			seen[name] = one
		})
	}
	return seen
}

func nameOf(topic string, partition int32) string { return fmt.Sprint(topic, "/", partition) }

func (s *sight) add(r *kgo.Record) {
	hash := fnv.New64a()
	numbers := []int64{r.Offset, r.Timestamp.UnixMilli(), int64(r.Attrs.TimestampType())}
	_ = binary.Write(hash, binary.BigEndian, numbers) // a hash takes everything
	fmt.Fprintf(hash, "%v %v %q %q %q", r.Key == nil, r.Value == nil, r.Key, r.Value, r.Headers)
	s.records++
	s.sum = s.sum*31 + hash.Sum64()
}

// configsOf returns the configs that are set for topics.
func configsOf(t *testing.T, address string, topics []string) map[string]string {
	t.Helper()
	answers, err := kadm.NewClient(kafka.Connect(t, address)).DescribeTopicConfigs(bounded(t), topics...)
	if err != nil {
		t.Fatal(err)
	}
	set := map[string]string{}
	for _, topic := range answers {
		for _, one := range topic.Configs {
			if one.Source == kmsg.ConfigSourceDynamicTopicConfig {
				set[topic.Name+" "+one.Key] = *one.Value
			}
		}
	}
	return set
}

// same compares what two clusters have, and names the first differences.
func same[V comparable](t *testing.T, what string, got, want map[string]V) {
	t.Helper()
	told := 0
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if one, there := got[name]; (!there || one != want[name]) && told < 10 {
			t.Errorf("%s of %s: got %v, want %v", what, name, one, want[name])
			told++
		}
	}
	if len(got) != len(want) && told == 0 {
		t.Errorf("%s: got %d, want %d", what, len(got), len(want))
	}
}
