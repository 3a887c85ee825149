package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/coordinator/groups/offsets"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// OffsetFetch, versions 1-10
//
//	2    all partitions that have an offset; a top-level error code
//	5    leader epochs
//	6    flexible
//	7    stable offsets only (KIP-447): UNSTABLE_OFFSET_COMMIT where a transaction is about to change one
//	8    several groups at once (KIP-709)
//	9    members of KIP-848 groups
//	10   topic ids instead of names (KIP-848)
//
// A partition without an offset has offset -1, whether or not the group or the partition exists.
func OffsetFetch(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.OffsetFetchRequest)
	f := &offsetFetchBuilder{env: env, client: client, request: body, image: env.Image()}
	task := common.NewGroupsTask(env, client)
	task.Respond = f.response
	for i := range f.groups() {
		f.fetches = append(f.fetches, f.fetch(&f.wanted[i]))
		groupCall := common.NewGroupCall(env, client, f.wanted[i].Group, acl.Describe, f.fetches[i])
		task.Items = append(task.Items, groupCall)
	}
	if len(task.Items) == 1 && client.UsesLibrdkafka() {
		return &offsetFetchRelay{task, env, f.fetches[0], env.Now().Add(relayTime)}
	}
	return task
}

// offsetFetchBuilder builds an OffsetFetch response. A request before version 8 is treated as a batch with
// one group.
type offsetFetchBuilder struct {
	env     *request.Env
	client  request.Client
	request *kmsg.OffsetFetchRequest
	image   *image.Image
	wanted  []kmsg.OffsetFetchRequestGroup
	fetches []groupactor.Fetch
}

func (f *offsetFetchBuilder) groups() []kmsg.OffsetFetchRequestGroup {
	f.wanted = f.request.Groups
	if f.request.Version >= 8 {
		return f.wanted
	}
	one := kmsg.NewOffsetFetchRequestGroup()
	one.Group = f.request.Group
	if f.request.Topics != nil {
		one.Topics = []kmsg.OffsetFetchRequestGroupTopic{}
	}
	for _, topic := range f.request.Topics {
		t := kmsg.NewOffsetFetchRequestGroupTopic()
		t.Topic, t.Partitions = topic.Topic, topic.Partitions
		one.Topics = append(one.Topics, t)
	}
	f.wanted = []kmsg.OffsetFetchRequestGroup{one}
	return f.wanted
}

// fetch asks for the offsets that the request names. Topics with unknown ids are skipped, and those that the
// client may not describe.
func (f *offsetFetchBuilder) fetch(group *kmsg.OffsetFetchRequestGroup) groupactor.Fetch {
	fetch := groupactor.Fetch{
		Stable: f.request.RequireStable, MemberID: group.MemberID, MemberEpoch: group.MemberEpoch,
	}
	if group.Topics == nil {
		fetch.All = true
		return fetch
	}
	for i := range group.Topics {
		name, problem := f.name(&group.Topics[i])
		if problem != protocol.None {
			continue
		}
		for _, index := range group.Topics[i].Partitions {
			fetch.Partitions = append(fetch.Partitions, offsets.TopicPartition{Topic: name, Partition: index})
		}
	}
	return fetch
}

// name returns the name of a topic, or why the client gets none of its offsets.
func (f *offsetFetchBuilder) name(t *kmsg.OffsetFetchRequestGroupTopic) (string, protocol.Code) {
	name := t.Topic
	if f.request.Version >= 10 {
		topic := f.image.TopicByID(t.TopicID)
		if topic == nil {
			return "", protocol.UnknownTopicID
		}
		name = topic.Name
	}
	return name, f.env.Refusal(f.client, acl.Describe, acl.Topic(name))
}

func (f *offsetFetchBuilder) response(items []common.CoordinatorCall) kmsg.Response {
	response := kmsg.NewPtrOffsetFetchResponse()
	for i := range items {
		answer := kmsg.NewOffsetFetchResponseGroup()
		answer.Group, answer.ErrorCode = items[i].Key, int16(items[i].Code)
		if items[i].Code == protocol.None {
			answer.Topics = f.topics(i, items[i].Result)
		}
		response.Groups = append(response.Groups, answer)
	}
	if f.request.Version >= 8 {
		return response
	}
	f.flatten(response)
	return response
}

// topics lists the offsets of a group, in the order of the request.
func (f *offsetFetchBuilder) topics(i int, result any) []kmsg.OffsetFetchResponseGroupTopic {
	found, is := result.([]groupactor.Fetched)
	if !is {
		found = groupactor.Absent(f.fetches[i]) // there is no such group
	}
	if f.fetches[i].All {
		return f.all(found)
	}
	var topics []kmsg.OffsetFetchResponseGroupTopic
	for j := range f.wanted[i].Topics {
		wanted := &f.wanted[i].Topics[j]
		topic := kmsg.NewOffsetFetchResponseGroupTopic()
		topic.Topic, topic.TopicID = wanted.Topic, wanted.TopicID
		_, problem := f.name(wanted)
		for _, index := range wanted.Partitions {
			if problem != protocol.None {
				topic.Partitions = append(topic.Partitions, noOffset(index, problem))
				continue
			}
			topic.Partitions = append(topic.Partitions, f.partition(&found[0]))
			found = found[1:]
		}
		topics = append(topics, topic)
	}
	return topics
}

// all lists the group's offsets for all topics that the client may describe. From version 10 on, topics are
// named by id, so deleted topics are left out.
func (f *offsetFetchBuilder) all(found []groupactor.Fetched) []kmsg.OffsetFetchResponseGroupTopic {
	var topics []kmsg.OffsetFetchResponseGroupTopic
	last := ""
	for i := range found {
		name := found[i].Topic
		if !f.env.May(f.client, acl.Describe, acl.Topic(name)) {
			continue
		}
		if len(topics) == 0 || name != last {
			topic := kmsg.NewOffsetFetchResponseGroupTopic()
			topic.Topic = name
			if exists := f.image.Topic(name); exists != nil {
				topic.TopicID = exists.ID
			} else if f.request.Version >= 10 {
				continue
			}
			topics, last = append(topics, topic), name
		}
		one := &topics[len(topics)-1]
		one.Partitions = append(one.Partitions, f.partition(&found[i]))
	}
	return topics
}

func (f *offsetFetchBuilder) partition(found *groupactor.Fetched,
) kmsg.OffsetFetchResponseGroupTopicPartition {
	one := kmsg.NewOffsetFetchResponseGroupTopicPartition()
	one.Partition, one.Offset = found.Partition, found.Offset.Offset
	one.LeaderEpoch = common.VisibleEpoch(f.client, found.LeaderEpoch)
	one.Metadata, one.ErrorCode = new(found.Metadata), int16(found.Code)
	return one
}

func noOffset(index int32, code protocol.Code) kmsg.OffsetFetchResponseGroupTopicPartition {
	one := kmsg.NewOffsetFetchResponseGroupTopicPartition()
	one.Partition, one.Offset, one.LeaderEpoch, one.Metadata = index, -1, -1, new("")
	one.ErrorCode = int16(code)
	return one
}

// flatten converts a response with one group to the layout before version 8. Version 1 has no top-level error
// code, so there each partition carries the error.
func (f *offsetFetchBuilder) flatten(response *kmsg.OffsetFetchResponse) {
	group := response.Groups[0]
	response.Groups = nil
	response.ErrorCode = group.ErrorCode
	if group.ErrorCode != 0 && f.request.Version < 2 {
		for _, wanted := range f.wanted[0].Topics {
			topic := kmsg.NewOffsetFetchResponseGroupTopic()
			topic.Topic = wanted.Topic
			for _, index := range wanted.Partitions {
				topic.Partitions = append(topic.Partitions, noOffset(index, protocol.Code(group.ErrorCode)))
			}
			group.Topics = append(group.Topics, topic)
		}
	}
	for _, topic := range group.Topics {
		flat := kmsg.NewOffsetFetchResponseTopic()
		flat.Topic = topic.Topic
		for _, p := range topic.Partitions {
			one := kmsg.NewOffsetFetchResponseTopicPartition()
			one.Partition, one.Offset, one.LeaderEpoch = p.Partition, p.Offset, p.LeaderEpoch
			one.Metadata, one.ErrorCode = p.Metadata, p.ErrorCode
			flat.Partitions = append(flat.Partitions, one)
		}
		response.Topics = append(response.Topics, flat)
	}
}
