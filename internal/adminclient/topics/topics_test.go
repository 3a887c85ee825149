package topics

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// What one node does not tell makes sums unknown, and a topic that shrinks has no rate.
func TestNothingUnknownIsCounted(t *testing.T) {
	topic := kadm.TopicDetail{Topic: "a", Partitions: kadm.PartitionDetails{
		0: {Partition: 0, Leader: 1, Replicas: []int32{1, 2}, ISR: []int32{1}},
		1: {Partition: 1, Leader: -1, Replicas: []int32{2, 1}},
	}}
	offsets := func(at ...int64) kadm.ListedOffsets {
		listed := kadm.ListedOffsets{"a": {}}
		for i, offset := range at {
			listed["a"][int32(i)] = kadm.ListedOffset{Topic: "a", Partition: int32(i), Offset: offset}
		}
		return listed
	}
	got := describe(&topic, nil, &sample{starts: offsets(0), ends: offsets(10)})
	if got.Records != nil || got.Bytes != nil || got.Leaderless != 1 || got.Behind != 1 || got.state() != "1 without leader" {
		t.Errorf("got %+v", got)
	}
	if got := describe(&topic, nil, &sample{starts: offsets(1, 2), ends: offsets(10, 20)}); *got.Records != 27 {
		t.Errorf("got %d records, want 27", *got.Records)
	}
	ten, five := int64(10), int64(5)
	if got := perSecond(&ten, &five, 1); got != nil {
		t.Errorf("got a rate of %f for a topic that shrinks", *got)
	}
	if got := perSecond(&five, &ten, 2); *got != 2.5 {
		t.Errorf("got %f, want 2.5", *got)
	}
}

// What is unknown has a reason, which is reported once for all topics that it concerns.
func TestUnknownsHaveReasons(t *testing.T) {
	topic := func(leader int32) *kadm.TopicDetail {
		return &kadm.TopicDetail{Topic: "a", Partitions: kadm.PartitionDetails{0: {Leader: leader}}}
	}
	listed := func(err error) kadm.ListedOffsets { return kadm.ListedOffsets{"a": {0: {Topic: "a", Err: err}}} }
	down := &sample{shardErrors: []kadm.ShardError{{Err: errors.New("refused"), Broker: kadm.BrokerDetail{NodeID: 3}}}}
	broken := &sample{
		starts: listed(nil), ends: listed(kerr.KafkaStorageError),
		sizes: kadm.DescribedAllLogDirs{3: {"/data": {Err: kerr.KafkaStorageError}}},
	}
	for _, one := range []struct{ got, want string }{
		{down.whyNoOffset(topic(-1)), leaderless}, {down.whyNoSize(topic(-1)), leaderless},
		{down.whyNoOffset(topic(3)), "node 3 does not answer: refused"},
		{down.whyNoSize(topic(3)), "node 3 does not answer: refused"},
		{down.whyNoSize(topic(4)), "node 4 does not say"},
		{broken.whyNoOffset(topic(3)), "KAFKA_STORAGE_ERROR"},
		{broken.whyNoSize(topic(3)), "node 3 cannot read its disk: KAFKA_STORAGE_ERROR"},
	} {
		if !strings.HasPrefix(one.got, one.want) {
			t.Errorf("got %q, want %q", one.got, one.want)
		}
	}
	var all reasons
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		all.add(reason{"Sizes of ", " are unknown"}, name)
	}
	all.add(reason{"Records of ", " are unknown"}, "a")
	if got := all.lines(); !slices.Equal(got, []string{
		"Sizes of a, b, c and 2 others are unknown", "Records of a are unknown",
	}) {
		t.Errorf("got %q", got)
	}
}

func TestDefaultsAreKnownAndInTheUnitOfTheConfig(t *testing.T) {
	own := kadm.ConfigSynonym{Key: "retention.ms", Value: new("5"), Source: kmsg.ConfigSourceDynamicTopicConfig}
	hours := kadm.ConfigSynonym{Key: "log.retention.hours", Value: new("2"), Source: kmsg.ConfigSourceStaticBrokerConfig}
	for want, synonyms := range map[string][]kadm.ConfigSynonym{"604800000": {own}, "7200000": {own, hours}} {
		if got := defaultOf(&kadm.Config{Key: own.Key, Synonyms: synonyms}); got == nil || *got != want {
			t.Errorf("got %v, want %s", got, want)
		}
	}
}
