package sim

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// harmless are settings of topics that may change at any time, with values that nobody should notice.
var harmless = []struct {
	name   string
	values []string
}{
	{"segment.ms", []string{"5000", "20000", "60000"}},
	{"max.message.bytes", []string{"1048588", "4000000"}},
	{"message.timestamp.type", []string{"CreateTime", "LogAppendTime"}},
	{"min.insync.replicas", []string{"1", "2"}},
}

// configure changes a setting of a topic.
func (n *nemesis) configure() bool {
	random := n.world.scheduler.random
	topic := n.world.options.topics[random.IntN(len(n.world.options.topics))]
	setting := harmless[random.IntN(len(harmless))]
	value := setting.values[random.IntN(len(setting.values))]
	n.world.log("%s of %s is to be %s", setting.name, topic.name, value)
	n.request(alterConfigs(kmsg.ConfigResourceTypeTopic, topic.name, [2]string{setting.name, value}))
	return true
}

// alterConfigs returns the request that changes settings, each given as its name and its value.
func alterConfigs(kind kmsg.ConfigResourceType, name string, settings ...[2]string) kmsg.Request {
	r := kmsg.NewPtrIncrementalAlterConfigsRequest()
	r.SetVersion(1)
	one := kmsg.NewIncrementalAlterConfigsRequestResource()
	one.ResourceType, one.ResourceName = kind, name
	for _, setting := range settings {
		change := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		change.Name, change.Value = setting[0], &setting[1]
		one.Configs = append(one.Configs, change)
	}
	r.Resources = append(r.Resources, one)
	return r
}

// mostPartitions is how many a topic may get.
const mostPartitions = 4

// addPartition gives a topic one more partition, which only groups look at.
func (n *nemesis) addPartition() bool {
	topic := n.world.options.topics[0]
	count := len(n.world.image.Topic(topic.name).Partitions)
	if count == mostPartitions {
		return false
	}
	r := kmsg.NewPtrCreatePartitionsRequest()
	r.SetVersion(3)
	r.TimeoutMillis = 10_000
	one := kmsg.NewCreatePartitionsRequestTopic()
	one.Topic, one.Count = topic.name, int32(count+1)
	r.Topics = append(r.Topics, one)
	n.world.log("%s is to have %s partitions", topic.name, strconv.Itoa(count+1))
	n.request(r)
	return true
}
