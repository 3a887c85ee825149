package conn

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/request"
)

func TestClientThatKeepsAskingAStaleNodeIsRedirected(t *testing.T) {
	for _, test := range []struct {
		leader        int32
		stalled, want bool
	}{{-1, true, true}, {2, true, true}, {1, true, false}, {-1, false, false}} {
		env := &request.Env{NodeID: 1, Image: image.New, Unfit: func(int32) bool { return test.stalled }}
		if env.OthersStopped = func() bool { return true }; isLastNode(env) == test.stalled {
			t.Errorf("%+v: a node counts as the last one only while it is not stalled", test)
		}
		r, client, now := &redirect{}, &request.Client{Listener: "public"}, time.Unix(1, 0)
		response := &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{
			Partitions: []kmsg.MetadataResponseTopicPartition{{Leader: test.leader}},
		}}}
		first, second := r.isDue(env, client, response, now), r.isDue(env, client, response, now.Add(redirectAfter))
		if first || second != test.want {
			t.Errorf("%+v: got %t and then %t", test, first, second)
		}
	}
}
