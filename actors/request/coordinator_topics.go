package request

import (
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// coordinatorTopics has the broker configs with which the internal topics of the coordinators are created.
var coordinatorTopics = map[string]struct{ partitions, replication, compression string }{
	image.OffsetsTopic: {kafkaconfig.OffsetsPartitions, kafkaconfig.OffsetsReplication, "producer"},
	image.TransactionsTopic: {
		kafkaconfig.TransactionsPartitions, kafkaconfig.TransactionsReplication, "uncompressed",
	},
}

// Segments of these topics are small, since a new coordinator reads all of them (offsets.topic.segment.bytes,
// transaction.state.log.segment.bytes).
const coordinatorSegmentBytes = "104857600"

// NewCoordinatorTopic returns the request that creates image.OffsetsTopic or image.TransactionsTopic.
func NewCoordinatorTopic(env *Env, name string) controller.CreateTopic {
	layers, topic := env.Layers(env.Image(), nil), coordinatorTopics[name]
	// The replication factor is capped at the size of the cluster, or no group could work in a cluster that
	// has shrunk. The reconciler adds the missing replicas later.
	replicationFactor := min(layers.BrokerInt(topic.replication), int64(max(1, env.Image().Size())))
	return controller.CreateTopic{
		Name:              name,
		Partitions:        int32(layers.BrokerInt(topic.partitions)),
		ReplicationFactor: int16(replicationFactor),
		Configs: map[string]*string{
			kafkaconfig.CleanupPolicy:   new(kafkaconfig.PolicyCompact),
			kafkaconfig.CompressionType: new(topic.compression),
			kafkaconfig.SegmentBytes:    new(coordinatorSegmentBytes),
		},
	}
}

// EnsureTransactionsTopic begins to create the topic of the transaction coordinators if this node knows none.
// A producer that was initialized by another cluster writes without looking for its coordinator, and would
// retry for ever. Only a coordinator can refuse it, because the metadata of this node may be behind.
func EnsureTransactionsTopic(env *Env) {
	if env.Image().Topic(image.TransactionsTopic) == nil {
		env.Metadata.Tell(metadata.Submit{Request: NewCoordinatorTopic(env, image.TransactionsTopic)})
	}
}
