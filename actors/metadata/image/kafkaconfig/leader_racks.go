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
// the cluster has a policy. The controller cannot refuse a line in a file as it refuses a dynamic config, so
// a value from the files applies only while all brokers read image.SalvageFormat.
func LeaderRacksOf(l Layers, topic *image.Topic) []string {
	l.Topic, l.Broker = nil, nil
	if topic != nil {
		l.Topic = topic.Configs
	}
	if l.policy != nil {
		l.Static = nil
	}
	entry := l.ResolveTopic(Topic.Lookup(LeaderRacks))
	if entry.Source == SourceStatic && l.image != nil && !l.image.Reads(image.SalvageFormat) {
		return nil
	}
	return Elements(entry.Value)
}
