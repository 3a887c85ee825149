package kafkaconfig

import "github.com/chronik-go/chronik/actors/metadata/image"

// LeaderRacks is the topic config, and the broker config for its default, that lists the racks in which
// partitions should have their leaders. Kafka has neither.
const LeaderRacks = "leader.racks"

// LeaderRacksOf returns the racks in which the partitions of a topic should have their leaders, or nil for
// any rack. An empty value of the topic overrides the default of the cluster. topic may be nil for that
// default.
//
// All brokers have to agree, so the configs of single brokers are ignored, and so is this broker's file once
// the cluster has a policy.
func LeaderRacksOf(l Layers, topic *image.Topic) []string {
	l.Topic, l.Broker = nil, nil
	if topic != nil {
		l.Topic = topic.Configs
	}
	if l.policy != nil {
		l.Static = nil
	}
	return Elements(l.ResolveTopic(Topic.Lookup(LeaderRacks)).Value)
}
