package controller

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// RaiseReplication adds replicas to partitions that are below the configured replication factor, such as
// those created when the cluster had fewer brokers. It never removes replicas.
type RaiseReplication struct{}

// replicationFactor returns the replication factor with which a topic would be created now.
func replicationFactor(layers kafkaconfig.Layers, topic string) int {
	name := kafkaconfig.DefaultReplicationFactor
	switch topic {
	case image.OffsetsTopic:
		name = kafkaconfig.OffsetsReplication
	case image.TransactionsTopic:
		name = kafkaconfig.TransactionsReplication
	}
	return int(layers.BrokerInt(name))
}

// BelowReplicationFactor counts the partitions that have fewer assigned replicas than a broker's
// configuration prescribes. static is as for NewPlanner.
func BelowReplicationFactor(i *image.Image, broker int32, static map[string]string) (partitions int) {
	layers := kafkaconfig.LayersOf(i, broker, static, nil)
	for topic := range i.Topics() {
		want := replicationFactor(layers, topic.Name)
		for _, p := range topic.Partitions {
			if len(p.Target()) < want {
				partitions++
			}
		}
	}
	return partitions
}
