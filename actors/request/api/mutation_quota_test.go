package api

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/quota"
	"github.com/chronik-go/chronik/protocol"
)

// newHeld returns a cluster where each user may make or delete one partition a second, so eleven at once.
func newHeld(t *testing.T) *testCluster {
	c := newCluster(t, nil)
	c.client.Principal = "User:ann"
	everybody := quotas.Entity{User: quotas.Default}
	set := (*quotas.Set)(nil).With(everybody, quotas.ControllerMutationRate, 1)
	c.env.Quotas = quota.New(func() *quotas.Set { return set }, quota.Options{Now: c.clock.Now})
	return c
}

// KIP-599: later versions refuse what comes after the quota is used up, older ones do it and have the client
// wait.
func TestPartitionsOfOneClientAreLimited(t *testing.T) {
	versions(t, kmsg.CreateTopics, func(t *testing.T, version int16) {
		c := newHeld(t)
		r := newTopics(version, "a", "b")
		r.Topics[0].NumPartitions = 21
		answer := ask[*kmsg.CreateTopicsResponse](c.host, r)
		want, wait := protocol.None, int32(11_000)
		if version >= 6 {
			want, wait = protocol.ThrottlingQuotaExceeded, 10_000
		}
		wantCode(t, "a", answer.Topics[0].ErrorCode, protocol.None)
		wantCode(t, "b", answer.Topics[1].ErrorCode, want)
		if passed := wait - answer.ThrottleMillis; passed < 0 || passed > 100 {
			t.Errorf("the client waits %d ms, want about %d", answer.ThrottleMillis, wait)
		}
		if made := c.image.Topic("b") != nil; made != (want == protocol.None) {
			t.Errorf("b was made: %v", made)
		}
		c.clock.Advance(11 * time.Second)
		again := ask[*kmsg.CreateTopicsResponse](c.host, newTopics(version, "c"))
		wantCode(t, "c", again.Topics[0].ErrorCode, protocol.None)
	})
}

func TestWhatIsDeletedAndAddedCountsToo(t *testing.T) {
	c := newHeld(t)
	c.make("a", 120) // which leaves nothing for two minutes; each request takes half of one
	more := kmsg.NewPtrCreatePartitionsRequest()
	more.Version, more.TimeoutMillis = 3, 5000
	topic := kmsg.NewCreatePartitionsRequestTopic()
	topic.Topic, topic.Count = "a", 121
	more.Topics = append(more.Topics, topic)
	wantCode(t, "more", ask[*kmsg.CreatePartitionsResponse](c.host, more).Topics[0].ErrorCode,
		protocol.ThrottlingQuotaExceeded)
	name := "a"
	gone := kmsg.NewPtrDeleteTopicsRequest()
	gone.Version, gone.TimeoutMillis = 6, 5000
	gone.Topics = append(gone.Topics, kmsg.DeleteTopicsRequestTopic{Topic: &name})
	refused := ask[*kmsg.DeleteTopicsResponse](c.host, gone)
	wantCode(t, "gone", refused.Topics[0].ErrorCode, protocol.ThrottlingQuotaExceeded)
	if refused.ThrottleMillis <= 0 || refused.ThrottleMillis > 60_000 {
		t.Errorf("the client waits %d ms, want up to a minute", refused.ThrottleMillis)
	}
	c.clock.Advance(time.Minute)
	wantCode(t, "gone later", ask[*kmsg.DeleteTopicsResponse](c.host, gone).Topics[0].ErrorCode, protocol.None)
}

// TestATypingErrorCostsNothing asks for a million partitions, which are refused.
func TestATypingErrorCostsNothing(t *testing.T) {
	versions(t, kmsg.CreateTopics, func(t *testing.T, version int16) {
		c := newHeld(t)
		r := newTopics(version, "a")
		r.Topics[0].NumPartitions = 1_000_000
		answer := ask[*kmsg.CreateTopicsResponse](c.host, r)
		wantCode(t, "a", answer.Topics[0].ErrorCode, protocol.PolicyViolation)
		r.Topics[0].NumPartitions = 1
		again := ask[*kmsg.CreateTopicsResponse](c.host, r)
		wantCode(t, "a again", again.Topics[0].ErrorCode, protocol.None)
		if answer.ThrottleMillis != 0 || again.ThrottleMillis != 0 {
			t.Errorf("the client waits %d and %d ms", answer.ThrottleMillis, again.ThrottleMillis)
		}
	})
}

// TestTopicsThatAreMadeOnTheWayCountToo: who asks for the metadata of unknown topics makes them, up to the quota.
func TestTopicsThatAreMadeOnTheWayCountToo(t *testing.T) {
	c := newHeld(t)
	var names []string
	for n := range 15 {
		names = append(names, fmt.Sprint("topic-", n))
	}
	r := metadataRequest(9, names...)
	made := func() (count int) {
		answer := ask[*kmsg.MetadataResponse](c.host, r)
		if answer.ThrottleMillis != 0 {
			t.Errorf("the client is held for %d ms; Kafka lets it go on", answer.ThrottleMillis)
		}
		for _, topic := range answer.Topics {
			switch protocol.Code(topic.ErrorCode) {
			case protocol.None:
				count++
			case protocol.UnknownTopicOrPartition:
			default:
				t.Errorf("%s: %v", *topic.Topic, protocol.Code(topic.ErrorCode))
			}
		}
		return count
	}
	if first := made(); first != 12 { // the credit, and the one that exceeds it
		t.Errorf("%d topics were made at once, want 12", first)
	}
	c.clock.Advance(20 * time.Second)
	if later := made(); later != len(names) {
		t.Errorf("%d topics are there when the quota allows all, want %d", later, len(names))
	}
}
