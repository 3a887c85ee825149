package api

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/coordinator/groups/streams"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/protocol"
)

// lacking stands for a group whose application lacks a topic.
type lacking struct{}

func (lacking) Receive(c *kit.Context) {
	m, is := c.Message().(groupactor.Ask)
	if !is {
		return
	}
	response := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	response.HeartbeatIntervalMillis = 5000
	response.Status = []kmsg.StreamsGroupHeartbeatResponseStatus{{StatusCode: streams.MissingInternalTopics}}
	m.ReplyTo.Tell(coordinatorkit.Answered{Token: m.Token, Result: &streams.Answer{
		StreamsGroupHeartbeatResponse: response,
		Create: []streams.InternalTopic{{
			Name: "app-counts", Partitions: 3, Replicas: -1, Configs: map[string]string{"cleanup.policy": "compact"},
		}},
	}})
}

func beat(c *testCluster, topics ...string) *kmsg.StreamsGroupHeartbeatResponse {
	r := &kmsg.StreamsGroupHeartbeatRequest{Version: 1, Group: aGroup.Name, MemberID: "m"}
	if topics != nil {
		r.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
			Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SourceTopics: topics}},
		}
	}
	return ask[*kmsg.StreamsGroupHeartbeatResponse](c.host, r)
}

// TestTopicsOfAnApplicationAreMadeForItsClient: the topic is there when the answer is, and the member comes
// again soon. A client without the right to make topics is told so, and there is none.
func TestTopicsOfAnApplicationAreMadeForItsClient(t *testing.T) {
	c := newGuarded(t)
	c.env.Groups = c.system.Spawn("lacking", kit.Spec{New: func() kit.Actor { return lacking{} }})
	c.grant(permission{acl.Read, aGroup})
	answer := beat(c)
	if detail := answer.Status[0].StatusDetail; !strings.Contains(detail, "Unauthorized to CREATE on topics app-counts") ||
		c.image.Topic("app-counts") != nil || answer.HeartbeatIntervalMillis != 5000 {
		t.Errorf("without the right: got %+v", answer)
	}
	c.grant(permission{acl.Create, acl.Topic("app-counts")})
	answer = beat(c)
	topic := c.image.Topic("app-counts")
	if topic == nil || len(topic.Partitions) != 3 || topic.Configs["cleanup.policy"] != "compact" {
		t.Errorf("got topic %+v", topic)
	}
	if answer.ErrorCode != 0 || answer.HeartbeatIntervalMillis != quickHeartbeatMillis {
		t.Errorf("got %+v, want it to come again in %d ms", answer, quickHeartbeatMillis)
	}
	if answer = beat(c); answer.HeartbeatIntervalMillis != quickHeartbeatMillis {
		t.Errorf("another member has made the topic: got %+v", answer)
	}
}

// TestAnApplicationMayNotUseTopicsOfTheBrokers: nor names that no topic can have.
func TestAnApplicationMayNotUseTopicsOfTheBrokers(t *testing.T) {
	c := newGuarded(t)
	c.grant(permission{acl.Read, aGroup})
	for _, name := range []string{"__consumer_offsets", "a b"} {
		answer := beat(c, name)
		if protocol.Code(answer.ErrorCode) != protocol.StreamsInvalidTopology ||
			answer.ErrorMessage == nil || !strings.Contains(*answer.ErrorMessage, name) {
			t.Errorf("%s: got %+v", name, answer)
		}
	}
}
