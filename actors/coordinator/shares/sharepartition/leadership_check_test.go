package sharepartition_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/chroniktest"
)

func TestAfterTheISRShrinksOnlyALeaderWithAQuorumDelivers(t *testing.T) {
	for name, cutLeader := range map[string]bool{"follower cut off": false, "leader cut off": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Topics(1, "work"))
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
				defer cancel()
				c := &consumer{t: t, ctx: ctx, client: b.Client(t), node: 1}
				time.Sleep(5 * time.Second) // The leadership settles.
				c.node = c.topic().Partitions[0].Leader
				c.join()
				c.fetch() // This sets the start offset of the group.
				if err := c.client.ProduceSync(ctx, &kgo.Record{Topic: "work"}).FirstErr(); err != nil {
					t.Fatal(err)
				}
				time.Sleep(5 * time.Second) // The Raft group becomes quiescent.
				cut, isr, want := c.node%3+1, 2, 1
				if cutLeader {
					cut, isr, want = c.node, 1, 0
				}
				b.Cut(cut)
				defer b.Heal()
				for len(c.topic().Partitions[0].ISR) > isr {
					time.Sleep(10 * time.Millisecond)
				}
				if got := c.fetch(); got != want {
					t.Errorf("got %d ranges of acquired records, want %d", got, want)
				}
			})
		})
	}
}

// consumer is a share consumer that keeps fetching from one node.
type consumer struct {
	t      *testing.T
	ctx    context.Context
	client *kgo.Client
	node   int32
	epoch  int32 // of the share session
}

func (c *consumer) request(to kmsg.Requestor, request kmsg.Request) kmsg.Response {
	c.t.Helper()
	response, err := to.Request(c.ctx, request)
	if err != nil {
		c.t.Fatal(err)
	}
	return response
}

func (c *consumer) topic() kmsg.MetadataResponseTopic {
	r := kmsg.NewPtrMetadataRequest()
	r.Topics = []kmsg.MetadataRequestTopic{{Topic: new("work")}}
	return c.request(c.client.Broker(int(c.node)), r).(*kmsg.MetadataResponse).Topics[0]
}

// join sends heartbeats until the consumer has an assignment.
func (c *consumer) join() {
	r := kmsg.NewPtrShareGroupHeartbeatRequest()
	r.GroupID, r.MemberID, r.SubscribedTopicNames = "g", "m", []string{"work"}
	for {
		response := c.request(c.client, r).(*kmsg.ShareGroupHeartbeatResponse)
		if response.Assignment != nil && len(response.Assignment.TopicPartitions) > 0 {
			return
		}
		r.MemberEpoch = response.MemberEpoch
		time.Sleep(time.Second)
	}
}

// fetch returns how many ranges of records one share fetch acquires.
func (c *consumer) fetch() (ranges int) {
	r := kmsg.NewPtrShareFetchRequest()
	r.GroupID, r.MemberID, r.ShareSessionEpoch = new("g"), new("m"), c.epoch
	r.MaxRecords, r.BatchSize, r.MaxBytes, r.MaxWaitMillis = 10, 10, 1<<20, 500
	r.Topics = []kmsg.ShareFetchRequestTopic{
		{TopicID: c.topic().TopicID, Partitions: make([]kmsg.ShareFetchRequestTopicPartition, 1)},
	}
	c.epoch++
	for _, topic := range c.request(c.client.Broker(int(c.node)), r).(*kmsg.ShareFetchResponse).Topics {
		for _, p := range topic.Partitions {
			ranges += len(p.AcquiredRecords)
		}
	}
	return ranges
}
