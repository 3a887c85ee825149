package chaos

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// administer asks what only people and their tools ask: who votes in the metadata log, for producer ids, and on a
// cluster for another order of the replicas of a partition and for the first of them to lead. What becomes of it
// is seen by the others.
func (l *load) administer() {
	client := l.world.client()
	defer client.Close()
	for i := 0; l.running(requestPace); i++ {
		ctx, cancel := context.WithTimeout(l.ctx, requestDeadline)
		begun := time.Now()
		_, _ = quorumRequest().RequestWith(ctx, client)
		_, _ = kmsg.NewPtrInitProducerIDRequest().RequestWith(ctx, client)
		l.took("question of an administrator", begun)
		if len(l.world.nodes) > 1 {
			l.world.handOver(ctx, client, "table", int32(i%partitions))
		}
		cancel()
	}
}

func quorumRequest() *kmsg.DescribeQuorumRequest {
	request := kmsg.NewPtrDescribeQuorumRequest()
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = "__cluster_metadata"
	topic.Partitions = append(topic.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	request.Topics = append(request.Topics, topic)
	return request
}

// mostCopies is how many a partition has that nobody has said a number for.
const mostCopies = 3

// handOver has the next replica of a partition come first, and lead.
func (w *world) handOver(ctx context.Context, client *kgo.Client, topic string, index int32) {
	described, err := topicOf(ctx, client, topic)
	if err != nil || int(index) >= len(described.Partitions) {
		return // it comes with the first member of a group
	}
	partition := kmsg.NewAlterPartitionAssignmentsRequestTopicPartition()
	partition.Partition = index
	for _, p := range described.Partitions {
		if p.Partition != index {
			continue
		}
		if len(p.Replicas) < 2 || len(p.Replicas) != len(p.ISR) || len(p.Replicas) > mostCopies {
			return // it is being moved: what is there now is more than it is to have
		}
		partition.Replicas = append(slices.Clone(p.Replicas[1:]), p.Replicas[0])
	}
	assigned := kmsg.NewAlterPartitionAssignmentsRequestTopic()
	assigned.Topic, assigned.Partitions = topic, append(assigned.Partitions, partition)
	assign := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	assign.Topics, assign.TimeoutMillis = append(assign.Topics, assigned), 1000
	_, _ = assign.RequestWith(ctx, client)
	elected := kmsg.NewElectLeadersRequestTopic()
	elected.Topic, elected.Partitions = topic, []int32{index}
	elect := kmsg.NewPtrElectLeadersRequest()
	elect.Topics, elect.TimeoutMillis = append(elect.Topics, elected), 1000
	_, _ = elect.RequestWith(ctx, client)
}
