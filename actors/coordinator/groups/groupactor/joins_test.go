package groupactor

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/consumer"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// largeGroup is a group whose members come one by one. What it writes is committed at once.
type largeGroup struct {
	testing.TB
	core    *core
	now     time.Time
	targets int // that were made
	epochs  map[string]int32
}

func newLargeGroup(t testing.TB, partitions int) *largeGroup {
	c, topics := &largeGroup{TB: t, now: time.Unix(1000, 0), epochs: map[string]int32{}}, newCluster(t)
	topics.create("orders", partitions)
	rules := *settings
	rules.Image = func() *image.Image { return topics.image }
	rules.Consumer = consumer.Settings{
		Session: 45 * time.Second, Heartbeat: 5 * time.Second, MaxSize: 100_000, Assignors: []string{"uniform"},
	}
	var err error
	if c.core, err = newCore("g", &rules, State{}, c.now); err != nil {
		t.Fatal(err)
	}
	return c
}

// beat sends the next heartbeat of a member, the first one if it is new.
func (c *largeGroup) beat(id string) *kmsg.ConsumerGroupHeartbeatResponse {
	c.Helper()
	c.core.ask(c.now, classic.Client{ID: "c"}, heartbeatOf(id, c.epochs[id]), 1)
	answers, writes := c.core.take()
	for _, one := range writes {
		for _, record := range one.records {
			if key, is := records.Key(record.Key).(records.EpochGroupKey); is && key.Kind == records.TargetEpochKind {
				c.targets++
			}
		}
		c.core.written(c.now, Written{Token: one.token, Code: protocol.None})
		more, _ := c.core.take()
		answers = append(answers, more...)
	}
	if len(answers) != 1 || codeIn(answers[0]) != protocol.None {
		c.Fatalf("got %+v for member %s, want it in", answers, id)
	}
	c.core.summary()
	c.core.next(len(c.epochs) > 0)
	response := answers[0].result.(*kmsg.ConsumerGroupHeartbeatResponse)
	c.epochs[id] = response.MemberEpoch
	return response
}

// Each member that joins changes what the others are to have. In a large group that is found out for many of
// them together, and whoever came in between is told to come again by then: joining takes time by the number
// of members, not by its square.
func TestManyMembersThatJoinTogetherShareTheirAssignment(t *testing.T) {
	const members = 2000
	c := newLargeGroup(t, members)
	var last *kmsg.ConsumerGroupHeartbeatResponse
	for i := range members {
		last = c.beat(fmt.Sprint("m", i))
		c.now = c.now.Add(100 * time.Microsecond)
	}
	if c.targets > 150 {
		t.Errorf("got %d assignments for %d members that join in 0.2 s, want 150 at most", c.targets, members)
	}
	if last.HeartbeatIntervalMillis != 1000 { // librdkafka makes it the timeout of the next heartbeat
		t.Errorf("got %d ms until the last member may come again, want 1000", last.HeartbeatIntervalMillis)
	}
	c.now = c.now.Add(time.Duration(last.HeartbeatIntervalMillis) * time.Millisecond)
	if got := c.beat(fmt.Sprint("m", members-1)); got.HeartbeatIntervalMillis != 5000 {
		t.Errorf("got %d ms after that, want the usual 5000", got.HeartbeatIntervalMillis)
	}
	for _, one := range c.core.consumerGroup().Describe(c.core.topics()).Members {
		if len(one.TargetAssignment.TopicPartitions) != 1 {
			t.Fatalf("got nothing that member %s is to have, want one partition for each", one.MemberID)
		}
	}
}

func BenchmarkJoins(b *testing.B) {
	for _, members := range []int{1000, 3000} {
		b.Run(fmt.Sprint(members), func(b *testing.B) {
			for b.Loop() {
				c := newLargeGroup(b, 100)
				for i := range members {
					begun := time.Now()
					c.beat(fmt.Sprint("m", i))
					c.now = c.now.Add(time.Since(begun))
				}
			}
		})
	}
}
