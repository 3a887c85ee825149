package registry

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// Topic is the name of the topic that has the state of the registry.
const Topic = image.SchemasTopic

// segmentBytes is the segment.bytes of a new topic. It bounds the part of the log that is not compacted.
const segmentBytes = 128 << 20

// problem is a state of the topic in which a write could give out an id twice. The zero value is no problem.
type problem struct {
	reason     string // It ends with what the operator can do.
	stopsReads bool
}

func (p problem) exists() bool { return p.reason != "" }

// Error implements error.
func (p problem) Error() string {
	if p.stopsReads {
		return "the schema registry is unavailable: " + p.reason
	}
	return "the schema registry refuses writes: " + p.reason
}

func topicProblem(format string, args ...any) problem {
	return problem{reason: "the topic " + Topic + " " + fmt.Sprintf(format, args...)}
}

func (p problem) withoutReads() problem { return problem{reason: p.reason, stopsReads: true} }

func (a *Actor) findProblem() problem {
	const restore = "set deletion.protection=false on the topic, delete it, and restore or import it"
	log, recorded := &a.log, recordedTopicID(a.image)
	switch {
	case a.topic != nil && a.topic.Configs[kafkaconfig.RestorePending] != "":
		return topicProblem("is being restored").withoutReads()
	case a.topic != nil && a.topic.Copy.Is(image.Importing):
		return topicProblem("is being imported; wait for the import, or repeat it if it was interrupted")
	case a.topic == nil && recorded != "":
		return topicProblem("was deleted; restore or import it, or create it with one partition and " +
			"cleanup.policy=compact to start over").withoutReads()
	case a.topic == nil:
		return problem{}
	case len(a.topic.Partitions) > 1:
		return topicProblem("has %d partitions and must have one; %s", len(a.topic.Partitions), restore)
	case !a.isCompacted():
		return topicProblem("must have cleanup.policy=compact; set that config if the topic is complete, " +
			"and otherwise import it again")
	case log.readErr != nil:
		return topicProblem("cannot be read (%v); if that lasts, %s", log.readErr, restore)
	case log.oldest.reason != "":
		return topicProblem("has an unreadable record at offset %d (%s); set deletion.protection=false, "+
			"and write a corrected record or a tombstone with its key", log.oldest.offset, log.oldest.reason)
	case !log.caughtUp || acceptedOrigin(a.topic) == a.origin():
		return problem{}
	case log.start > 0:
		return topicProblem("has lost its records before offset %d; %s, or %s", log.start, restore, a.howToAccept())
	case recorded != "" && recorded != a.topic.ID.String():
		return topicProblem("was replaced, and may lack ids that are in use; to go on, %s", a.howToAccept())
	case recorded != "" && log.emptied && log.end == 0:
		return topicProblem("has lost all its records; %s, or %s", restore, a.howToAccept())
	}
	return problem{}
}

func (a *Actor) layers() kafkaconfig.Layers {
	return kafkaconfig.LayersOf(a.image, a.options.Node, a.options.Static, a.topic)
}

func (a *Actor) isCompacted() bool {
	policies := kafkaconfig.Elements(a.layers().TopicValue(kafkaconfig.CleanupPolicy))
	return slices.Equal(policies, []string{kafkaconfig.PolicyCompact})
}

func (a *Actor) maxMessageBytes() int64 {
	if a.topic == nil {
		return a.options.MaxMessageBytes
	}
	return int64(kafkaconfig.EffectiveTopic(a.layers()).MaxMessageBytes)
}

// topicRequest returns the request that creates the topic. Records are useless without their schemas, so the
// topic gets at least as many replicas as other topics and as the offsets of groups.
func (a *Actor) topicRequest() controller.CreateTopic {
	replicas, _ := kafkaconfig.ReplicationFactor(a.layers(), Topic)
	replicas = min(replicas, max(1, a.image.Size()))
	return controller.CreateTopic{
		Name: Topic, Partitions: 1, ReplicationFactor: int16(replicas),
		Configs: map[string]*string{
			kafkaconfig.CleanupPolicy:   new(kafkaconfig.PolicyCompact),
			kafkaconfig.MaxMessageBytes: new(strconv.FormatInt(a.options.MaxMessageBytes, 10)),
			kafkaconfig.SegmentBytes:    new(strconv.Itoa(segmentBytes)),
		},
	}
}

// origin identifies the beginning of the existing topic's log, as TOPICID:STARTOFFSET.
func (a *Actor) origin() string { return fmt.Sprintf("%s:%d", a.topic.ID, a.log.start) }

// acceptedOrigin returns the origin for which the operator has accepted a loss of records, or "". A later
// deletion or truncation changes the origin, and is therefore not covered.
func acceptedOrigin(topic *image.Topic) string {
	if topic == nil {
		return ""
	}
	return strings.TrimSpace(topic.Configs[kafkaconfig.RegistryAccept])
}

func (a *Actor) howToAccept() string {
	return "accept the loss of schemas with the topic config " +
		kafkaconfig.RegistryAccept + "=" + a.origin()
}

// recordedTopicID returns the id of the topic from which the cluster has served schemas, or "".
func recordedTopicID(i *image.Image) string { return i.DefaultConfigs()[kafkaconfig.RegistryTopicID] }

// maybeRecordTopicID stores the id of the topic in a cluster config once the topic has records. That config
// outlives the topic, so a deleted registry can be told from a new one, also after a restart.
func (a *Actor) maybeRecordTopicID(c *kit.Context) {
	log := &a.log
	if !log.recordDue || log.recording || !log.caughtUp || log.next == 0 {
		return
	}
	id := a.topic.ID.String()
	if recordedTopicID(a.image) == id || a.findProblem().exists() {
		return
	}
	log.recordDue, log.recording = false, true
	change := controller.Change{Name: kafkaconfig.RegistryTopicID, Operation: controller.Set, Value: id}
	a.submit(c, controller.AlterConfig{AllBrokers: true, Changes: []controller.Change{change}},
		func(*kit.Context, response) { a.log.recording = false }) // After a failure, the next poll tries again.
}
