//test:race

package monitoring

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// cluster has three nodes in this process, whose actors can be made to hang.
type cluster struct {
	*testcluster.Cluster
	t      *testing.T
	client *kgo.Client
}

// startVirtual starts a cluster on memnet. The caller runs under testing/synctest.
func startVirtual(t *testing.T) *cluster {
	t.Helper()
	return start(t)
}

// startOnSockets starts a cluster that other processes can reach. A stalled machine makes no node count as dead.
func startOnSockets(t *testing.T) *cluster {
	t.Helper()
	peers := testcluster.Peers(3)
	for i := range peers {
		kafka, err := node.FreeAddress()
		raft, err2 := node.FreeAddress()
		if err := errors.Join(err, err2); err != nil {
			t.Fatal(err)
		}
		peers[i].Kafka, peers[i].Raft = kafka, raft
	}
	return start(t, func(n *testcluster.Node) {
		n.UseLoopback()
		s, self := &n.Config, peers[n.Config.NodeID-1]
		s.Peers, s.Bind.Kafka, s.Bind.Raft, s.Limits.PeerSilence = peers, self.Kafka, self.Raft, node.Deadline
	})
}

func start(t *testing.T, changes ...func(*testcluster.Node)) *cluster {
	t.Helper()
	c := testcluster.Start(t, 3, append(changes, func(n *testcluster.Node) {
		n.Config.Bind.Metrics, n.Faults, n.Timeout = "127.0.0.1:0", new(kit.Faults), node.Deadline
	})...).StopAtEnd(t)
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(kmsg.OffsetCommit.Int16(), 9) // later ones name topics by id
	client := c.Client(t, kgo.SeedBrokers(c.Addrs()...), kgo.MaxVersions(versions), kgo.UnknownTopicRetries(-1),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	return &cluster{Cluster: c, t: t, client: client}
}

// fill makes a topic of so many partitions, each with records that were written a minute apart, the first one
// an hour ago.
func (c *cluster) fill(ctx context.Context, topic string, partitions int32) {
	c.t.Helper()
	if err := topics.CreateReplicated(ctx, c.client, topic, partitions, 3, nil); err != nil {
		c.t.Fatal(err)
	}
	var batch []*kgo.Record
	first := time.Now().Add(-time.Hour)
	for p := range partitions {
		for i := range records {
			at := first.Add(time.Duration(i) * time.Minute)
			batch = append(batch, &kgo.Record{Topic: topic, Partition: p, Timestamp: at, Value: []byte("value")})
		}
	}
	if err := c.client.ProduceSync(ctx, batch...).FirstErr(); err != nil {
		c.t.Fatal(err)
	}
}

// records is how many there are in each partition.
const records = 5

// commit stores the offset of a group in all partitions of a topic.
func (c *cluster) commit(ctx context.Context, group, topic string, partitions int32, offset int64) {
	c.t.Helper()
	r := kmsg.NewPtrOffsetCommitRequest()
	r.Group, r.Generation = group, -1
	one := kmsg.NewOffsetCommitRequestTopic()
	one.Topic = topic
	for p := range partitions {
		at := kmsg.NewOffsetCommitRequestTopicPartition()
		at.Partition, at.Offset, at.LeaderEpoch = p, offset, -1
		one.Partitions = append(one.Partitions, at)
	}
	r.Topics = append(r.Topics, one)
	c.until(ctx, "commit of "+group, func() error {
		response, err := r.RequestWith(ctx, c.client)
		if err != nil {
			return err
		}
		for _, p := range response.Topics[0].Partitions {
			err = errors.Join(err, kerr.ErrorForCode(p.ErrorCode))
		}
		return err
	})
}

// until asks again until there is no error.
func (c *cluster) until(ctx context.Context, what string, ask func() error) {
	c.t.Helper()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		err := ask()
		if err == nil {
			return
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			c.t.Fatalf("%s: %v", what, err)
		}
	}
}

// get returns a page of a node.
func (c *cluster) get(ctx context.Context, n *testcluster.Node, path string) (string, error) {
	url := "http://" + n.Running().AdminAddr() + path
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return "", err
	}
	response, err := c.HTTPClient().Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", path, response.Status, text)
	}
	return string(text), err
}

// scrape returns the value of each series on a page of metrics.
func (c *cluster) scrape(ctx context.Context, n *testcluster.Node, path string) (map[string]string, error) {
	page, err := c.get(ctx, n, path)
	if err != nil {
		return nil, err
	}
	found := map[string]string{}
	for line := range strings.Lines(page) {
		at := strings.LastIndexByte(line, ' ')
		if strings.HasPrefix(line, "#") || at < 0 {
			continue
		}
		if _, twice := found[line[:at]]; twice {
			return nil, fmt.Errorf("%s has %s twice", path, line[:at])
		}
		found[line[:at]] = strings.TrimSpace(line[at:])
	}
	return found, nil
}
