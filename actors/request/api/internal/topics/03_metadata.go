package topics

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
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
//	4    the client says whether topics may be made; before that they are
//	5    offline replicas
//	6    LISTENER_NOT_FOUND instead of LEADER_NOT_AVAILABLE for a leader without the client's listener
//	7    leader epochs
//	8    what the client may do, if it asks: with topics, and with the cluster up to 10
//	9    flexible
//	10   topic ids in answers
//	12   topics asked for by id; names may be null
//	13   an error for the whole answer (KIP-1102), which this broker never gives
//
// A topic that does not exist is made if the client and the broker allow it, and the answer waits until it
// has leaders. Clients ask again on LEADER_NOT_AVAILABLE, so they would get there without waiting too, but
// each turn costs them their back-off.
//
// What is made counts for the controller_mutation_rate of the client. Once that is used up, topics stay
// unknown, as in Kafka, and clients ask again.

const (
	// maxAutoCreate bounds the topics that one request makes. The rest gets UNKNOWN_TOPIC_OR_PARTITION,
	// which makes the client ask again.
	maxAutoCreate = 1000

	// autoCreateWait bounds how long an answer waits for topics to be made.
	autoCreateWait = 5 * time.Second
)

// TryMetadata answers from memory, or returns nil when topics have to be made first.
func TryMetadata(env *request.Env, client request.Client, r *protocol.Request) kmsg.Response {
	m := newMetadataAnswer(env, client, r)
	if len(m.missing()) > 0 {
		return nil
	}
	return m.response()
}

// Metadata makes topics and answers when they have leaders.
func Metadata(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	m := newMetadataAnswer(env, client, r)
	task := &autoCreation{answer: m}
	task.Env, task.Timeout = env, min(autoCreateWait, env.Settings.RequestTimeout)
	for _, name := range m.missing() {
		task.Items = append(task.Items, common.Change{Name: name, Request: controller.CreateTopic{
			Name:              name,
			Partitions:        controller.FromDefault,
			ReplicationFactor: controller.FromDefault,
		}})
	}
	mutationsOf(env, client, true, task.Items) // Kafka does not tell the client how long that takes, either
	return task
}

// autoCreation is the task that makes topics because somebody asked for their metadata.
type autoCreation struct {
	common.ChangeTask
	answer *metadataAnswer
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

// metadataAnswer builds the answer to one request.
type metadataAnswer struct {
	common.ClusterView
	client  request.Client
	request *kmsg.MetadataRequest
	failed  map[string]protocol.Code // of topics that could not be made
}

func newMetadataAnswer(env *request.Env, client request.Client, r *protocol.Request) *metadataAnswer {
	return &metadataAnswer{
		ClusterView: common.NewClusterView(env),
		client:      client,
		request:     r.Body.(*kmsg.MetadataRequest),
	}
}

// all tells whether the client wants every topic.
func (m *metadataAnswer) all() bool {
	return m.request.Topics == nil || m.request.Version == 0 && len(m.request.Topics) == 0
}

// byIDs tells whether the request names topics by id. Names beside ids are ignored, as in Kafka.
func (m *metadataAnswer) byIDs() bool {
	named := func(t kmsg.MetadataRequestTopic) bool { return t.TopicID != [16]byte{} }
	return m.request.Version >= 12 && slices.ContainsFunc(m.request.Topics, named)
}

// nameless tells whether a topic has neither name nor id. Kafka fails at that, and says nothing else.
func (m *metadataAnswer) nameless() bool {
	return m.request.Version >= 12 && !m.byIDs() &&
		slices.ContainsFunc(m.request.Topics, func(t kmsg.MetadataRequestTopic) bool { return t.Topic == nil })
}

// failure answers every topic with UNKNOWN_SERVER_ERROR.
func (m *metadataAnswer) failure() *kmsg.MetadataResponse {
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

// malformed tells whether the request has something that its version does not allow. Then every topic is
// answered with INVALID_REQUEST, as Kafka does.
func (m *metadataAnswer) malformed() bool {
	if m.request.Version >= 12 || m.all() {
		return false
	}
	for _, topic := range m.request.Topics {
		if topic.Topic == nil || topic.TopicID != [16]byte{} {
			return true
		}
	}
	return false
}

// refusal checks whether the client may describe a topic. If the topic does not exist and would be created,
// the client must also be allowed to do that.
func (m *metadataAnswer) refusal(name string) protocol.Code {
	code := m.Env.Refusal(m.client, acl.Describe, acl.Topic(name))
	if code == protocol.None && m.Image.Topic(name) == nil &&
		!m.Env.May(m.client, acl.Create, acl.Cluster) && m.makes() {
		return m.Env.Refusal(m.client, acl.Create, acl.Topic(name))
	}
	return code
}

// makes tells whether the client and the broker want topics to be made that do not exist.
func (m *metadataAnswer) makes() bool {
	return (m.request.Version < 4 || m.request.AllowAutoTopicCreation) &&
		m.Env.Layers(m.Image, nil).BrokerBool(kafkaconfig.AutoCreateTopics)
}

// missing returns the topics that are to be made, at most maxAutoCreate of them, each once. The broker's
// own topics are not among them: they are made by what uses them, with the configs that it needs.
func (m *metadataAnswer) missing() []string {
	if m.all() || m.malformed() || m.byIDs() || m.nameless() || !m.makes() {
		return nil
	}
	var names []string
	for _, topic := range m.request.Topics {
		if topic.Topic == nil || topic.TopicID != [16]byte{} || m.Image.Topic(*topic.Topic) != nil {
			continue
		}
		if image.InvalidTopicName(*topic.Topic) == "" && !reserved(*topic.Topic) &&
			m.refusal(*topic.Topic) == protocol.None {
			names = append(names, *topic.Topic)
		}
	}
	return firstOfEach(names, maxAutoCreate)
}

func reserved(name string) bool { return image.IsInternal(name) || name == image.MetadataTopic }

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

func (m *metadataAnswer) response() *kmsg.MetadataResponse {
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

func (m *metadataAnswer) topics() []kmsg.MetadataResponseTopic {
	if m.all() {
		answers := make([]kmsg.MetadataResponseTopic, 0, m.Image.TopicCount())
		for topic := range m.Image.Topics() {
			if m.Env.May(m.client, acl.Describe, acl.Topic(topic.Name)) {
				answers = append(answers, m.topicAnswer(topic))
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

func (m *metadataAnswer) byID(id image.TopicID) kmsg.MetadataResponseTopic {
	topic := m.Image.TopicByID(id)
	if topic == nil {
		return topicError(nil, id, protocol.UnknownTopicID)
	}
	if code := m.refusal(topic.Name); code != protocol.None {
		return topicError(nil, id, code) // an id is no secret, a name is (KIP-516)
	}
	return m.topicAnswer(topic)
}

func (m *metadataAnswer) byName(name string) kmsg.MetadataResponseTopic {
	if code := m.refusal(name); code != protocol.None {
		return topicError(&name, image.TopicID{}, code)
	}
	if topic := m.Image.Topic(name); topic != nil {
		return m.topicAnswer(topic)
	}
	code := protocol.UnknownTopicOrPartition
	if failure, failed := m.failed[name]; failed {
		code = failure
	} else if image.InvalidTopicName(name) != "" {
		code = protocol.InvalidTopicException
	}
	answer := topicError(&name, image.TopicID{}, code)
	answer.IsInternal = image.IsInternal(name)
	return answer
}

func topicError(name *string, id image.TopicID, code protocol.Code) kmsg.MetadataResponseTopic {
	answer := kmsg.NewMetadataResponseTopic()
	answer.Topic, answer.TopicID, answer.ErrorCode = name, id, int16(code)
	return answer
}

func (m *metadataAnswer) topicAnswer(topic *image.Topic) kmsg.MetadataResponseTopic {
	answer := kmsg.NewMetadataResponseTopic()
	answer.Topic, answer.TopicID, answer.IsInternal = &topic.Name, topic.ID, topic.Internal()
	if m.request.IncludeTopicAuthorizedOperations {
		answer.AuthorizedOperations = m.Env.Operations(m.client, common.TopicOperations, acl.Topic(topic.Name))
	}
	answer.Partitions = make([]kmsg.MetadataResponseTopicPartition, len(topic.Partitions))
	local := m.LocalTopic(topic)
	for i, partition := range topic.Partitions {
		answer.Partitions[i] = m.partitionAnswer(m.PartitionInfo(partition, local, m.client.Listener), partition.Index)
	}
	return answer
}

func (m *metadataAnswer) partitionAnswer(at common.PartitionInfo, index int32) kmsg.MetadataResponseTopicPartition {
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
