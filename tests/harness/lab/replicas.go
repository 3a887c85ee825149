package lab

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/chronik-go/chronik/protocol/batch"
)

// SameReplicas checks that all replicas of a topic hold the same bytes up to the log size; segment boundaries
// may differ. It retries, because a replica in the ISR may not have the last batch yet.
func (c *Cluster) SameReplicas(ctx context.Context, topic string, partitions []Partition) error {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	for index, partition := range partitions {
		err := Poll(ctx, Patience, func(ctx context.Context) error {
			return c.compareReplicas(ctx, topic, int32(index), partition.Replicas)
		})
		if err != nil {
			return fmt.Errorf("%s-%d: %w", topic, index, err)
		}
	}
	return nil
}

func (c *Cluster) compareReplicas(ctx context.Context, topic string, partition int32, nodes []int32) error {
	var first uint64
	for i, id := range nodes {
		switch sum, err := c.Node(id).digest(ctx, topic, partition); {
		case err != nil:
			return fmt.Errorf("node %d: %w", id, err)
		case i == 0:
			first = sum
		case sum != first:
			return fmt.Errorf("node %d holds other bytes than node %d", id, nodes[0])
		}
	}
	return nil
}

// digest returns a hash of a replica. It fetches the bytes from the node, because they may be in the
// write-ahead log. A cryptographic hash would take most of the time on a CPU without instructions for it.
func (n *Node) digest(ctx context.Context, topic string, partition int32) (uint64, error) {
	sizes, err := n.Sizes(ctx, topic)
	size, found := sizes[partition]
	if err != nil || !found {
		return 0, errors.Join(errors.New("the size of the replica is unknown"), err)
	}
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(kmsg.Fetch.Int16(), lastFetchByName)
	client, err := kgo.NewClient(append(n.cluster.Impatient(n.Kafka), kgo.MaxVersions(versions),
		kgo.RequestTimeoutOverhead(Patience), kgo.BrokerMaxReadBytes(1<<30))...)
	if err != nil {
		return 0, err
	}
	defer client.Close()
	hash, wanted := xxhash.New(), kmsg.NewFetchRequestTopicPartition()
	wanted.Partition, wanted.PartitionMaxBytes = partition, 8<<20
	for size > 0 {
		request := kmsg.NewPtrFetchRequest()
		request.Rack = "of no node" // Followers serve only clients with a rack, and no leader redirects this one.
		request.Topics = []kmsg.FetchRequestTopic{
			{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{wanted}},
		}
		begun := time.Now()
		answer, err := request.RequestWith(ctx, client.SeedBrokers()[0])
		if err != nil || len(answer.Topics) == 0 {
			return 0, errors.Join(
				fmt.Errorf("the fetch at offset %d has failed after %s", wanted.FetchOffset, time.Since(begun)), err)
		}
		got, before := answer.Topics[0].Partitions[0], size
		b, rest, err := batch.Split(got.RecordBatches)
		for ; err == nil && len(b) > 0 && size > 0; b, rest, err = batch.Split(rest) {
			hash.Write(b)
			size, wanted.FetchOffset = size-int64(len(b)), int64(b.LastOffset())+1
		}
		if size == before {
			return 0, errors.Join(fmt.Errorf("%d bytes are missing", size), kerr.ErrorForCode(got.ErrorCode))
		}
	}
	return hash.Sum64(), nil
}

// lastFetchByName is the last version of Fetch that needs no topic id.
const lastFetchByName = 12
