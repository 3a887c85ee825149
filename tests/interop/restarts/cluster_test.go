package restarts

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/interop/restarts/history"
)

// cluster is three nodes in three racks, with the test's own view of their topics.
type cluster struct {
	*lab.Cluster
	t      *testing.T
	topics []string
	client *kgo.Client
}

func rack(index int) string { return fmt.Sprintf("rack-%c", 'a'+index) }

func startCluster(t *testing.T) *cluster {
	c := &cluster{t: t, Cluster: lab.New(t, lab.Options{
		Binary: program, Nodes: history.Nodes,
		Env: []string{
			// A stalled machine breaks no link. The peers of a killed node notice its closed connections.
			"CHRONIK_LIMITS_PEER_SILENCE=" + lab.Patience.String(),
			// With equal numbers, the two coordinators of a processor would be together either always or never.
			"CHRONIK_GROUPS_OFFSETS_PARTITIONS=12", "CHRONIK_TRANSACTIONS_STATE_PARTITIONS=11",
			// A new group gets its assignment, and fetches its offsets, while the restart is still under way.
			"CHRONIK_GROUPS_INITIAL_REBALANCE_DELAY=100ms",
			"CHRONIK_GROUPS_CONSUMER_HEARTBEAT_INTERVAL=1s", "CHRONIK_GROUPS_CONSUMER_MIN_HEARTBEAT_INTERVAL=1s",
		},
	})}
	for i, n := range c.Nodes {
		n.Env = []string{"CHRONIK_RACK=" + rack(i)}
	}
	c.StartAll()
	c.client = c.Client(c.Node(1), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	return c
}

func (c *cluster) create(topics ...string) {
	for _, topic := range topics {
		c.Create(topic, history.Partitions, history.Nodes)
	}
	c.topics = append(c.topics, topics...)
}

// tick writes one record to each partition of ticks.
func (c *cluster) tick(restart int) {
	var records []*kgo.Record
	for partition := range int32(history.Partitions) {
		records = append(records, &kgo.Record{Topic: ticks, Partition: partition, Value: fmt.Append(nil, "tick/", restart)})
	}
	c.Until(lab.Patience, "a tick", func(ctx context.Context) error {
		return lab.Permanent(c.client.ProduceSync(ctx, records...).FirstErr())
	})
}

// ends returns the high watermarks of all topics.
func (c *cluster) ends() map[string]history.Offsets {
	ends := map[string]history.Offsets{}
	c.Until(lab.Patience, "the end offsets", func(ctx context.Context) error {
		listed, err := kadm.NewClient(c.client).ListEndOffsets(ctx, c.topics...)
		for _, topic := range c.topics {
			var offsets history.Offsets
			for partition := range offsets {
				offsets[partition] = listed[topic][int32(partition)].Offset
			}
			ends[topic] = offsets
		}
		return cmp.Or(err, listed.Error())
	})
	return ends
}

// committed returns the offsets that a group has committed for a topic.
func (c *cluster) committed(group, topic string) (offsets history.Offsets) {
	c.Until(lab.Patience, "the offsets of "+group, func(ctx context.Context) error {
		fetched, err := kadm.NewClient(c.client).FetchOffsets(kadm.RequireStable(ctx), group)
		for partition := range offsets {
			offsets[partition] = fetched[topic][int32(partition)].At
		}
		return cmp.Or(err, fetched.Error())
	})
	return offsets
}

// read returns the committed records of all topics. It fails the test if a transaction stays open.
func (c *cluster) read() map[string]history.Topic {
	ctx, cancel := context.WithTimeout(c.t.Context(), lab.Patience)
	defer cancel()
	reader := c.Client(c.Node(1), kgo.ConsumeTopics(c.topics...), kgo.KeepControlRecords(),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	stored, unread := map[string]history.Topic{}, c.ends()
	for {
		maps.DeleteFunc(unread, func(_ string, ends history.Offsets) bool { return ends == history.Offsets{} })
		if len(unread) == 0 {
			return stored
		}
		fetches := reader.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			c.t.Fatalf("the topics are not read up to %v: %v", unread, err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			topic, ends := stored[r.Topic], unread[r.Topic]
			if !r.Attrs.IsControl() {
				topic[r.Partition] = append(topic[r.Partition], history.Record{Offset: r.Offset, Value: string(r.Value)})
			}
			if r.Offset+1 >= ends[r.Partition] {
				ends[r.Partition] = 0
			}
			stored[r.Topic], unread[r.Topic] = topic, ends
		})
	}
}
