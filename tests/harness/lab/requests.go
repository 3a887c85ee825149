package lab

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/harness/topics"
)

// minInSync makes a write with acks=all wait for a majority of three.
var minInSync = map[string]string{"min.insync.replicas": "2"}

// Create creates a topic through a running member, and lets the controller place the replicas.
func (c *Cluster) Create(name string, partitions int32, replicas int16) {
	c.t.Helper()
	c.CreateWith(func(ctx context.Context, client *kgo.Client) error {
		configs := minInSync
		if replicas < 2 {
			configs = nil
		}
		return topics.CreateReplicated(ctx, client, name, partitions, replicas, configs)
	})
}

// CreateAssigned creates a topic with the given replica assignment. The preferred leader comes first.
func (c *Cluster) CreateAssigned(name string, assignment [][]int32) {
	c.t.Helper()
	c.CreateWith(func(ctx context.Context, client *kgo.Client) error {
		return topics.CreateAssigned(ctx, client, name, assignment, minInSync)
	})
}

// CreateWith makes a topic with the given request. It repeats a request that fails, because the controller
// may change meanwhile or take a slow node for dead. A request that failed may have made the topic all the
// same.
func (c *Cluster) CreateWith(create func(context.Context, *kgo.Client) error) {
	c.t.Helper()
	client := c.Client(c.Running()[0])
	defer client.Close()
	c.Until(Patience, "create a topic", func(ctx context.Context) error {
		if err := create(ctx, client); !errors.Is(err, kerr.TopicAlreadyExists) {
			return err
		}
		return nil
	})
}

// Sizes returns the node's log size in bytes for each partition of a topic. The files may be longer, because
// they can end in uncommitted data.
func (n *Node) Sizes(ctx context.Context, topic string) (map[int32]int64, error) {
	answer, err := n.Ask(ctx, kmsg.NewPtrDescribeLogDirsRequest())
	if err != nil {
		return nil, err
	}
	sizes := map[int32]int64{}
	for _, dir := range answer.(*kmsg.DescribeLogDirsResponse).Dirs {
		if err := kerr.ErrorForCode(dir.ErrorCode); err != nil {
			return nil, fmt.Errorf("describe the log directory of node %d: %w", n.ID, err)
		}
		for _, one := range dir.Topics {
			for _, p := range one.Partitions {
				if one.Topic == topic {
					sizes[p.Partition] = p.Size
				}
			}
		}
	}
	return sizes, nil
}

// Quorum is the metadata's Raft group as a node describes it to clients.
type Quorum struct {
	Leader            int32
	Epoch             int32
	Voters, Observers []int32
}

// Quorum asks a node for the metadata's Raft group.
func (n *Node) Quorum(ctx context.Context) (Quorum, error) {
	partition := kmsg.NewDescribeQuorumRequestTopicPartition()
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = "__cluster_metadata"
	topic.Partitions = append(topic.Partitions, partition)
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.Topics = append(request.Topics, topic)
	answer, err := n.Ask(ctx, request)
	if err != nil {
		return Quorum{}, err
	}
	response := answer.(*kmsg.DescribeQuorumResponse)
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return Quorum{}, fmt.Errorf("describe the quorum: %w", err)
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return Quorum{}, fmt.Errorf("describe the quorum: an answer about %d topics", len(response.Topics))
	}
	p := response.Topics[0].Partitions[0]
	quorum := Quorum{Leader: p.LeaderID, Epoch: p.LeaderEpoch}
	for _, voter := range p.CurrentVoters {
		quorum.Voters = append(quorum.Voters, voter.ReplicaID)
	}
	for _, observer := range p.Observers {
		quorum.Observers = append(quorum.Observers, observer.ReplicaID)
	}
	return quorum, kerr.ErrorForCode(p.ErrorCode)
}

// AwaitQuorum asks the first running node until the metadata has a leader that the node knows.
func (c *Cluster) AwaitQuorum() Quorum {
	c.t.Helper()
	var quorum Quorum
	c.Until(Patience, "a leader of the metadata", func(ctx context.Context) (err error) {
		quorum, err = c.Running()[0].Quorum(ctx)
		if err == nil && quorum.Leader <= 0 {
			err = fmt.Errorf("none yet: %+v", quorum)
		}
		return err
	})
	return quorum
}

// Reassign starts a reassignment of partitions; nil replicas cancel one in progress. It retries after a
// retriable error, such as a change of the controller.
func (c *Cluster) Reassign(client *kgo.Client, name string, target map[int32][]int32) error {
	return Poll(c.t.Context(), Patience, func(ctx context.Context) error {
		err := reassign(ctx, client, name, target)
		if code, ok := errors.AsType[*kerr.Error](err); ok && !code.Retriable {
			return Permanent(err)
		}
		return err
	})
}

func reassign(ctx context.Context, client *kgo.Client, name string, target map[int32][]int32) error {
	topic := kmsg.NewAlterPartitionAssignmentsRequestTopic()
	topic.Topic = name
	for partition, replicas := range target {
		one := kmsg.NewAlterPartitionAssignmentsRequestTopicPartition()
		one.Partition, one.Replicas = partition, replicas
		topic.Partitions = append(topic.Partitions, one)
	}
	request := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	request.TimeoutMillis = int32(Patience.Milliseconds())
	request.Topics = append(request.Topics, topic)
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return fmt.Errorf("reassign %s: %w", name, err)
	}
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return fmt.Errorf("reassign %s: %w", name, err)
	}
	for _, p := range response.Topics[0].Partitions {
		if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
			return fmt.Errorf("reassign %s-%d: %w", name, p.Partition, err)
		}
	}
	return nil
}

// Reassigning lists the partitions with a reassignment in progress.
func (c *Cluster) Reassigning(ctx context.Context, client *kgo.Client) (map[string][]int32, error) {
	response, err := kmsg.NewPtrListPartitionReassignmentsRequest().RequestWith(ctx, client)
	if err != nil {
		return nil, fmt.Errorf("list reassignments: %w", err)
	}
	under := make(map[string][]int32)
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			under[topic.Topic] = append(under[topic.Topic], p.Partition)
		}
	}
	return under, kerr.ErrorForCode(response.ErrorCode)
}
