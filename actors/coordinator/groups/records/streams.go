package records

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The kinds of records of a streams group (KIP-1071).
const (
	StreamsEpochKind       Kind = 17 // the epoch of the group, and what it was made for
	StreamsMemberKind      Kind = 19 // metadata of a member
	StreamsTargetEpochKind Kind = 20 // the epoch that the target assignment was made for
	StreamsTargetKind      Kind = 21 // target assignment of a member
	StreamsCurrentKind     Kind = 22 // current assignment of a member
	StreamsTopologyKind    Kind = 23
)

// StreamsEpoch is the epoch of a streams group.
type StreamsEpoch struct {
	Epoch     int32
	Hash      int64             // hash of the topology's topics
	Validated int32             // epoch of the topology that fits the topics; -1: none does
	Configs   map[string]string // configs that the assignment depends on
}

// Tagged fields of the values.
const (
	validatedTag = 0
	configsTag   = 1
	timeTag      = 0
	sinceTag     = 0
)

// StreamsEpochValue encodes the record value of StreamsEpochKind.
func StreamsEpochValue(e *StreamsEpoch) []byte {
	w := begin()
	w.int32(e.Epoch)
	w.int64(e.Hash)
	configs := &writer{}
	configs.pairs(e.Configs)
	if e.Validated == -1 {
		w.count(1)
	} else {
		w.count(2)
		w.tag(validatedTag, (&writer{}).with32(e.Validated))
	}
	w.tag(configsTag, configs.data)
	return w.data
}

// ReadStreamsEpoch decodes a value that StreamsEpochValue has encoded.
func ReadStreamsEpoch(data []byte) (StreamsEpoch, error) {
	r := open(data)
	e := StreamsEpoch{Epoch: r.int32(), Hash: r.int64(), Validated: -1, Configs: map[string]string{}}
	r.tags(func(tag int, payload []byte) {
		field := newReader(payload)
		switch tag {
		case validatedTag:
			e.Validated = field.int32()
		case configsTag:
			e.Configs = field.pairs()
		}
		r.FailIf(field.Failed())
	})
	return e, r.err()
}

// StreamsMember is the metadata that a member of a streams group has sent.
type StreamsMember struct {
	InstanceID, RackID *string
	ClientID           string
	ClientHost         string
	RebalanceMillis    int32
	TopologyEpoch      int32
	ProcessID          string
	Endpoint           *Endpoint // address for interactive queries
	Tags               map[string]string
}

// Endpoint is an address.
type Endpoint struct {
	Host string
	Port uint16
}

// StreamsMemberValue encodes the record value of StreamsMemberKind.
func StreamsMemberValue(m *StreamsMember) []byte {
	w := begin()
	w.maybeText(m.InstanceID)
	w.maybeText(m.RackID)
	w.text(m.ClientID)
	w.text(m.ClientHost)
	w.int32(m.RebalanceMillis)
	w.int32(m.TopologyEpoch)
	w.text(m.ProcessID)
	if m.Endpoint == nil {
		w.int8(-1)
	} else {
		w.int8(1)
		w.text(m.Endpoint.Host)
		w.int16(int16(m.Endpoint.Port))
		w.noTags()
	}
	w.pairs(m.Tags)
	return w.end()
}

// ReadStreamsMember decodes a value that StreamsMemberValue has encoded.
func ReadStreamsMember(data []byte) (StreamsMember, error) {
	r := open(data)
	m := StreamsMember{InstanceID: r.maybeText(), RackID: r.maybeText()}
	m.ClientID, m.ClientHost = r.text(), r.text()
	m.RebalanceMillis, m.TopologyEpoch, m.ProcessID = r.int32(), r.int32(), r.text()
	if r.int8() >= 0 {
		m.Endpoint = &Endpoint{Host: r.text(), Port: uint16(r.int16())}
		r.tags(nil)
	}
	m.Tags = r.pairs()
	return m, r.end()
}

// StreamsTargetEpochValue encodes the record value of StreamsTargetEpochKind: the epoch, and when the target
// was made, in Unix milliseconds. A time of 0 is omitted.
func StreamsTargetEpochValue(epoch int32, made int64) []byte {
	w := begin()
	w.int32(epoch)
	if made == 0 {
		return w.end()
	}
	w.count(1)
	at := &writer{}
	at.int64(made)
	w.tag(timeTag, at.data)
	return w.data
}

// ReadStreamsTargetEpoch decodes a value that StreamsTargetEpochValue has encoded.
func ReadStreamsTargetEpoch(data []byte) (epoch int32, made int64, err error) {
	r := open(data)
	epoch = r.int32()
	r.tags(func(tag int, payload []byte) {
		if tag == timeTag {
			field := newReader(payload)
			made = field.int64()
			r.FailIf(field.Failed())
		}
	})
	return epoch, made, r.err()
}

// StreamsTargetValue encodes the record value of StreamsTargetKind.
func StreamsTargetValue(target Roles) []byte {
	w := begin()
	w.roles(target, nil)
	return w.end()
}

// ReadStreamsTarget decodes a value that StreamsTargetValue has encoded.
func ReadStreamsTarget(data []byte) (Roles, error) {
	r := open(data)
	target := r.roles(nil)
	return target, r.end()
}

// StreamsCurrent is the current assignment of a member.
type StreamsCurrent struct {
	Epoch, Previous int32
	State           int8
	Assigned        Roles
	Revoking        Roles          // tasks pending revocation
	Since           map[Task]int32 // epoch in which each active task was assigned
}

// StreamsCurrentValue encodes the record value of StreamsCurrentKind.
func StreamsCurrentValue(c *StreamsCurrent) []byte {
	w := begin()
	w.int32(c.Epoch)
	w.int32(c.Previous)
	w.int8(c.State)
	w.roles(c.Assigned, c.Since)
	w.roles(c.Revoking, c.Since)
	return w.end()
}

// ReadStreamsCurrent decodes a value that StreamsCurrentValue has encoded.
func ReadStreamsCurrent(data []byte) (StreamsCurrent, error) {
	r := open(data)
	c := StreamsCurrent{Epoch: r.int32(), Previous: r.int32(), State: r.int8(), Since: map[Task]int32{}}
	c.Assigned, c.Revoking = r.roles(c.Since), r.roles(c.Since)
	return c, r.end()
}

// Topology is the topology of a Kafka Streams application, as its members send it.
type Topology = kmsg.StreamsGroupHeartbeatRequestTopology

// StreamsTopologyValue encodes the record value of StreamsTopologyKind.
func StreamsTopologyValue(t *Topology) []byte {
	w := begin()
	w.int32(t.Epoch)
	w.list(len(t.Subtopologies))
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		w.text(s.SubtopologyID)
		w.texts(s.SourceTopics)
		w.texts(s.SourceTopicRegex)
		w.topics(s.StateChangelogTopics)
		w.texts(s.RepartitionSinkTopics)
		w.topics(s.RepartitionSourceTopics)
		w.list(len(s.CopartitionGroups))
		for _, group := range s.CopartitionGroups {
			w.indexes(group.SourceTopics)
			w.indexes(group.SourceTopicRegex)
			w.indexes(group.RepartitionSourceTopics)
			w.noTags()
		}
		w.noTags()
	}
	return w.end()
}

// ReadStreamsTopology decodes a value that StreamsTopologyValue has encoded.
func ReadStreamsTopology(data []byte) (*Topology, error) {
	r := open(data)
	t := &Topology{Epoch: r.int32()}
	for range r.list() {
		s := kmsg.NewStreamsGroupHeartbeatRequestTopologySubtopology()
		s.SubtopologyID, s.SourceTopics, s.SourceTopicRegex = r.text(), r.texts(), r.texts()
		s.StateChangelogTopics, s.RepartitionSinkTopics = r.topics(), r.texts()
		s.RepartitionSourceTopics = r.topics()
		for range r.list() {
			group := kmsg.NewStreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup()
			group.SourceTopics, group.SourceTopicRegex = r.indexes(), r.indexes()
			group.RepartitionSourceTopics = r.indexes()
			r.tags(nil)
			s.CopartitionGroups = append(s.CopartitionGroups, group)
		}
		r.tags(nil)
		if r.Failed() {
			break
		}
		t.Subtopologies = append(t.Subtopologies, s)
	}
	return t, r.end()
}

// tag appends a tagged field with its payload.
func (w *writer) tag(number int, payload []byte) {
	w.count(number)
	w.count(len(payload))
	w.data = append(w.data, payload...)
}

func (w *writer) with32(v int32) []byte {
	w.int32(v)
	return w.data
}

// pairs appends keys with their values, in order.
func (w *writer) pairs(values map[string]string) {
	w.list(len(values))
	for _, key := range slices.Sorted(maps.Keys(values)) {
		w.text(key)
		w.text(values[key])
		w.noTags()
	}
}

func (r *reader) pairs() map[string]string {
	values := map[string]string{}
	for range r.list() {
		key := r.text()
		values[key] = r.text()
		r.tags(nil)
	}
	return values
}

// roles appends three lists of tasks. since is the epoch in which each active task was assigned, and is
// omitted if nil.
func (w *writer) roles(tasks Roles, since map[Task]int32) {
	w.tasks(tasks.Active, since)
	w.tasks(tasks.Standby, nil)
	w.tasks(tasks.Warmup, nil)
}

// tasks appends a list with an entry for each subtopology.
func (w *writer) tasks(tasks Tasks, since map[Task]int32) {
	groups := tasks.BySubtopology()
	w.list(len(groups))
	for _, group := range groups {
		w.text(group[0].Subtopology)
		w.list(len(group))
		for _, t := range group {
			w.int32(t.Partition)
		}
		if since == nil {
			w.noTags()
			continue
		}
		epochs := &writer{}
		epochs.list(len(group))
		for _, t := range group {
			epochs.int32(since[t])
		}
		w.count(1)
		w.tag(sinceTag, epochs.data)
	}
}

func (r *reader) roles(since map[Task]int32) Roles {
	return Roles{Active: r.tasks(since), Standby: r.tasks(nil), Warmup: r.tasks(nil)}
}

func (r *reader) tasks(since map[Task]int32) Tasks {
	var all []Task
	for range r.list() {
		subtopology, first := r.text(), len(all)
		for range r.list() {
			all = append(all, Task{subtopology, r.int32()})
		}
		r.tags(func(tag int, payload []byte) {
			if tag != sinceTag || since == nil {
				return
			}
			epochs := newReader(payload)
			for i := range epochs.list() {
				if epoch := epochs.int32(); first+i < len(all) {
					since[all[first+i]] = epoch
				}
			}
			r.FailIf(epochs.Failed())
		})
		if r.Failed() {
			return nil
		}
	}
	return TasksOf(all)
}

func (w *writer) topics(list []kmsg.TopicInfo) {
	w.list(len(list))
	for i := range list {
		w.text(list[i].Topic)
		w.int32(list[i].NumPartitions)
		w.int16(list[i].ReplicationFactor)
		w.list(len(list[i].Configs))
		for _, config := range list[i].Configs {
			w.text(config.Key)
			w.text(config.Value)
			w.noTags()
		}
		w.noTags()
	}
}

func (r *reader) topics() []kmsg.TopicInfo {
	var list []kmsg.TopicInfo
	for range r.list() {
		one := kmsg.TopicInfo{Topic: r.text(), NumPartitions: r.int32(), ReplicationFactor: r.int16()}
		for range r.list() {
			one.Configs = append(one.Configs, kmsg.TopicInfoConfig{Key: r.text(), Value: r.text()})
			r.tags(nil)
		}
		r.tags(nil)
		if r.Failed() {
			return nil
		}
		list = append(list, one)
	}
	return list
}

// indexes appends indexes into other lists.
func (w *writer) indexes(list []int16) {
	w.list(len(list))
	for _, at := range list {
		w.int16(at)
	}
}

func (r *reader) indexes() []int16 {
	var list []int16
	for range r.list() {
		list = append(list, r.int16())
	}
	return list
}
