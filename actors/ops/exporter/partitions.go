package exporter

import (
	"net"
	"runtime"
	"runtime/debug"
	"strconv"
	"sync"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
)

// line holds the metric values of one partition.
type line struct {
	topic       string
	index       int32
	leader      int32 // NoLeader: nobody leads it
	preferred   bool  // the leader is the preferred one
	replicas    int
	inSync      int
	minISR      int             // in-sync replicas that a write with acks=all needs
	oldest, end protocol.Offset // NoOffset: not known
}

// partitions returns the partitions that this node leads and, on the cluster reporter, the leaderless ones.
func (p *Page) partitions(i *image.Image, isReporter bool) []line {
	lines := make([]line, 0, i.PartitionCount())
	for topic := range i.Topics() {
		local := p.options.Replicas.TopicByID(topic.ID)
		for _, one := range topic.Partitions {
			replica := local.Replica(one.Index)
			l := p.options.Leaders.Newest(one.Group, replica, p.options.NodeID)
			switch {
			case l.Node == p.options.NodeID && replica != nil && p.options.Alive(l.Node):
				lines = append(lines, led(topic.Name, one, replica, l))
			case isReporter && (l.Node == partition.NoLeader || !p.options.Alive(l.Node)):
				lines = append(lines, line{
					topic: topic.Name, index: one.Index, leader: partition.NoLeader, replicas: len(one.Replicas),
					minISR: 1, oldest: protocol.NoOffset, end: protocol.NoOffset,
				})
			}
		}
	}
	return lines
}

// led describes a partition that this node leads.
func led(topic string, one image.Partition, replica *partition.Replica, l *partition.Leadership) line {
	at := line{
		topic: topic, index: one.Index, leader: l.Node, preferred: one.Replicas[0].Broker() == l.Node,
		replicas: len(one.Replicas), minISR: replica.MinInSync(), oldest: protocol.NoOffset, end: protocol.NoOffset,
	}
	for _, other := range one.Replicas {
		if broker := other.Broker(); broker == l.Node || l.HasInSync(broker) {
			at.inSync++
		}
	}
	if view := replica.View(); view != nil {
		at.oldest, at.end = view.Start(), view.End()
	}
	return at
}

// none says that a partition has no such value.
const none int64 = -1

// partitionMetrics are the metrics of partitions. The last two are those of Kafka itself, as JMX exporters
// show them: dashboards have them beside the others.
var partitionMetrics = []struct {
	name, help string
	value      func(l *line) int64
}{
	{
		"kafka_topic_partition_current_offset", "The offset that the next record of the partition gets.",
		func(l *line) int64 { return int64(l.end) },
	},
	{
		"kafka_topic_partition_oldest_offset", "The log start offset of the partition.",
		func(l *line) int64 { return int64(l.oldest) },
	},
	{
		"kafka_topic_partition_leader", "The id of the broker that leads the partition.",
		func(l *line) int64 { return int64(l.leader) },
	},
	{
		"kafka_topic_partition_leader_is_preferred", "1 if the preferred replica leads the partition, else 0.",
		func(l *line) int64 { return flag(l.preferred) },
	},
	{
		"kafka_topic_partition_replicas", "Replicas of the partition.",
		func(l *line) int64 { return int64(l.replicas) },
	},
	{
		"kafka_topic_partition_in_sync_replica", "Replicas of the partition that have all its records.",
		func(l *line) int64 { return int64(l.inSync) },
	},
	{
		"kafka_topic_partition_under_replicated_partition", "1 if a replica of it lacks records, else 0.",
		func(l *line) int64 { return flag(l.inSync < l.replicas) },
	},
	{
		"kafka_cluster_partition_atminisr", "1 if one replica less would stop writes with acks=all, else 0.",
		func(l *line) int64 { return flag(l.inSync == l.minISR) },
	},
	{
		"kafka_cluster_partition_underminisr", "1 if writes with acks=all are refused: too few replicas, else 0.",
		func(l *line) int64 { return flag(l.inSync < l.minISR) },
	},
}

func flag(set bool) int64 {
	if set {
		return 1
	}
	return 0
}

func writePartitions(t *text, lines []line) {
	for _, metric := range partitionMetrics {
		t.family(metric.name, metric.help)
		for i := range lines {
			if value := metric.value(&lines[i]); value != none {
				t.series()
				t.number("partition", lines[i].index)
				t.label("topic", lines[i].topic)
				t.is(value)
			}
		}
	}
}

// writeCluster writes the cluster-wide series. Only the cluster reporter calls it.
func (p *Page) writeCluster(t *text, i *image.Image) {
	t.family("kafka_exporter_build_info", "1, with the version of the program.")
	t.series()
	t.label("goarch", runtime.GOARCH)
	t.label("goos", runtime.GOOS)
	t.label("goversion", escaped(runtime.Version()))
	t.label("revision", escaped(revision()))
	t.label("version", escaped(p.options.Version))
	t.is(1)
	alive := 0
	t.family("kafka_broker_info", "1 for each broker that is alive, with the address that clients are told.")
	for _, broker := range i.Brokers() {
		if !p.options.Alive(broker.ID) {
			continue
		}
		alive++
		address := ""
		if len(broker.Listeners()) > 0 {
			address = net.JoinHostPort(broker.Endpoints[0].Host, strconv.Itoa(int(broker.Endpoints[0].Port)))
		}
		t.series()
		t.label("address", escaped(address))
		t.number("id", broker.ID)
		t.is(1)
	}
	t.family("kafka_brokers", "Brokers that are alive.")
	t.series()
	t.is(int64(alive))
	t.family("kafka_topic_partitions", "Partitions of the topic.")
	for topic := range i.Topics() {
		t.series()
		t.label("topic", topic.Name)
		t.is(int64(len(topic.Partitions)))
	}
}

// revision returns the source that the program was built from, "" if the build did not note it.
var revision = sync.OnceValue(func() string {
	info, _ := debug.ReadBuildInfo()
	if info == nil {
		return ""
	}
	for _, setting := range info.Settings {
		if setting.Key == "vcs.revision" {
			return setting.Value
		}
	}
	return ""
})

// writeSizes writes the sizes of the logs on this node, under the name that JMX exporters have for them.
func (p *Page) writeSizes(t *text) {
	t.family("kafka_log_log_size", "Bytes of one replica on a broker's disk, without tiered storage.")
	p.options.Replicas.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			if replica == nil || replica.View() == nil {
				continue
			}
			t.series()
			t.number("broker", p.options.NodeID)
			t.number("partition", replica.Partition)
			t.label("topic", topic.Name)
			t.is(replica.View().Size())
		}
		return true
	})
}
