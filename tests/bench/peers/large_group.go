//go:build linux

package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// largeGroupScenarios measure the consumer protocol (KIP-848) with two partitions for each member.
func largeGroupScenarios() (all []scenario) {
	for _, members := range []int{30, 1000} {
		all = append(all, scenario{
			name: fmt.Sprintf("members-%d", members), on: single,
			about: fmt.Sprintf("%d members join a KIP-848 group, and then a tenth of them leave", members),
			metrics: []metric{
				{figure: "join", unit: "ms"}, {figure: "leave", unit: "ms"},
				{figure: "heartbeats", unit: "requests/s", higherIsBetter: true},
			},
			run: func(ctx context.Context, b *bench, s *system) (figures, error) {
				return b.onTopic(ctx, s, 2*members, func(topic string) (figures, error) {
					return joinAndLeave(ctx, s, topic, members, b.duration)
				})
			},
		})
	}
	return all
}

// consumerGroup sends the heartbeats of its members without a pause, so that its times are the broker's.
type consumerGroup struct {
	topic      string // also the name of the group
	partitions int
	clients    []*kgo.Client // The members share their connections.
	members    []consumerMember
}

type consumerMember struct {
	epoch int32 // 0 joins the group, and -1 leaves it
	owns  []kmsg.ConsumerGroupHeartbeatRequestTopic
	// hasReported says that the coordinator knows what the member owns.
	hasReported bool
}

// newConsumerGroup returns a group that nobody has joined yet. The caller closes it, also after an error.
func newConsumerGroup(ctx context.Context, s *system, topic string, partitions, members int,
) (*consumerGroup, error) {
	g := &consumerGroup{topic: topic, partitions: partitions, members: make([]consumerMember, members)}
	for range min(members, manyConnections) {
		client, err := kgo.NewClient(kgo.SeedBrokers(s.addrs...))
		if err != nil {
			return g, err
		}
		g.clients = append(g.clients, client)
		// The first request creates the offsets topic, and fails until the coordinator has loaded it.
		err = retry(ctx, "find the coordinator", func(ctx context.Context) error {
			r := kmsg.NewPtrDescribeGroupsRequest()
			r.Groups = []string{topic}
			_, err := r.RequestWith(ctx, client)
			return err
		})
		if err != nil {
			return g, err
		}
	}
	return g, nil
}

func (g *consumerGroup) close() {
	for _, client := range g.clients {
		client.Close()
	}
}

func joinAndLeave(ctx context.Context, s *system, topic string, members int, steady time.Duration,
) (figures, error) {
	g, err := newConsumerGroup(ctx, s, topic, 2*members, members)
	defer g.close()
	if err != nil {
		return nil, err
	}
	got, begun := figures{}, time.Now()
	if err := g.settle(ctx); err != nil {
		return nil, err
	}
	got["join"], begun = millisecondsSince(begun), time.Now()
	for sent := members; time.Since(begun) < steady; sent += members {
		if err := g.beat(ctx, 0); err != nil {
			return nil, err
		}
		got["heartbeats"] = float64(sent) / time.Since(begun).Seconds()
	}
	begun = time.Now()
	if err := g.shrink(ctx, members-members/10); err != nil {
		return nil, err
	}
	if err := g.settle(ctx); err != nil {
		return nil, err
	}
	got["leave"] = millisecondsSince(begun)
	return got, g.shrink(ctx, 0)
}

// shrink lets all but the first members leave.
func (g *consumerGroup) shrink(ctx context.Context, remaining int) error {
	for i := remaining; i < len(g.members); i++ {
		g.members[i] = consumerMember{epoch: -1}
	}
	err := g.beat(ctx, remaining)
	g.members = g.members[:remaining]
	return err
}

// settle sends heartbeats until the members own all partitions, and each of them at least two.
func (g *consumerGroup) settle(ctx context.Context) error {
	return poll(ctx, "a stable group", time.Millisecond, func() (bool, error) {
		if err := g.beat(ctx, 0); err != nil {
			return false, err
		}
		owned := 0
		lacks := slices.ContainsFunc(g.members, func(m consumerMember) bool {
			if len(m.owns) == 0 || !m.hasReported {
				return true
			}
			owned += len(m.owns[0].Partitions)
			return len(m.owns[0].Partitions) < 2
		})
		return !lacks && owned == g.partitions, nil
	})
}

// beat sends one heartbeat for each member from the first one on.
func (g *consumerGroup) beat(ctx context.Context, first int) error {
	return inParallel(len(g.clients), len(g.clients), func(connection int) error {
		for i := first + connection; i < len(g.members); i += len(g.clients) {
			if err := g.heartbeat(ctx, g.clients[connection], i); err != nil {
				return fmt.Errorf("heartbeat of member %d in %s: %w", i, g.topic, err)
			}
		}
		return nil
	})
}

func (g *consumerGroup) heartbeat(ctx context.Context, client *kgo.Client, number int) error {
	m, r := &g.members[number], kmsg.NewPtrConsumerGroupHeartbeatRequest()
	r.Group, r.MemberID, r.MemberEpoch = g.topic, fmt.Sprintf("member-%d", number), m.epoch
	if m.epoch == 0 {
		r.RebalanceTimeoutMillis = int32(waitTimeout / time.Millisecond)
		r.SubscribedTopicNames = []string{g.topic}
	}
	if !m.hasReported && m.epoch >= 0 {
		r.Topics = append([]kmsg.ConsumerGroupHeartbeatRequestTopic{}, m.owns...)
	}
	response, err := r.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	if m.epoch, m.hasReported = response.MemberEpoch, response.Assignment == nil; !m.hasReported {
		m.owns = nil
		for _, t := range response.Assignment.Topics {
			owned := kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: t.TopicID, Partitions: t.Partitions}
			m.owns = append(m.owns, owned)
		}
	}
	return kerr.ErrorForCode(response.ErrorCode)
}
