package partition

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// TestNoBatchIsTakenThatCannotReachTheOtherReplicas: one that enters the log and fits in no frame would hold
// up its partition for ever.
func TestNoBatchIsTakenThatCannotReachTheOtherReplicas(t *testing.T) {
	for value, want := range map[string]int{"1000": 1000, "2147483647": wire.MaxBody} {
		c := ConfigOf(kafkaconfig.Layers{Topic: map[string]string{kafkaconfig.MaxMessageBytes: value}})
		if c.MaxMessageBytes != want {
			t.Errorf("max.message.bytes=%s: batches of %d bytes are taken, want %d", value, c.MaxMessageBytes, want)
		}
	}
}

func TestAGrownMinInsyncWaitsForThreeVoters(t *testing.T) {
	ids := []uint64{1, 2, 3}
	for _, test := range []struct {
		topic                  string // the topic's own value
		voters, assigned, want int
	}{{"", 2, 2, 1}, {"", 1, 3, 1}, {"", 2, 3, 1}, {"", 3, 2, 1}, {"", 3, 3, 2}, {"2", 2, 2, 2}} {
		topic := &image.Topic{Partitions: []image.Partition{{Founders: []image.ReplicaID{1, 2}}}}
		if test.topic != "" {
			topic.Configs = image.Configs{kafkaconfig.MinInsyncReplicas: test.topic}
		}
		static := map[string]string{
			kafkaconfig.DefaultReplicationFactor: "3", kafkaconfig.Unconfigured: kafkaconfig.MinInsyncReplicas,
		}
		r := NewReplica("orders", topic.ID, 0, 2, ConfigOf(kafkaconfig.LayersOf(image.New(), 1, static, topic)))
		r.leadership.Store(&Leadership{Ready: true})
		r.members.Store(&group.MembersChanged{Voters: ids[:test.voters]})
		r.want.Store(&group.Want{Voters: ids[:test.assigned]})
		if got := r.MinInSync(); got != test.want {
			t.Errorf("%+v: got %d", test, got)
		}
	}
}
