package chroniktest

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// Leader returns the id of the node that leads a partition. It waits up to a minute for an election, and
// fails the test and returns -1 if the partition has no leader then.
func (b *Broker) Leader(topic string, partition int32) int32 {
	b.t.Helper()
	leader, err := b.awaitLeader(topic, partition, startTime)
	if b.report(err); err != nil {
		return -1
	}
	return leader.Config.NodeID
}

// MoveLeader makes a node the preferred leader of a partition, and returns when it leads. A node without a
// replica of the partition takes the place of the first replica. MoveLeader fails the test if the node does
// not lead within a minute.
func (b *Broker) MoveLeader(topic string, partition, node int32) {
	b.t.Helper()
	b.require(b.moveLeader(topic, partition, node, startTime))
}

func (b *Broker) moveLeader(topic string, index, to int32, within time.Duration) (*Fault, error) {
	fault := b.newFault("move the leader of %s-%d to node %d", topic, index, to)
	picked, err := b.pick([]int32{to})
	if err != nil {
		return fault, err
	}
	err = b.retry(within, func() error {
		partition, err := b.partition(topic, index)
		switch {
		case err != nil:
			return err
		case partition.Replicas[0] != to:
			return errors.Join(errors.New("the node is not the first replica"), picked[0].prefer(topic, partition))
		case partition.Leader != to:
			return errors.Join(fmt.Errorf("node %d leads", partition.Leader), picked[0].elect(topic, index))
		}
		return nil
	})
	if err != nil {
		return fault, err
	}
	return fault.begin(nil), nil
}

// prefer reassigns a partition so that this node is its first replica.
func (n *node) prefer(topic string, partition partitionState) error {
	id, replicas := n.Config.NodeID, slices.Clone(partition.Replicas)
	if at := slices.Index(replicas, id); at > 0 {
		replicas[at] = replicas[0]
	}
	replicas[0] = id
	reassign := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	partitions := []kmsg.AlterPartitionAssignmentsRequestTopicPartition{
		{Partition: partition.Partition, Replicas: replicas},
	}
	reassign.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: topic, Partitions: partitions}}
	response, err := request[*kmsg.AlterPartitionAssignmentsResponse](n, 0, reassign)
	if err != nil || len(response.Topics) == 0 {
		return err
	}
	result := response.Topics[0].Partitions[0]
	return kafkaclient.ErrorOf(result.ErrorCode, result.ErrorMessage)
}

// elect asks for the election of a partition's preferred leader.
func (n *node) elect(topic string, index int32) error {
	election := kmsg.NewPtrElectLeadersRequest()
	election.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: topic, Partitions: []int32{index}}}
	response, err := request[*kmsg.ElectLeadersResponse](n, 2, election)
	if err != nil || len(response.Topics) == 0 {
		return err
	}
	result := response.Topics[0].Partitions[0]
	return kafkaclient.ErrorOf(result.ErrorCode, result.ErrorMessage)
}

type partitionState = kmsg.MetadataResponseTopicPartition

var errNoNode = errors.New("no node serves")

// metadata returns the metadata of each node that responds. Without a topic it has all topics.
func (b *Broker) metadata(topics ...string) (responses []*kmsg.MetadataResponse) {
	for _, n := range b.nodes {
		query := kmsg.NewPtrMetadataRequest()
		for _, topic := range topics {
			query.Topics = append(query.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
		}
		if response, err := request[*kmsg.MetadataResponse](n, 12, query); err == nil {
			responses = append(responses, response)
		}
	}
	return responses
}

// partitions returns, by index, the state with the highest leader epoch that any node knows.
func (b *Broker) partitions(topic string) ([]partitionState, error) {
	responses := b.metadata(topic)
	if len(responses) == 0 {
		return nil, errNoNode
	}
	var states []partitionState
	for _, response := range responses {
		for _, known := range response.Topics[0].Partitions {
			for len(states) <= int(known.Partition) {
				states = append(states, partitionState{Leader: -1, LeaderEpoch: -2})
			}
			newest := &states[known.Partition]
			if known.LeaderEpoch > newest.LeaderEpoch || known.LeaderEpoch == newest.LeaderEpoch && newest.Leader < 0 {
				*newest = known
			}
		}
	}
	if len(states) > 0 {
		return states, nil
	}
	code := protocol.Code(responses[0].Topics[0].ErrorCode)
	if code == protocol.UnknownTopicOrPartition || code == protocol.InvalidTopicException {
		return nil, finalError{fmt.Errorf("there is no topic %q; the option Topics creates one", topic)}
	}
	return nil, fmt.Errorf("topic %q: %v", topic, code)
}

func (b *Broker) partition(topic string, index int32) (partitionState, error) {
	states, err := b.partitions(topic)
	if err != nil {
		return partitionState{}, err
	}
	if index < 0 || int(index) >= len(states) {
		return partitionState{}, finalError{fmt.Errorf("topic %q has the partitions 0 to %d", topic, len(states)-1)}
	}
	return states[index], nil
}

func (b *Broker) awaitPartitions(topic string, within time.Duration) (states []partitionState, err error) {
	err = b.retry(within, func() error {
		states, err = b.partitions(topic)
		return err
	})
	return states, err
}

func (b *Broker) awaitLeader(topic string, index int32, within time.Duration) (leader *node, err error) {
	err = b.retry(within, func() error {
		partition, err := b.partition(topic, index)
		if err != nil {
			return err
		}
		if leader = b.runningNode(partition.Leader); leader == nil {
			return fmt.Errorf("%s-%d has no leader", topic, index)
		}
		return nil
	})
	return leader, err
}

// awaitController returns the controller that a majority of the nodes names.
func (b *Broker) awaitController(within time.Duration) (controller *node, err error) {
	err = b.retry(within, func() error {
		votes := map[int32]int{}
		for _, response := range b.metadata(image.OffsetsTopic) {
			votes[response.ControllerID]++
			if controller = b.runningNode(response.ControllerID); controller != nil &&
				2*votes[response.ControllerID] > len(b.nodes) {
				return nil
			}
		}
		return errors.New("the cluster has no controller")
	})
	return controller, err
}

// runningNode returns nil if no node with the id runs.
func (b *Broker) runningNode(id int32) *node {
	for _, n := range b.nodes {
		if n.Config.NodeID == id && !n.root().IsZero() {
			return n
		}
	}
	return nil
}
