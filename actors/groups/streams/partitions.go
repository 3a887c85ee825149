package streams

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/records"
	"github.com/chronik-go/chronik/protocol"
)

// counts are the numbers of partitions of the topics of an application.
type counts struct {
	topics  Topics
	decided map[string]int32 // of internal topics, whether they exist or not
}

// mismatch says which topics have numbers of partitions that do not go together.
type mismatch string

// Error implements error.
func (m mismatch) Error() string { return string(m) }

// of returns the partitions of a topic, 0 if that is not known yet.
func (c *counts) of(name string) int32 {
	if topic, exists := c.topics.Topic(name); exists {
		return topic.Partitions
	}
	return c.decided[name]
}

// most returns the partitions of the largest topic that a subtopology reads: so many tasks it has.
func (c *counts) most(s *kmsg.StreamsGroupHeartbeatRequestTopologySubtopology) int32 {
	largest := int32(0)
	for _, name := range sourcesOf(s) {
		largest = max(largest, c.of(name))
	}
	return largest
}

// countsFor decides how many partitions internal topics have, in Kafka's steps, so that those that it has
// made fit: repartition topics first, then topics that have to have as many as others, then the logs of
// states. Where the error is a mismatch, other topics would do.
func countsFor(t *records.Topology, topics Topics) (*counts, error) {
	c := &counts{topics, map[string]int32{}}
	if err := c.repartition(t); err != nil {
		return nil, err
	}
	for i := range t.Subtopologies {
		for _, group := range t.Subtopologies[i].CopartitionGroups {
			if err := c.align(&t.Subtopologies[i], &group); err != nil {
				return nil, err
			}
		}
	}
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		for _, info := range s.StateChangelogTopics {
			c.decided[info.Topic] = c.most(s)
		}
	}
	return c, nil
}

// repartition decides for repartition topics. One gets as many partitions as it asks for, else as many as the
// largest topic that whoever writes to it reads.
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

// largestRead returns the partitions of the largest topic that a subtopology reads, as far as that is
// decided: an internal topic counts as what it is to be, not as what it is.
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

// align gives topics that are read together equally many partitions, which only repartition topics that did
// not ask for a number can change.
func (c *counts) align(s *kmsg.StreamsGroupHeartbeatRequestTopologySubtopology,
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

// list shows topics with their partitions.
func list(counts map[string]int32) string {
	shown := make([]string, 0, len(counts))
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		shown = append(shown, fmt.Sprintf("%s=%d", name, counts[name]))
	}
	return strings.Join(shown, ", ")
}
