package streams

import (
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol"
)

// The statuses that a member may be told, with Kafka's numbers.
const (
	staleTopology         int8 = 0
	missingSources        int8 = 1
	wrongPartitions       int8 = 2
	MissingInternalTopics int8 = 3
	shutDown              int8 = 4
	assignmentDelayed     int8 = 5
	missingClientTags     int8 = 6
	tagsKnownInVersion         = 1 // first version of the heartbeat whose clients know of missing tags
)

// NamesTopics reports whether the detail of a status with this code contains names of topics.
func NamesTopics(status int8) bool {
	return status == missingSources || status == wrongPartitions || status == MissingInternalTopics
}

// plan is a topology resolved against the current topics of the cluster.
type plan struct {
	hash    int64            // hash of the topology's topics
	tasks   map[string]int32 // task count by subtopology; nil while topics are missing or wrong
	sources map[string]int32 // partition count by source topic; nil if tasks is nil
	problem *kmsg.StreamsGroupHeartbeatResponseStatus
	create  []InternalTopic // topics that are missing and can be made
}

// InternalTopic describes a repartition or changelog topic that has to be created.
type InternalTopic struct {
	Name       string
	Partitions int32
	Replicas   int16 // replication factor; -1: the broker's default
	Configs    map[string]string
}

// cachedPlan is a plan with the topology and metadata version that it was computed from.
type cachedPlan struct {
	topology *records.Topology
	version  uint64
	plan     *plan
}

// planFor returns the plan for a topology. An error means that the topology is invalid regardless of the
// topics.
func (g *Group) planFor(t *records.Topology, topics Topics) (*plan, error) {
	if g.latest.plan != nil && g.latest.topology == t && g.latest.version == topics.Version() {
		return g.latest.plan, nil
	}
	p, err := newPlan(t, topics)
	if err != nil {
		return nil, err
	}
	g.latest = cachedPlan{t, topics.Version(), p}
	return p, nil
}

func newPlan(t *records.Topology, topics Topics) (*plan, error) {
	p := &plan{hash: hashOf(t, topics)}
	if missing := missingSourcesOf(t, topics); len(missing) > 0 {
		p.fail(missingSources, "Source topics %s are missing.", summary(missing))
		return p, nil
	}
	counts, err := countsFor(t, topics)
	if wrong, is := err.(mismatch); is {
		p.fail(wrongPartitions, "%s", string(wrong))
		return p, nil
	}
	if err != nil {
		return nil, err
	}
	p.checkInternalTopics(t, counts, topics)
	if p.problem != nil {
		return p, nil
	}
	p.tasks, p.sources = map[string]int32{}, map[string]int32{}
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		p.tasks[s.SubtopologyID] = counts.taskCount(s)
		for _, name := range sourcesOf(s) {
			p.sources[name] = counts.of(name)
		}
	}
	return p, nil
}

// fail notes why no tasks can be assigned.
func (p *plan) fail(code int8, format string, args ...any) {
	p.problem = &kmsg.StreamsGroupHeartbeatResponseStatus{
		StatusCode: code, StatusDetail: fmt.Sprintf(format, args...),
	}
}

// checkInternalTopics finds the internal topics that are missing or have the wrong partition count.
func (p *plan) checkInternalTopics(t *records.Topology, counts *counts, topics Topics) {
	var missing []string
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		for _, info := range slices.Concat(s.RepartitionSourceTopics, s.StateChangelogTopics) {
			want := counts.decided[info.Topic]
			topic, exists := topics.Topic(info.Topic)
			if exists && topic.Partitions != want {
				p.create = nil
				p.fail(wrongPartitions, "Existing topic %s has different number of partitions: expected %d, found %d",
					info.Topic, want, topic.Partitions)
				return
			}
			if !exists && !slices.Contains(missing, info.Topic) {
				missing = append(missing, info.Topic)
				p.create = append(p.create, internal(&info, want))
			}
		}
	}
	if len(missing) > 0 {
		slices.Sort(missing)
		p.fail(MissingInternalTopics, "Internal topics are missing: %s", summary(missing))
	}
}

func internal(info *kmsg.TopicInfo, partitions int32) InternalTopic {
	one := InternalTopic{Name: info.Topic, Partitions: partitions, Replicas: info.ReplicationFactor}
	if one.Replicas == 0 {
		one.Replicas = -1
	}
	one.Configs = make(map[string]string, len(info.Configs))
	for _, config := range info.Configs {
		one.Configs[config.Key] = config.Value
	}
	return one
}

// checkTasks returns an error if a request reports tasks that the topology does not have.
func (p *plan) checkTasks(owned *records.Roles) error {
	if p.tasks == nil || owned == nil {
		return nil
	}
	for _, t := range owned.All() {
		count, known := p.tasks[t.Subtopology]
		switch {
		case !known:
			return protocol.Errorf(protocol.InvalidRequest,
				"Subtopology %s does not exist in the topology.", t.Subtopology)
		case t.Partition < 0 || t.Partition >= count:
			return protocol.Errorf(protocol.InvalidRequest,
				"Task %d for subtopology %s is invalid. Number of tasks for this subtopology: %d",
				t.Partition, t.Subtopology, count)
		}
	}
	return nil
}

// sourcesOf are the topics that a subtopology reads.
func sourcesOf(s *kmsg.StreamsGroupHeartbeatRequestTopologySubtopology) []string {
	sources := slices.Clone(s.SourceTopics)
	for i := range s.RepartitionSourceTopics {
		sources = append(sources, s.RepartitionSourceTopics[i].Topic)
	}
	return sources
}

func missingSourcesOf(t *records.Topology, topics Topics) []string {
	missing := map[string]bool{}
	for i := range t.Subtopologies {
		for _, name := range t.Subtopologies[i].SourceTopics {
			if _, exists := topics.Topic(name); !exists {
				missing[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(missing))
}

// hashOf hashes the ids, names and partition counts of a topology's topics.
func hashOf(t *records.Topology, topics Topics) int64 {
	names := map[string]bool{}
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		for _, name := range sourcesOf(s) {
			names[name] = true
		}
		for j := range s.StateChangelogTopics {
			names[s.StateChangelogTopics[j].Topic] = true
		}
	}
	sum := fnv.New64a()
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if topic, exists := topics.Topic(name); exists {
			fmt.Fprintf(sum, "%x %d %s\n", topic.ID, topic.Partitions, name)
		}
	}
	return int64(sum.Sum64())
}

// summary formats a list of topic names, abbreviating it after the third.
func summary(names []string) string {
	const most = 3
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d additional topics", strings.Join(names[:most], ", "), len(names)-most)
}
