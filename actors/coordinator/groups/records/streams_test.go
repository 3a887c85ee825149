package records

import (
	"encoding/hex"
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestRecordsOfStreamsGroupsHaveKafkasFormat: the bytes follow the message definitions of Kafka 4.4 by hand.
func TestRecordsOfStreamsGroupsHaveKafkasFormat(t *testing.T) {
	text := "x"
	tasks := Roles{Active: Tasks{{"0", 1}, {"0", 2}}, Standby: Tasks{{"1", 3}}}
	for _, test := range []struct {
		key   EpochGroupKey
		value []byte
		want  string
	}{
		{
			EpochGroupKey{StreamsEpochKind, "g", ""},
			StreamsEpochValue(&StreamsEpoch{5, 6, 0, map[string]string{"k": "v"}}),
			"0011000167" + "0000" + "00000005" + "0000000000000006" + "02" + "000400000000" + "0106" + "02" + "026b0276" + "00",
		},
		{
			EpochGroupKey{StreamsEpochKind, "g", ""}, StreamsEpochValue(&StreamsEpoch{5, 6, -1, nil}),
			"0011000167" + "0000" + "00000005" + "0000000000000006" + "01" + "0101" + "01",
		},
		{
			EpochGroupKey{StreamsMemberKind, "g", "m"},
			StreamsMemberValue(&StreamsMember{
				RackID: &text, ClientID: "c", ClientHost: "h", RebalanceMillis: 9, TopologyEpoch: 1, ProcessID: "p",
				Endpoint: &Endpoint{"e", 0x8001}, Tags: map[string]string{"k": "v"},
			}),
			"0013000167" + "00016d" + "0000" + "00" + "0278" + "0263" + "0268" + "00000009" + "00000001" + "0270" +
				"01" + "0265" + "8001" + "00" + "02" + "026b0276" + "00" + "00",
		},
		{
			EpochGroupKey{StreamsTargetEpochKind, "g", ""}, StreamsTargetEpochValue(5, 7),
			"0014000167" + "0000" + "00000005" + "01" + "0008" + "0000000000000007",
		},
		{
			EpochGroupKey{StreamsTargetKind, "g", "m"}, StreamsTargetValue(tasks),
			"0015000167" + "00016d" + "0000" + "02" + "0230" + "03" + "0000000100000002" + "00" +
				"02" + "0231" + "02" + "00000003" + "00" + "01" + "00",
		},
		{
			EpochGroupKey{StreamsCurrentKind, "g", "m"},
			StreamsCurrentValue(&StreamsCurrent{3, 2, 1, tasks, Roles{}, map[Task]int32{{"0", 1}: 3, {"0", 2}: 2}}),
			"0016000167" + "00016d" + "0000" + "00000003" + "00000002" + "01" +
				"02" + "0230" + "03" + "0000000100000002" + "01" + "0009" + "03" + "0000000300000002" +
				"02" + "0231" + "02" + "00000003" + "00" + "01" + "01" + "01" + "01" + "00",
		},
		{
			EpochGroupKey{StreamsTopologyKind, "g", ""}, StreamsTopologyValue(aTopology()),
			"0017000167" + "0000" + "00000001" + "02" + "0230" + "020261" + "01" + "02" + "0263" + "00000000" + "0001" +
				"02" + "026b0276" + "00" + "00" + "01" + "01" + "02" + "020000" + "01" + "01" + "00" + "00" + "00",
		},
	} {
		record := test.key.Record(test.value)
		if got := hex.EncodeToString(record.Key) + hex.EncodeToString(record.Value); got != test.want {
			t.Errorf("got  %s for %+v, want\n     %s", got, test.key, test.want)
		}
		if got := Key(record.Key); got != test.key {
			t.Errorf("got key %+v, want %+v", got, test.key)
		}
	}
}

func aTopology() *Topology {
	return &Topology{Epoch: 1, Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{
		SubtopologyID: "0", SourceTopics: []string{"a"},
		StateChangelogTopics: []kmsg.TopicInfo{
			{Topic: "c", ReplicationFactor: 1, Configs: []kmsg.TopicInfoConfig{{Key: "k", Value: "v"}}},
		},
		CopartitionGroups: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup{
			{SourceTopics: []int16{0}},
		},
	}}}
}

// FuzzStreamsValues reads bytes as each kind of value of a streams group: no panic, and what is read is
// written and read again the same.
func FuzzStreamsValues(f *testing.F) {
	tasks := Roles{Active: Tasks{{"0", 1}}, Warmup: Tasks{{"1", 3}}}
	f.Add(StreamsEpochValue(&StreamsEpoch{5, 6, 0, map[string]string{"k": "v"}}))
	f.Add(StreamsMemberValue(&StreamsMember{Endpoint: &Endpoint{"e", 1}, Tags: map[string]string{"k": "v"}}))
	f.Add(StreamsCurrentValue(&StreamsCurrent{3, 2, 1, tasks, tasks, map[Task]int32{{"0", 1}: 3}}))
	f.Add(StreamsTopologyValue(aTopology()))
	f.Fuzz(func(t *testing.T, data []byte) {
		if e, err := ReadStreamsEpoch(data); err == nil {
			if again, err := ReadStreamsEpoch(StreamsEpochValue(&e)); err != nil || !reflect.DeepEqual(e, again) {
				t.Errorf("got %+v, %v, want %+v", again, err, e)
			}
		}
		if m, err := ReadStreamsMember(data); err == nil {
			if again, err := ReadStreamsMember(StreamsMemberValue(&m)); err != nil || !reflect.DeepEqual(m, again) {
				t.Errorf("got %+v, %v, want %+v", again, err, m)
			}
		}
		if c, err := ReadStreamsCurrent(data); err == nil {
			again, err := ReadStreamsCurrent(StreamsCurrentValue(&c))
			if err != nil || !again.Assigned.Equal(c.Assigned) || !again.Revoking.Equal(c.Revoking) {
				t.Errorf("got %+v, %v, want %+v", again, err, c)
			}
		}
		if topology, err := ReadStreamsTopology(data); err == nil {
			again, err := ReadStreamsTopology(StreamsTopologyValue(topology))
			if err != nil || !reflect.DeepEqual(topology, again) {
				t.Errorf("got %+v, %v, want %+v", again, err, topology)
			}
		}
	})
}
