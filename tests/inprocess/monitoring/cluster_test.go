package monitoring

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// cluster has three nodes in this process, whose actors can be made to hang.
type cluster struct {
	t       *testing.T
	nodes   []*broker.Running
	faults  []*kit.Faults
	client  *kgo.Client
	network broker.Network
	web     *http.Client
}

// startVirtual starts a cluster on memnet. The caller runs under testing/synctest.
func startVirtual(t *testing.T) *cluster {
	t.Helper()
	port := 9000
	return start(t, memnet.New(), config.Default().Limits.PeerSilence, func() (string, error) {
		port++
		return fmt.Sprint("127.0.0.1:", port), nil
	})
}

// startOnSockets starts a cluster that other processes can reach. A stalled machine makes no node count as dead.
func startOnSockets(t *testing.T) *cluster {
	t.Helper()
	return start(t, new(sockets), node.Deadline, node.FreeAddress)
}

// sockets is TCP as a broker.Network.
type sockets struct {
	net.ListenConfig
	net.Dialer
}

func start(t *testing.T, network broker.Network, silence time.Duration, free func() (string, error)) *cluster {
	t.Helper()
	c := &cluster{t: t, nodes: make([]*broker.Running, 3), network: network, web: &http.Client{
		Transport: &http.Transport{DialContext: network.DialContext, DisableKeepAlives: true},
	}}
	var peers []config.Peer
	var seeds []string
	for id := range c.nodes {
		kafka, err := free()
		raft, err2 := free()
		if err := errors.Join(err, err2); err != nil {
			t.Fatal(err)
		}
		peers = append(peers, config.Peer{ID: int32(id + 1), Kafka: kafka, Raft: raft})
		seeds = append(seeds, kafka)
		c.faults = append(c.faults, new(kit.Faults))
	}
	var starting sync.WaitGroup
	for i := range c.nodes {
		starting.Go(func() { c.start(i, peers, silence) })
	}
	if starting.Wait(); t.Failed() {
		t.FailNow()
	}
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(kmsg.OffsetCommit.Int16(), 9) // later ones name topics by id
	client, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.MaxVersions(versions),
		kgo.Dialer(network.DialContext), kgo.MetadataMinAge(100*time.Millisecond), kgo.UnknownTopicRetries(-1),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	c.client = client
	return c
}

func (c *cluster) start(i int, peers []config.Peer, silence time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), node.Deadline)
	defer cancel()
	settings := config.Default()
	settings.DataDir, settings.NodeID, settings.Peers = "data", peers[i].ID, peers
	settings.Bind.Kafka, settings.Bind.Raft, settings.Bind.Metrics = peers[i].Kafka, peers[i].Raft, "127.0.0.1:0"
	settings.Storage.ReserveBytes, settings.Storage.WALFileBytes = 0, 4<<20
	settings.Limits.PeerSilence = silence
	one, err := broker.Start(ctx, broker.Options{
		Config: settings, Network: c.network, FS: vfs.NewMem(), Log: zerolog.Nop(), Faults: c.faults[i],
	})
	if err != nil {
		c.t.Errorf("start node %d: %v", i+1, err)
		return
	}
	c.nodes[i] = one
	c.t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), node.Deadline)
		defer cancel()
		if err := one.Stop(ctx); err != nil {
			c.t.Errorf("stop node %d: %v", i+1, err)
		}
	})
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
func (c *cluster) get(ctx context.Context, one *broker.Running, path string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+one.AdminAddr()+path, http.NoBody)
	if err != nil {
		return "", err
	}
	response, err := c.web.Do(request)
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
func (c *cluster) scrape(ctx context.Context, one *broker.Running, path string) (map[string]string, error) {
	page, err := c.get(ctx, one, path)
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
