//go:build linux

package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

const (
	groupTopic      = "groups"
	committedOffset = 42
	failoverGroups  = 1000
	// failoverPoll is the interval at which groups that have not responded yet are queried again.
	failoverPoll = 5 * time.Millisecond
	// killedNode and liveNode are the ids of the node that fails and of the node that serves FindCoordinator.
	killedNode, liveNode = 1, 2
)

// coordinatorScenarios measure the group coordinator and the transaction coordinator.
func coordinatorScenarios() []scenario {
	duration := []metric{{figure: "time", unit: "ms"}}
	return []scenario{
		{
			name: "rebalance-classic", about: "one of 20 members leaves; a heartbeat every 100 ms", metrics: duration,
			run: rebalance(kgo.Balancers(kgo.RangeBalancer()), kgo.HeartbeatInterval(groupHeartbeat)),
		},
		{
			name: "rebalance-consumer", about: "the same with the consumer protocol (KIP-848)", metrics: duration,
			run: rebalance(kgo.ServerSideBalancer()),
		},
		{
			name: "offset-commits", about: "offset commits on 64 connections and on one, a group for each",
			metrics: concurrencyMetrics, run: onNewNodes(1, oneAndMany("commit", groupPartitions)),
		},
		{
			name: "transactions", about: "transactions of one record from 64 producers and from one",
			metrics: concurrencyMetrics, run: onNewNodes(1, oneAndMany("transact", groupPartitions)),
		},
		{
			name: "coordinator-failover", about: "kill -9 of one of three nodes until all 1,000 groups respond",
			metrics: []metric{{figure: "time", unit: "ms"}, {figure: "groups moved"}},
			run:     onNewNodes(3, coordinatorFailover),
		},
	}
}

// coordinatorFailover kills a node, and measures the time until each group that it coordinated has returned
// its committed offset from another node.
func coordinatorFailover(ctx context.Context, _ *bench, s *system) (figures, error) {
	client, err := offsetClient(ctx, s)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	if err := createGroups(ctx, client, failoverGroups); err != nil {
		return nil, err
	}
	p := &offsetPoller{client: client, pending: map[string]bool{}}
	for i := range failoverGroups {
		p.pending[groupName(i)] = true
	}
	coordinators, err := p.coordinators(ctx, liveNode)
	if err != nil {
		return nil, err
	}
	for name, id := range coordinators {
		if id != killedNode {
			delete(p.pending, name)
		}
	}
	moved, begun := len(p.pending), time.Now()
	s.nodes[killedNode-1].kill()
	err = poll(ctx, "coordinator failover", failoverPoll, func() (bool, error) { return p.step(ctx) })
	return figures{"time": millisecondsSince(begun), "groups moved": float64(moved)}, err
}

// offsetClient creates groupTopic and returns a client for commitOffset. The client uses request versions
// that identify topics by name, so no topic id has to be looked up.
func offsetClient(ctx context.Context, s *system) (*kgo.Client, error) {
	if err := s.createTopic(ctx, groupTopic, 1); err != nil {
		return nil, err
	}
	return kgo.NewClient(kgo.SeedBrokers(s.addrs...), kgo.MaxVersions(kversion.V3_7_0()))
}

func groupName(i int) string { return fmt.Sprintf("group-%d", i) }

// createGroups creates count groups without members by committing an offset for each.
func createGroups(ctx context.Context, client *kgo.Client, count int) error {
	return inParallel(count, manyConnections, func(i int) error {
		return commitOffset(ctx, client, groupName(i))
	})
}

func commitOffset(ctx context.Context, client *kgo.Client, group string) error {
	r := kmsg.NewPtrOffsetCommitRequest()
	r.Group, r.Generation = group, -1
	t := kmsg.NewOffsetCommitRequestTopic()
	t.Topic = groupTopic
	p := kmsg.NewOffsetCommitRequestTopicPartition()
	p.Offset = committedOffset
	t.Partitions = append(t.Partitions, p)
	r.Topics = append(r.Topics, t)
	response, err := r.RequestWith(ctx, client)
	if err != nil {
		return fmt.Errorf("commit for %s: %w", group, err)
	}
	return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
}

// offsetPoller fetches the offsets of groups until each group has responded.
type offsetPoller struct {
	client  *kgo.Client
	pending map[string]bool
}

// step queries each pending group that has a new coordinator, and reports whether all have responded.
func (p *offsetPoller) step(ctx context.Context) (bool, error) {
	found, err := p.coordinators(ctx, liveNode)
	if err != nil {
		return false, err
	}
	byNode := map[int32][]string{}
	for name, id := range found {
		if id != killedNode {
			byNode[id] = append(byNode[id], name)
		}
	}
	for id, names := range byNode {
		if err := p.fetch(ctx, int(id), names); err != nil {
			return false, err
		}
	}
	return len(p.pending) == 0, nil
}

// coordinators returns the coordinators that node knows for the pending groups.
func (p *offsetPoller) coordinators(ctx context.Context, node int) (map[string]int32, error) {
	r := kmsg.NewPtrFindCoordinatorRequest()
	r.CoordinatorKeys = slices.Collect(maps.Keys(p.pending))
	response, err := r.RequestWith(ctx, p.client.Broker(node))
	if err != nil {
		return nil, fmt.Errorf("find coordinators: %w", err)
	}
	found := make(map[string]int32)
	for _, c := range response.Coordinators {
		if c.ErrorCode == 0 {
			found[c.Key] = c.NodeID
		}
	}
	return found, nil
}

// fetch requests the offsets of groups from node, and removes the groups that respond from p.pending.
func (p *offsetPoller) fetch(ctx context.Context, node int, groups []string) error {
	r := kmsg.NewPtrOffsetFetchRequest()
	for _, name := range groups {
		group := kmsg.NewOffsetFetchRequestGroup()
		group.Group = name
		topic := kmsg.NewOffsetFetchRequestGroupTopic()
		topic.Topic, topic.Partitions = groupTopic, []int32{0}
		group.Topics = append(group.Topics, topic)
		r.Groups = append(r.Groups, group)
	}
	response, err := r.RequestWith(ctx, p.client.Broker(node))
	if err != nil {
		return fmt.Errorf("fetch offsets: %w", err)
	}
	for _, group := range response.Groups {
		if group.ErrorCode != 0 || group.Topics[0].Partitions[0].ErrorCode != 0 {
			continue // The coordinator is loading or has moved.
		}
		if got := group.Topics[0].Partitions[0].Offset; got != committedOffset {
			return fmt.Errorf("group %s: got offset %d, want %d", group.Group, got, committedOffset)
		}
		delete(p.pending, group.Group)
	}
	return nil
}
