package workers

import (
	"testing"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/protocol"
)

// hiddenTopics is a kafkaModel that denies the configs of topics.
type hiddenTopics struct {
	kafkaModel
	denials int
}

func (k *hiddenTopics) Send(call kafkaclient.Call, done func(kmsg.Response, error)) {
	k.kafkaModel.Send(call, func(response kmsg.Response, err error) {
		r, is := call.Request.(*kmsg.DescribeConfigsRequest)
		if is && r.Resources[0].ResourceType == kmsg.ConfigResourceTypeTopic {
			k.denials++
			response.(*kmsg.DescribeConfigsResponse).Resources[0].ErrorCode = int16(protocol.TopicAuthorizationFailed)
		}
		done(response, err)
	})
}

func TestDeniedConfigsOfATopicAreNotPolled(t *testing.T) {
	k := &hiddenTopics{kafkaModel: kafkaModel{Seeded: kittest.NewSeeded(t, 1)}}
	k.System.Spawn("member", Spec(Options{
		Transport: k, Log: new(zerolog.Nop()), Group: "mail", Topics: []string{"jobs"},
		Preconfigured: true, AllowDropping: true,
		Worker: func() kit.Spec {
			return kit.Spec{New: func() kit.Actor { return kit.Func(func(*kit.Context) {}) }}
		},
	}))
	if k.Advance(3 * rulesInterval); k.denials != 1 {
		t.Errorf("got %d requests, want 1", k.denials)
	}
}
