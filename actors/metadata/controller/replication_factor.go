package controller

import (
	"maps"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
)

// AddReplicas stores that topics are to grow to their default replication factor, also on brokers that join
// later. Without Topics it applies to all that exist. It never removes replicas.
type AddReplicas struct{ Topics []string }

func (p *Planner) addReplicas(tail *image.Image, r AddReplicas) (Plan, error) {
	names := r.Topics
	for _, name := range names {
		if tail.Topic(name) == nil {
			return Plan{}, refuse(protocol.UnknownTopicOrPartition, "Unable to find a topic named %s.", name)
		}
	}
	if len(names) == 0 {
		names = []string{image.OtherTopics}
		for topic := range tail.Topics() {
			if kafkaconfig.GrowsWithCluster(topic.Name) {
				names = append(names, topic.Name)
			}
		}
	}
	change := &metadatapb.AlterPlacement{DesiredReplicas: make(map[string]int32)}
	for _, name := range names {
		_, factor := kafkaconfig.ReplicationFactor(p.layers(tail), name)
		change.DesiredReplicas[name] = int32(factor)
	}
	command := &metadatapb.Command{
		Kind: &metadatapb.Command_AlterPlacement{AlterPlacement: change}, Format: image.PolicyFormat,
	}
	return finish(tail, command, nil, false)
}

// markDefaultFactor adds kafkaconfig.DefaultReplication to the configs of a new topic, which may be nil, if
// the topic takes a default that will rise when more nodes join.
func (p *Planner) markDefaultFactor(tail *image.Image, r CreateTopic, configs map[string]string,
) map[string]string {
	current, final := kafkaconfig.ReplicationFactor(p.layers(tail), r.Name)
	isChosen := r.ReplicationFactor != FromDefault || len(r.Assignments) > 0
	if isChosen || current == final || kafkaconfig.GrowsWithCluster(r.Name) {
		return configs
	}
	marked := map[string]string{kafkaconfig.DefaultReplication: "true"}
	maps.Copy(marked, configs)
	return marked
}

// BelowReplicationFactor counts the partitions that have fewer assigned replicas than a broker's
// configuration prescribes. static is as for NewPlanner.
func BelowReplicationFactor(i *image.Image, broker int32, static map[string]string) (partitions int) {
	layers := kafkaconfig.LayersOf(i, broker, static, nil)
	for topic := range i.Topics() {
		want, _ := kafkaconfig.ReplicationFactor(layers, topic.Name)
		for _, p := range topic.Partitions {
			if len(p.Target()) < want {
				partitions++
			}
		}
	}
	return partitions
}
