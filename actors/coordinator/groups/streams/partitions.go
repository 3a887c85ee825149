package streams

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol"
)

// counts are the numbers of partitions of the topics of an application.
type counts struct {
	topics  Topics
	decided map[string]int32 // of internal topics, whether they exist or not
}

// mismatch is the error for co-partitioned topics with different partition counts.
type mismatch string

// Error implements error.
func (m mismatch) Error() string { return string(m) }

// of returns the partition count of a topic, or 0 if it is not known yet.
func (c *counts) of(name string) int32 {
	if topic, exists := c.topics.Topic(name); exists {
		return topic.Partitions
	}
	return c.decided[name]
}

// taskCount returns the number of tasks of a subtopology, which is the largest partition count of its source
// topics.
func (c *counts) taskCount(s *kmsg.StreamsGroupHeartbeatRequestTopologySubtopology) int32 {
	largest := int32(0)
	for _, name := range sourcesOf(s) {
		largest = max(largest, c.of(name))
	}
	return largest
}

// countsFor computes the partition counts of the internal topics. It follows Kafka's steps, so that topics
// that Kafka has created fit: first repartition topics, then co-partitioned topics, then changelog topics. A
// mismatch error blames the existing topics; any other error blames the topology.
func countsFor(t *records.Topology, topics Topics) (*counts, error) {
	c := &counts{topics, map[string]int32{}}
	if err := c.repartition(t); err != nil {
		return nil, err
	}
	for i := range t.Subtopologies {
		for _, group := range t.Subtopologies[i].CopartitionGroups {
			if err := c.copartition(&t.Subtopologies[i], &group); err != nil {
				return nil, err
			}
		}
	}
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		for _, info := range s.StateChangelogTopics {
			c.decided[info.Topic] = c.taskCount(s)
		}
	}
	return c, nil
}

// repartition computes the partition counts of repartition topics. A topic without an explicit count gets the
// largest count among the sources of the subtopology that writes to it.
func (c *counts) repartition(t *records.Topology) error {
	for i := range t.Subtopologies {
		for _, info := range t.Subtopologies[i].RepartitionSourceTopics {
			if info.NumPartitions != 0 {
				c.decided[info.Topic] = info.NumPartitions
			}
		}
	}
	for again := true; again; {
		again = false
		open := false
		for i := range t.Subtopologies {
			s := &t.Subtopologies[i]
			for _, sink := range s.RepartitionSinkTopics {
				if c.decided[sink] != 0 {
					continue
				}
				if largest := c.largestRead(s); largest > 0 {
					c.decided[sink], again = largest, true
				} else {
					open = true
				}
			}
		}
		if open && !again {
			return protocol.Errorf(protocol.StreamsInvalidTopology, "Failed to compute number of partitions for all "+
				"repartition topics. There may be loops in the topology that cannot be resolved.")
		}
	}
	for i := range t.Subtopologies {
		for _, info := range t.Subtopologies[i].RepartitionSourceTopics {
			if c.decided[info.Topic] == 0 {
				return protocol.Errorf(protocol.StreamsInvalidTopology, "Failed to compute number of partitions for all "+
					"repartition topics, because a repartition source topic is never used as a sink topic.")
			}
		}
	}
	return nil
}

// largestRead returns the largest partition count, as far as it is decided, among the sources of a
// subtopology. For an internal topic it uses the required count, not the existing one.
func (c *counts) largestRead(s *kmsg.StreamsGroupHeartbeatRequestTopologySubtopology) int32 {
	largest := int32(0)
	for _, info := range s.RepartitionSourceTopics {
		largest = max(largest, c.decided[info.Topic])
	}
	for _, name := range s.SourceTopics {
		largest = max(largest, c.of(name))
	}
	return largest
}

// copartition gives the topics of a copartition group the same partition count. Only repartition topics
// without an explicit count can be adjusted.
func (c *counts) copartition(s *kmsg.StreamsGroupHeartbeatRequestTopologySubtopology,
	group *kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup,
) error {
	given, flexible := map[string]int32{}, map[string]int32{}
	for _, at := range group.SourceTopics {
		given[s.SourceTopics[at]] = c.of(s.SourceTopics[at])
	}
	for _, at := range group.RepartitionSourceTopics {
		info := &s.RepartitionSourceTopics[at]
		if info.NumPartitions != 0 {
			given[info.Topic] = info.NumPartitions
		} else {
			flexible[info.Topic] = c.decided[info.Topic]
		}
	}
	among := given
	if len(given) == 0 {
		among = flexible
	}
	size := int32(0)
	for _, count := range among {
		size = max(size, count)
	}
	for _, count := range given {
		if count != size {
			return mismatch("Following topics do not have the same number of partitions: [" + list(given) + "]")
		}
	}
	for name := range flexible {
		c.decided[name] = size
	}
	return nil
}

// list formats topics with their partition counts.
func list(counts map[string]int32) string {
	shown := make([]string, 0, len(counts))
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		shown = append(shown, fmt.Sprintf("%s=%d", name, counts[name]))
	}
	return strings.Join(shown, ", ")
}
