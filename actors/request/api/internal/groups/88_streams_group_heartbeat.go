package groups

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/coordinator/groups/streams"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/api/internal/topics"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// StreamsGroupHeartbeat, versions 0-1 (KIP-1071)
//
//	1    clients report the offsets of their tasks, and know of missing client tags
//
// The API is served while the feature streams.version is on. A member needs the DESCRIBE permission on all
// topics of its topology. Missing internal topics are created on behalf of the client, with the permissions
// and the quota of a CreateTopics request. The response waits for the creation and asks for an early next
// heartbeat.
func StreamsGroupHeartbeat(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.StreamsGroupHeartbeatRequest)
	task := &streamsHeartbeat{env: env, client: client}
	task.CoordinatorTask = common.NewHeartbeatTask(env, client, streamsGroupsEnabled(env), body.Group, body,
		nil, task.response)
	if body.Topology != nil && task.Items[0].Body != nil {
		task.checkTopics(requiredTopics(body.Topology))
	}
	return task
}

// streamsGroupsEnabled reports whether the cluster has enabled Streams groups (KIP-1071).
func streamsGroupsEnabled(env *request.Env) bool {
	return env.Image().Feature(features.StreamsVersion) >= 1
}

// streamsHeartbeat is the task of a StreamsGroupHeartbeat.
//
//	asking      the group
//	creating    topics that the application lacks
//	done
type streamsHeartbeat struct {
	*common.CoordinatorTask
	env      *request.Env
	client   request.Client
	refusal  error // a rejection that has an error message
	creation call.Task
}

var _ call.Ordered = (*streamsHeartbeat)(nil)

// requiredTopics are the topics that an application reads or writes, in order.
func requiredTopics(t *records.Topology) []string {
	var names []string
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		names = append(append(names, s.SourceTopics...), s.RepartitionSinkTopics...)
		for _, info := range slices.Concat(s.RepartitionSourceTopics, s.StateChangelogTopics) {
			names = append(names, info.Topic)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// checkTopics rejects a topology with topics that are reserved for the brokers, have invalid names, or that
// the client may not describe.
func (t *streamsHeartbeat) checkTopics(names []string) {
	reserved := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !image.IsInternal(name) })
	wrong := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return image.InvalidTopicName(name) == ""
	})
	switch {
	case len(reserved) > 0:
		t.refusal = protocol.Errorf(protocol.StreamsInvalidTopology,
			"Use of Kafka internal topics %s in a Kafka Streams topology is prohibited.", strings.Join(reserved, ","))
	case len(wrong) > 0:
		t.refusal = protocol.Errorf(protocol.StreamsInvalidTopology, "Topic names %s are not valid topic names.",
			strings.Join(wrong, ","))
	}
	one := &t.Items[0]
	one.Reject(protocol.CodeOf(t.refusal))
	for _, name := range names {
		if one.Body != nil {
			one.Reject(t.env.RefusalInGroup(t.client, one.Key, acl.Describe, acl.Topic(name)))
		}
	}
}

// Answer implements call.Task.
func (t *streamsHeartbeat) Answer(q *call.Questions, reply any) {
	if t.creation != nil {
		t.creation.Answer(q, reply)
		return
	}
	t.CoordinatorTask.Answer(q, reply)
	answer, is := t.Items[0].Result.(*streams.Answer)
	if !is || len(answer.Create) == 0 {
		return
	}
	r := kmsg.NewPtrCreateTopicsRequest()
	r.Version = r.MaxVersion()
	r.TimeoutMillis = int32(t.env.Settings.RequestTimeout.Milliseconds())
	for i := range answer.Create {
		r.Topics = append(r.Topics, creatable(&answer.Create[i]))
	}
	whole := &protocol.Request{Header: protocol.Header{Key: r.Key(), Version: r.Version}, Body: r}
	t.creation = common.Audited(t.env, t.client, whole, topics.CreateTopics(t.env, t.client, whole))
	t.creation.Start(q)
}

func creatable(one *streams.InternalTopic) kmsg.CreateTopicsRequestTopic {
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = one.Name, one.Partitions, one.Replicas
	for key, value := range one.Configs {
		config := kmsg.NewCreateTopicsRequestTopicConfig()
		config.Name, config.Value = key, &value
		topic.Configs = append(topic.Configs, config)
	}
	return topic
}

// quickHeartbeatMillis is the heartbeat interval of a member whose internal topics have just been created.
const quickHeartbeatMillis = 50

// response returns the group's response, with the outcome of the topic creation added.
func (t *streamsHeartbeat) response(one common.CoordinatorCall) kmsg.Response {
	answer, is := one.Result.(*streams.Answer)
	if !is {
		err := cmp.Or(t.refusal, error(&protocol.Error{Code: one.Code}))
		return streams.Refused(err).StreamsGroupHeartbeatResponse
	}
	if t.creation != nil {
		t.reportCreation(answer.StreamsGroupHeartbeatResponse)
	}
	redact(common.TopicAccess{Env: t.env, Client: t.client}, answer)
	return answer.StreamsGroupHeartbeatResponse
}

// reportCreation adds the outcome of creating the internal topics to a response. They are created only when
// all source topics exist, so the short interval never becomes the client's timeout for a source topic.
func (t *streamsHeartbeat) reportCreation(response *kmsg.StreamsGroupHeartbeatResponse) {
	if problems := failures(t.creation.Response().(*kmsg.CreateTopicsResponse)); problems != "" {
		for i := range response.Status {
			if response.Status[i].StatusCode == streams.MissingInternalTopics {
				response.Status[i].StatusDetail += problems
			}
		}
	} else {
		response.HeartbeatIntervalMillis = min(response.HeartbeatIntervalMillis, quickHeartbeatMillis)
	}
}

// failures describes the topics that could not be created, or returns "". A topic that another member has
// created is no failure.
func failures(r *kmsg.CreateTopicsResponse) string {
	var unauthorized, failed []string
	for i := range r.Topics {
		one := &r.Topics[i]
		switch code := protocol.Code(one.ErrorCode); code {
		case protocol.None, protocol.TopicAlreadyExists:
		case protocol.TopicAuthorizationFailed:
			unauthorized = append(unauthorized, one.Topic)
		default:
			reason := code.String()
			if one.ErrorMessage != nil {
				reason = *one.ErrorMessage
			}
			failed = append(failed, fmt.Sprintf("%s (%s)", one.Topic, reason))
		}
	}
	detail := ""
	if len(unauthorized) > 0 {
		detail += fmt.Sprintf("; Unauthorized to CREATE on topics %s.", strings.Join(unauthorized, ", "))
	}
	if len(failed) > 0 {
		detail += fmt.Sprintf("; Creation failed: %s.", strings.Join(failed, ", "))
	}
	return detail
}

// redact removes the topics that the client may not describe from the response to a StreamsGroupHeartbeat.
// Only the topology that a member brings is authorized when it joins. The group may have a newer topology,
// and permissions may have been revoked since.
func redact(a common.TopicAccess, answer *streams.Answer) {
	if answer.Topology == nil {
		return
	}
	for i := range answer.Status {
		status := &answer.Status[i]
		if streams.NamesTopics(status.StatusCode) && slices.ContainsFunc(requiredTopics(answer.Topology), a.Hides) {
			status.StatusDetail = "The group's topology has topics that the client is not authorized to describe."
		}
	}
	type (
		active  = kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointActivePartition
		standby = kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointStandbyPartition
	)
	for i := range answer.PartitionsByUserEndpoint {
		e := &answer.PartitionsByUserEndpoint[i]
		e.ActivePartitions = slices.DeleteFunc(e.ActivePartitions, func(p active) bool { return a.Hides(p.Topic) })
		e.StandbyPartitions = slices.DeleteFunc(e.StandbyPartitions, func(p standby) bool {
			return a.Hides(p.Topic)
		})
	}
}
