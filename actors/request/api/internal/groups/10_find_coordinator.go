package groups

import (
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// FindCoordinator, versions 0-6
//
//	1    the type of the key, an error message
//	3    flexible
//	4    several keys at once (KIP-699)
//	5    TRANSACTION_ABORTABLE (KIP-890)
//	6    the type of share groups (KIP-932)
//
// The coordinator of a group is the leader of its partition of __consumer_offsets, and that of a
// transactional id the leader of its partition of __transaction_state. The first request creates the topic.
//
// Kafka brokers look up the share coordinator with a key of group, topic id and partition. Here the leader of
// that partition is its share coordinator.

// Types of keys.
const (
	groupKey       = 0
	transactionKey = 1
	shareKey       = 2
)

// coordinatorTopics maps a key type to its internal topic.
var coordinatorTopics = map[int8]string{groupKey: image.OffsetsTopic, transactionKey: image.TransactionsTopic}

// TryFindCoordinator serves a FindCoordinator request from memory. It returns nil if the coordinators'
// internal topic has to be created first.
func TryFindCoordinator(env *request.Env, client request.Client, r *protocol.Request) kmsg.Response {
	f := newCoordinatorSearch(env, client, r)
	topic, known := coordinatorTopics[f.request.CoordinatorType]
	if known && f.Image.Topic(topic) == nil && slices.ContainsFunc(f.keys, f.mayFind) && !env.MayBeStale() {
		return nil
	}
	return f.response()
}

// FindCoordinator returns the task that creates the coordinators' internal topic and then responds. If the
// creation fails, or another client has just created the topic, the response is based on the current state.
func FindCoordinator(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	task := common.NewChangeTask(env, env.Settings.RequestTimeout)
	search := newCoordinatorSearch(env, client, r)
	topic := coordinatorTopics[search.request.CoordinatorType]
	task.Items = []common.Change{{Name: topic, Request: request.NewCoordinatorTopic(env, topic)}}
	task.Respond = func([]common.Change) kmsg.Response {
		search.Image = env.Image()
		return search.response()
	}
	return task
}

// coordinatorSearch builds the response to one FindCoordinator request.
type coordinatorSearch struct {
	common.ClusterView
	client  request.Client
	request *kmsg.FindCoordinatorRequest
	keys    []string
}

func newCoordinatorSearch(env *request.Env, client request.Client, r *protocol.Request) *coordinatorSearch {
	body := r.Body.(*kmsg.FindCoordinatorRequest)
	f := &coordinatorSearch{ClusterView: common.NewClusterView(env), client: client, request: body}
	f.keys = body.CoordinatorKeys
	if body.Version < 4 {
		f.keys = []string{body.CoordinatorKey}
	}
	return f
}

func (f *coordinatorSearch) response() kmsg.Response {
	response := kmsg.NewPtrFindCoordinatorResponse()
	for _, key := range f.keys {
		response.Coordinators = append(response.Coordinators, f.find(key))
	}
	if f.request.Version < 4 {
		one := response.Coordinators[0]
		response.Coordinators = nil
		response.ErrorCode, response.ErrorMessage = one.ErrorCode, one.ErrorMessage
		response.NodeID, response.Host, response.Port = one.NodeID, one.Host, one.Port
	}
	return response
}

func (f *coordinatorSearch) find(key string) kmsg.FindCoordinatorResponseCoordinator {
	answer := kmsg.NewFindCoordinatorResponseCoordinator()
	answer.Key, answer.NodeID, answer.Port = key, -1, -1
	at, code := f.coordinator(key)
	if code != protocol.None {
		answer.ErrorCode, answer.ErrorMessage = int16(code), new(code.String())
		return answer
	}
	answer.NodeID, answer.Host, answer.Port = at.ID, at.Host, at.Port
	return answer
}

// authorize returns None if the client may look up the coordinator of key, and the authorization error
// otherwise.
func (f *coordinatorSearch) authorize(key string) protocol.Code {
	switch f.request.CoordinatorType {
	case transactionKey:
		return f.Env.Refusal(f.client, acl.Describe, acl.TransactionalID(key))
	case shareKey:
		return f.Env.Refusal(f.client, acl.ClusterAction, acl.Cluster)
	}
	return f.Env.Refusal(f.client, acl.Describe, acl.Group(key))
}

func (f *coordinatorSearch) mayFind(key string) bool { return f.authorize(key) == protocol.None }

func (f *coordinatorSearch) coordinator(key string) (common.BrokerAddress, protocol.Code) {
	kind := f.request.CoordinatorType
	kept, known := coordinatorTopics[kind]
	ofShares := kind == shareKey && f.request.Version >= 6
	if !known && !ofShares {
		return common.BrokerAddress{}, protocol.InvalidRequest
	}
	if code := f.authorize(key); code != protocol.None {
		return common.BrokerAddress{}, code
	}
	if ofShares {
		return f.shareCoordinator(key)
	}
	topic := f.Image.Topic(kept)
	if topic == nil {
		return common.BrokerAddress{}, protocol.CoordinatorNotAvailable
	}
	return f.leader(topic, coordinatorkit.PartitionOf(key, int32(len(topic.Partitions))))
}

// shareCoordinator returns the share coordinator for a key of the form "group:topicId:partition", which is
// the leader of that partition.
func (f *coordinatorSearch) shareCoordinator(key string) (common.BrokerAddress, protocol.Code) {
	rest, index := cutLast(key)
	group, id := cutLast(rest)
	topicID, err := image.ParseTopicID(id)
	partition, wrong := strconv.ParseInt(index, 10, 32)
	if group == "" || err != nil || wrong != nil || partition < 0 {
		return common.BrokerAddress{}, protocol.InvalidRequest
	}
	topic := f.Image.TopicByID(topicID)
	if _, exists := topic.Partition(int32(partition)); !exists {
		return common.BrokerAddress{}, protocol.CoordinatorNotAvailable
	}
	return f.leader(topic, int32(partition))
}

// cutLast splits a key at its last colon: a group id may contain colons.
func cutLast(key string) (before, after string) {
	at := strings.LastIndexByte(key, ':')
	return key[:max(at, 0)], key[at+1:]
}

// leader returns where the client reaches the leader of a partition.
func (f *coordinatorSearch) leader(topic *image.Topic, index int32) (common.BrokerAddress, protocol.Code) {
	p, _ := topic.Partition(index)
	leader := f.PartitionInfo(p, f.LocalTopic(topic), f.client.Listener).Leader
	broker := f.Image.Broker(leader)
	if broker == nil {
		return common.BrokerAddress{}, protocol.CoordinatorNotAvailable
	}
	endpoint, reachable := broker.Endpoint(f.client.Listener)
	if !reachable {
		return common.BrokerAddress{}, protocol.CoordinatorNotAvailable
	}
	return common.BrokerAddress{ID: leader, Host: endpoint.Host, Port: endpoint.Port}, protocol.None
}
