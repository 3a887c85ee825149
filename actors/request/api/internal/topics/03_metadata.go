package topics

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/actors/registry"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// Metadata, versions 0-13
//
//	0    no topics means all; a missing replica is an error (REPLICA_NOT_AVAILABLE)
//	1    null means all topics, empty means none; racks, internal flag, controller
//	2    cluster id
//	3    throttle time
//	4    the client says whether topics may be created; before that they always may
//	5    offline replicas
//	6    LISTENER_NOT_FOUND instead of LEADER_NOT_AVAILABLE for a leader without the client's listener
//	7    leader epochs
//	8    what the client may do, if it asks: with topics, and with the cluster up to 10
//	9    flexible
//	10   topic ids in responses
//	12   topics asked for by id; names may be null
//	13   a top-level error code (KIP-1102); see request.Env.SendsAway
//
// A missing topic is created automatically if the client and the broker allow it, and the response waits
// until its partitions have leaders. Clients retry on LEADER_NOT_AVAILABLE and would succeed without that
// wait, but each retry costs them a back-off.
//
// A broker whose image may be stale creates nothing, and reports LEADER_NOT_AVAILABLE for a topic that it
// does not know. Clients give up on a topic that is repeatedly called unknown.
//
// Created partitions count against the controller_mutation_rate of the client. Once that is used up, topics
// stay unknown, as in Kafka, and clients ask again.

const (
	// maxAutoCreate bounds the topics that one request creates. The others get UNKNOWN_TOPIC_OR_PARTITION,
	// which makes the client ask again.
	maxAutoCreate = 1000

	// autoCreateWait limits how long a Metadata response waits for topics to be created.
	autoCreateWait = 5 * time.Second
)

// TryMetadata serves a Metadata request from memory. It returns nil if topics have to be created first.
func TryMetadata(env *request.Env, client request.Client, r *protocol.Request) kmsg.Response {
	m := newMetadataBuilder(env, client, r)
	if len(m.missing()) > 0 {
		return nil
	}
	return m.response()
}

// Metadata returns the task that creates the missing topics of a Metadata request and responds when they have
// leaders.
func Metadata(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	m := newMetadataBuilder(env, client, r)
	task := &autoCreation{answer: m}
	task.Env, task.Timeout = env, min(autoCreateWait, env.Settings.RequestTimeout)
	for _, name := range m.missing() {
		task.Items = append(task.Items, common.Change{Name: name, Request: controller.CreateTopic{
			Name:              name,
			Partitions:        controller.FromDefault,
			ReplicationFactor: controller.FromDefault,
		}})
	}
	chargeMutations(env, client, true, task.Items) // As in Kafka, the throttle time is not reported.
	return task
}

// autoCreation is the task that creates topics for a Metadata request (auto.create.topics.enable).
type autoCreation struct {
	common.ChangeTask
	answer *metadataBuilder
}

// Response implements call.Task. It reads the current image, which has the topics by now. It does not matter
// if another client created a topic first; any other error is reported with the topic.
func (a *autoCreation) Response() kmsg.Response {
	a.answer.Image = a.Env.Image()
	a.answer.failed = make(map[string]protocol.Code, len(a.Items))
	for i := range a.Items {
		item := &a.Items[i]
		switch code := protocol.CodeOf(item.Outcome()); code {
		case protocol.None, protocol.TopicAlreadyExists:
		case protocol.RequestTimedOut, protocol.NotController:
			a.answer.failed[item.Name] = protocol.LeaderNotAvailable
		case protocol.ThrottlingQuotaExceeded:
			a.answer.failed[item.Name] = protocol.UnknownTopicOrPartition
		default:
			a.answer.failed[item.Name] = code
		}
	}
	return a.answer.response()
}

// metadataBuilder builds the response to one Metadata request.
type metadataBuilder struct {
	common.ClusterView
	client  request.Client
	request *kmsg.MetadataRequest
	failed  map[string]protocol.Code // of topics that could not be created
	stale   bool                     // see request.Env.MayBeStale
}

func newMetadataBuilder(env *request.Env, client request.Client, r *protocol.Request) *metadataBuilder {
	return &metadataBuilder{
		ClusterView: common.NewClusterView(env),
		client:      client,
		request:     r.Body.(*kmsg.MetadataRequest),
		stale:       env.MayBeStale(),
	}
}

// all reports whether the client wants every topic.
func (m *metadataBuilder) all() bool {
	return m.request.Topics == nil || m.request.Version == 0 && len(m.request.Topics) == 0
}

// byIDs reports whether the request names topics by id. Names beside ids are ignored, as in Kafka.
func (m *metadataBuilder) byIDs() bool {
	named := func(t kmsg.MetadataRequestTopic) bool { return t.TopicID != [16]byte{} }
	return m.request.Version >= 12 && slices.ContainsFunc(m.request.Topics, named)
}

// nameless reports whether a requested topic has neither a name nor an id. Kafka then fails the whole
// request.
func (m *metadataBuilder) nameless() bool {
	return m.request.Version >= 12 && !m.byIDs() &&
		slices.ContainsFunc(m.request.Topics, func(t kmsg.MetadataRequestTopic) bool { return t.Topic == nil })
}

// failure answers every topic with UNKNOWN_SERVER_ERROR.
func (m *metadataBuilder) failure() *kmsg.MetadataResponse {
	response := kmsg.NewPtrMetadataResponse()
	for _, wanted := range m.request.Topics {
		name := ""
		if wanted.Topic != nil {
			name = *wanted.Topic
		}
		response.Topics = append(response.Topics, topicError(&name, wanted.TopicID, protocol.UnknownServerError))
	}
	return response
}

// malformed reports whether the request has something that its version does not allow. Then every topic is
// answered with INVALID_REQUEST, as Kafka does.
func (m *metadataBuilder) malformed() bool {
	if m.request.Version >= 12 || m.all() {
		return false
	}
	return slices.ContainsFunc(m.request.Topics, func(topic kmsg.MetadataRequestTopic) bool {
		return topic.Topic == nil || topic.TopicID != [16]byte{}
	})
}

// authorize checks whether the client may describe a topic. If the topic does not exist and would be created,
// the client must also be allowed to do that.
func (m *metadataBuilder) authorize(name string) protocol.Code {
	code := m.Env.Refusal(m.client, acl.Describe, acl.Topic(name))
	if code == protocol.None && m.Image.Topic(name) == nil && !m.reserved(name) &&
		!m.Env.MayThroughCluster(m.client, acl.Create, name) && m.autoCreates() {
		return m.Env.Refusal(m.client, acl.Create, acl.Topic(name))
	}
	return code
}

// autoCreates reports whether both the client and the broker allow automatic topic creation.
func (m *metadataBuilder) autoCreates() bool {
	return !m.stale && (m.request.Version < 4 || m.request.AllowAutoTopicCreation) &&
		m.Env.Layers(m.Image, nil).BrokerBool(kafkaconfig.AutoCreateTopics)
}

// missing returns the topics to create, without duplicates and at most maxAutoCreate of them. Internal topics
// are left out: the component that uses such a topic creates it, with the configs that it needs.
func (m *metadataBuilder) missing() []string {
	if m.all() || m.malformed() || m.byIDs() || m.nameless() || !m.autoCreates() {
		return nil
	}
	var names []string
	for _, topic := range m.request.Topics {
		if topic.Topic == nil || topic.TopicID != [16]byte{} || m.Image.Topic(*topic.Topic) != nil {
			continue
		}
		if image.InvalidTopicName(*topic.Topic) == "" && !m.reserved(*topic.Topic) &&
			m.authorize(*topic.Topic) == protocol.None {
			names = append(names, *topic.Topic)
		}
	}
	return firstOfEach(names, maxAutoCreate)
}

func (m *metadataBuilder) reserved(name string) bool {
	if name == registry.Topic { // Another registry may use the name.
		return m.Env.Schemas != nil
	}
	return systemtopics.Has(name) || name == image.MetadataTopic
}

// firstOfEach removes repetitions and everything beyond the limit.
func firstOfEach(names []string, limit int) []string {
	seen := make(map[string]bool, min(len(names), limit))
	kept := names[:0]
	for _, name := range names {
		if !seen[name] && len(kept) < limit {
			seen[name] = true
			kept = append(kept, name)
		}
	}
	return kept
}

func (m *metadataBuilder) response() *kmsg.MetadataResponse {
	if m.nameless() {
		return m.failure()
	}
	response := kmsg.NewPtrMetadataResponse()
	response.ClusterID = new(m.Image.ClusterID())
	response.ControllerID = m.ControllerID(m.client.Listener)
	if m.request.IncludeClusterAuthorizedOperations {
		response.AuthorizedOperations = common.AuthorizedClusterOperations(m.Env, m.client)
	}
	for _, broker := range m.Brokers(m.client.Listener, false) {
		at := kmsg.NewMetadataResponseBroker()
		at.NodeID, at.Host, at.Port, at.Rack = broker.ID, broker.Host, broker.Port, broker.Rack
		response.Brokers = append(response.Brokers, at)
	}
	response.Topics = m.topics()
	return response
}

func (m *metadataBuilder) topics() []kmsg.MetadataResponseTopic {
	if m.all() {
		answers := make([]kmsg.MetadataResponseTopic, 0, m.Image.TopicCount())
		for topic := range m.Image.Topics() {
			if m.Env.May(m.client, acl.Describe, acl.Topic(topic.Name)) {
				answers = append(answers, m.topicResult(topic))
			}
		}
		return answers
	}
	answers := make([]kmsg.MetadataResponseTopic, 0, len(m.request.Topics))
	malformed, byIDs := m.malformed(), m.byIDs()
	for _, wanted := range m.request.Topics {
		switch {
		case malformed:
			name := ""
			if wanted.Topic != nil {
				name = *wanted.Topic
			}
			answers = append(answers, topicError(&name, wanted.TopicID, protocol.InvalidRequest))
		case wanted.TopicID != [16]byte{}:
			answers = append(answers, m.byID(wanted.TopicID))
		case byIDs:
		default:
			answers = append(answers, m.byName(*wanted.Topic))
		}
	}
	return answers
}

func (m *metadataBuilder) byID(id image.TopicID) kmsg.MetadataResponseTopic {
	topic := m.Image.TopicByID(id)
	if topic == nil {
		return topicError(nil, id, m.unlessStale(protocol.UnknownTopicID))
	}
	if code := m.authorize(topic.Name); code != protocol.None {
		return topicError(nil, id, code) // an id is no secret, a name is (KIP-516)
	}
	return m.topicResult(topic)
}

func (m *metadataBuilder) byName(name string) kmsg.MetadataResponseTopic {
	if code := m.authorize(name); code != protocol.None {
		return topicError(&name, image.TopicID{}, code)
	}
	if topic := m.Image.Topic(name); topic != nil {
		return m.topicResult(topic)
	}
	code := m.unlessStale(protocol.UnknownTopicOrPartition)
	if failure, failed := m.failed[name]; failed {
		code = failure
	} else if image.InvalidTopicName(name) != "" {
		code = protocol.InvalidTopicException
	}
	answer := topicError(&name, image.TopicID{}, code)
	answer.IsInternal = image.IsInternal(name)
	return answer
}

// unlessStale returns the code for a topic that the image lacks.
func (m *metadataBuilder) unlessStale(unknown protocol.Code) protocol.Code {
	if m.stale {
		return protocol.LeaderNotAvailable
	}
	return unknown
}

func topicError(name *string, id image.TopicID, code protocol.Code) kmsg.MetadataResponseTopic {
	answer := kmsg.NewMetadataResponseTopic()
	answer.Topic, answer.TopicID, answer.ErrorCode = name, id, int16(code)
	return answer
}

func (m *metadataBuilder) topicResult(topic *image.Topic) kmsg.MetadataResponseTopic {
	answer := kmsg.NewMetadataResponseTopic()
	answer.Topic, answer.TopicID, answer.IsInternal = &topic.Name, topic.ID, topic.Internal()
	if m.request.IncludeTopicAuthorizedOperations {
		answer.AuthorizedOperations = m.Env.Operations(m.client, common.TopicOperations, acl.Topic(topic.Name))
	}
	answer.Partitions = make([]kmsg.MetadataResponseTopicPartition, len(topic.Partitions))
	local := m.LocalTopic(topic)
	for i, partition := range topic.Partitions {
		info := m.PartitionInfo(partition, local, m.client.Listener)
		answer.Partitions[i] = m.partitionResult(info, partition.Index)
	}
	return answer
}

func (m *metadataBuilder) partitionResult(at common.PartitionInfo, index int32,
) kmsg.MetadataResponseTopicPartition {
	answer := kmsg.NewMetadataResponseTopicPartition()
	answer.Partition, answer.Leader, answer.LeaderEpoch = index, at.Leader, at.LeaderEpoch
	answer.Replicas, answer.ISR, answer.OfflineReplicas = at.Replicas, at.ISR, at.Offline
	if m.request.Version == 0 && len(at.Offline) > 0 {
		answer.Replicas, answer.ISR = at.WithoutOffline(at.Replicas), at.WithoutOffline(at.ISR)
		answer.ErrorCode = int16(protocol.ReplicaNotAvailable)
	}
	if code := m.LeaderError(at.Leader, m.client.Listener); code != protocol.None {
		if m.request.Version < 6 {
			code = protocol.LeaderNotAvailable
		}
		answer.Leader, answer.ErrorCode = common.NoLeader, int16(code)
	}
	return answer
}
