package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/cluster"
	"github.com/twmb/franz-go/pkg/kgo"
	"google.golang.org/protobuf/proto"
)

// members is a cluster.ClusterProvider that needs no discovery service. Each member announces itself in a
// topic, and belongs to the cluster until its port does not accept a connection. That suffices on one
// machine; across machines, use one of protoactor-go's providers.
type members struct {
	client *kgo.Client // It consumes the topic from its start.
	key    string      // The announcement of a restarted process replaces that of its predecessor.
	stop   context.CancelFunc
}

// StartMember implements cluster.ClusterProvider.
func (m *members) StartMember(c *cluster.Cluster) error {
	host, port, err := c.ActorSystem.GetHostPort()
	if err != nil {
		return err
	}
	self := &cluster.Member{Id: c.ActorSystem.ID, Host: host, Port: int32(port), Kinds: c.GetClusterKinds()}
	value, err := proto.Marshal(self)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	announcement := &kgo.Record{Topic: "members", Key: []byte(m.key), Value: value}
	if err := m.client.ProduceSync(ctx, announcement).FirstErr(); err != nil {
		return fmt.Errorf("announce the member: %w", err)
	}
	return m.StartClient(c)
}

// StartClient implements cluster.ClusterProvider.
func (m *members) StartClient(c *cluster.Cluster) error {
	ctx, stop := context.WithCancel(context.Background())
	m.stop = stop
	go m.watch(ctx, c)
	return nil
}

// Shutdown implements cluster.ClusterProvider.
func (m *members) Shutdown(bool) error {
	m.stop()
	return nil
}

func (m *members) watch(ctx context.Context, c *cluster.Cluster) {
	alive := map[string]*cluster.Member{}
	for ctx.Err() == nil {
		poll, cancel := context.WithTimeout(ctx, 250*time.Millisecond)
		fetches := m.client.PollFetches(poll)
		cancel()
		if err := fetches.Err(); err != nil && !errors.Is(err, poll.Err()) {
			c.Logger().Warn("cannot read the announcements", "error", err)
		}
		for _, announcement := range fetches.Records() {
			member := new(cluster.Member)
			if err := proto.Unmarshal(announcement.Value, member); err != nil {
				c.Logger().Warn("cannot decode an announcement", "offset", announcement.Offset, "error", err)
				continue
			}
			alive[string(announcement.Key)] = member
		}
		maps.DeleteFunc(alive, func(_ string, member *cluster.Member) bool { return !accepts(member.Address()) })
		c.MemberList.UpdateClusterTopology(slices.Collect(maps.Values(alive)))
	}
}

func accepts(address string) bool {
	connection, err := net.DialTimeout("tcp", address, patience)
	if err == nil {
		_ = connection.Close() // Nothing was written.
	}
	return err == nil
}
