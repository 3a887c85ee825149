package lab

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/chronik-go/chronik/protocol/batch"
)

// SameReplicas checks that all replicas of a topic hold the same bytes up to the log size; segment boundaries
// may differ. It retries, because a replica in the ISR may not have the last batch yet.
func (c *Cluster) SameReplicas(ctx context.Context, of string, partitions []Partition) error {
	return Poll(ctx, Patience, func(ctx context.Context) error { return c.compareReplicas(ctx, of, partitions) })
}

func (c *Cluster) compareReplicas(ctx context.Context, of string, partitions []Partition) error {
	sizes := map[int32]map[int32]int64{}
	for _, n := range c.Running() {
		known, err := n.Sizes(ctx, of)
		if err != nil {
			return err
		}
		sizes[n.ID] = known
	}
	for number, partition := range partitions {
		name := fmt.Sprintf("%s-%d", of, number)
		first := ""
		for _, id := range partition.Replicas {
			sum, err := c.Node(id).digest(ctx, of, int32(number), sizes[id][int32(number)])
			if err != nil {
				return err
			}
			if first == "" {
				first = sum
			}
			if sum != first {
				return fmt.Errorf("%s: node %d holds other bytes than node %d", name, id, partition.Replicas[0])
			}
		}
	}
	return nil
}

// digest returns the SHA-256 of the first size bytes of a replica. It fetches them from the node, because
// they may be in the write-ahead log.
func (n *Node) digest(ctx context.Context, topic string, partition int32, size int64) (string, error) {
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(kmsg.Fetch.Int16(), lastFetchByName)
	client, err := kgo.NewClient(append(n.cluster.Impatient(n.Kafka), kgo.MaxVersions(versions),
		kgo.RequestTimeoutOverhead(Patience), kgo.BrokerMaxReadBytes(1<<30))...)
	if err != nil {
		return "", err
	}
	defer client.Close()
	hash, wanted := sha256.New(), kmsg.NewFetchRequestTopicPartition()
	wanted.Partition, wanted.PartitionMaxBytes = partition, 8<<20
	for size > 0 {
		request := kmsg.NewPtrFetchRequest()
		request.Rack = "of no node" // Followers serve only clients with a rack, and no leader redirects this one.
		request.Topics = []kmsg.FetchRequestTopic{
			{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{wanted}},
		}
		answer, err := request.RequestWith(ctx, client.SeedBrokers()[0])
		if err != nil || len(answer.Topics) == 0 {
			return "", errors.Join(fmt.Errorf("node %d does not serve %s", n.ID, topic), err)
		}
		got, before := answer.Topics[0].Partitions[0], size
		b, rest, err := batch.Split(got.RecordBatches)
		for ; err == nil && len(b) > 0 && size > 0; b, rest, err = batch.Split(rest) {
			hash.Write(b)
			size, wanted.FetchOffset = size-int64(len(b)), int64(b.LastOffset())+1
		}
		if size == before {
			return "", errors.Join(fmt.Errorf("node %d lacks %d bytes of %s-%d", n.ID, size, topic, partition),
				kerr.ErrorForCode(got.ErrorCode))
		}
	}
	return hex.EncodeToString(hash.Sum(nil)), nil
}

// lastFetchByName is the last version of Fetch that needs no topic id.
const lastFetchByName = 12
