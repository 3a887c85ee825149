package topics

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// DeleteTopics, versions 1-6
//
//	1    throttle time
//	3    TOPIC_DELETION_DISABLED; before that INVALID_REQUEST
//	4    flexible
//	5    error messages; when the client has used up its quota, topics get THROTTLING_QUOTA_EXCEEDED, while
//	     for older versions they are deleted
//	6    topics by name or by id
//
// The topic has been removed from the metadata when the response is sent. Its files are deleted soon
// afterwards. A request from admintag.ValidateDeletion deletes nothing.
func DeleteTopics(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.DeleteTopicsRequest)
	task := &topicDeletion{client: client}
	task.Env, task.Timeout = env, env.Timeout(body.TimeoutMillis)
	current := env.Image()
	wanted := wantedTopics(body)
	if names := admintag.ValidatedDeletion(body, common.MaxChanges); names != nil {
		task.validates, wanted = true, wantedTopics(&kmsg.DeleteTopicsRequest{TopicNames: names})
	}
	switch {
	case !env.Layers(current, nil).BrokerBool(kafkaconfig.DeleteTopics):
		task.refuseAll(wanted, deletionDisabled(body.Version))
	case len(wanted) > common.MaxChanges:
		task.refuseAll(wanted, common.ErrTooManyChanges)
	default:
		task.plan(current, wanted)
	}
	task.quota = chargeMutations(env, client, body.Version >= 5, task.Items)
	return task
}

func deletionDisabled(version int16) *protocol.Error {
	if version < 3 {
		return &protocol.Error{Code: protocol.InvalidRequest, Message: "Topic deletion is disabled."}
	}
	return &protocol.Error{Code: protocol.TopicDeletionDisabled, Message: "Topic deletion is disabled."}
}

// topicKey is how a client names a topic: by name or by id.
type topicKey struct {
	name  string
	named bool
	id    image.TopicID
}

// wantedTopics returns the topics of a request of any version.
func wantedTopics(r *kmsg.DeleteTopicsRequest) []topicKey {
	keys := make([]topicKey, 0, len(r.TopicNames)+len(r.Topics))
	for _, name := range r.TopicNames {
		keys = append(keys, topicKey{name: name, named: true})
	}
	for _, topic := range r.Topics {
		key := topicKey{id: topic.TopicID}
		if topic.Topic != nil {
			key.name, key.named = *topic.Topic, true
		}
		keys = append(keys, key)
	}
	return keys
}

// topicDeletion is the task of a DeleteTopics request. keys[i] belongs to items[i].
type topicDeletion struct {
	common.ChangeTask
	client request.Client
	keys   []topicKey
	quota  mutationQuota

	validates bool // The items are done from the start.
}

func (t *topicDeletion) add(key topicKey, item common.Change) {
	t.keys = append(t.keys, key)
	t.Items = append(t.Items, item)
}

func (t *topicDeletion) refuseAll(wanted []topicKey, err *protocol.Error) {
	for _, key := range wanted {
		t.add(key, common.Change{Name: key.name, Err: err, Done: true})
	}
}

// plan checks the request as a whole, and finds the ids of the topics that can be deleted. A topic that is
// named both by name and by id gets one result, and is not deleted.
func (t *topicDeletion) plan(current *image.Image, wanted []topicKey) {
	duplicates, reported := repeated(wanted), make(map[topicKey]bool)
	both := namedByNameAndID(current, wanted)
	for _, key := range wanted {
		problem := malformedKey(key)
		if problem == "" && duplicates[key] && reported[key] {
			continue
		}
		reported[key] = true
		if problem == "" && duplicates[key] {
			problem = duplicateKey(key)
		}
		topic := topicOf(current, key)
		switch {
		case problem != "":
			t.add(key, common.RejectedChange(key.name, protocol.InvalidRequest, problem))
		case topic == nil || !both[topic.ID] || !t.mayDelete(topic.Name, true):
			t.planOne(topic, key)
		case key.named:
			key.id = topic.ID
			t.add(key, common.RejectedChange(topic.Name, protocol.InvalidRequest,
				"The provided topic name maps to an ID that was already supplied."))
		}
	}
}

func topicOf(current *image.Image, key topicKey) *image.Topic {
	if key.named {
		return current.Topic(key.name)
	}
	return current.TopicByID(key.id)
}

// namedByNameAndID returns the topics that the request names both by name and by id.
func namedByNameAndID(current *image.Image, wanted []topicKey) map[image.TopicID]bool {
	named, both := make(map[image.TopicID]bool), make(map[image.TopicID]bool)
	for _, key := range wanted {
		if topic := topicOf(current, key); key.named && topic != nil {
			named[topic.ID] = true
		}
	}
	for _, key := range wanted {
		if !key.named && named[key.id] {
			both[key.id] = true
		}
	}
	return both
}

func malformedKey(key topicKey) string {
	switch {
	case !key.named && key.id.IsZero():
		return "Neither topic name nor id were specified."
	case key.named && !key.id.IsZero():
		return "You may not specify both topic name and topic id."
	}
	return ""
}

func duplicateKey(key topicKey) string {
	if key.named {
		return "Duplicate topic name."
	}
	return "Duplicate topic id."
}

// planOne adds the deletion of one topic. The controller decides whether the topic exists, because a topic
// that was just created through another broker may not be in the local image yet.
func (t *topicDeletion) planOne(topic *image.Topic, key topicKey) {
	if key.named && key.name == "" { // The controller takes an empty name to mean "by id".
		t.add(key, common.RejectedChange("", protocol.UnknownTopicOrPartition, ""))
		return
	}
	if refused, is := t.authorize(key, topic); is {
		t.add(key, refused)
		return
	}
	name := key.name
	if topic != nil {
		name = topic.Name
	}
	if t.validates {
		t.add(key, common.Change{Name: name, Err: t.whyUndeletable(topic), Done: true})
		return
	}
	t.add(key, common.Change{Name: name, Request: controller.DeleteTopic{Name: key.name, ID: key.id}})
}

// whyUndeletable returns what the controller would say of a topic, as far as this broker knows it.
func (t *topicDeletion) whyUndeletable(topic *image.Topic) error {
	if topic == nil {
		return nil
	}
	current := t.Env.Image()
	return controller.CheckDeletable(t.Env.Layers(current, nil), topic, t.Env.GuardOf(current, topic))
}

// mayDelete reports whether the client has the DELETE permission on the topic or on the cluster. A client
// that names the topic also needs DESCRIBE on it, which DELETE implies unless an ACL denies it.
func (t *topicDeletion) mayDelete(name string, named bool) bool {
	allowed := func(operation acl.Operation) bool {
		return t.Env.Refusal(t.client, operation, acl.Topic(name)) == protocol.None
	}
	return t.Env.MayThroughCluster(t.client, acl.Delete, name) ||
		(!named || allowed(acl.Describe)) && allowed(acl.Delete)
}

// mayDescribe reports whether the client may describe the topic, and thus learn whether it exists.
func (t *topicDeletion) mayDescribe(name string) bool {
	return t.Env.May(t.client, acl.Describe, acl.Topic(name))
}

// authorize returns a failed item and true if the client may not delete the topic. If the client used the id
// and may not describe the topic, the result does not reveal the name. A missing topic is reported as missing
// if the client used an id or may describe the name.
func (t *topicDeletion) authorize(key topicKey, topic *image.Topic) (common.Change, bool) {
	name := key.name
	if topic != nil {
		name = topic.Name
	}
	switch {
	case t.mayDelete(name, key.named):
		return common.Change{}, false
	case topic == nil && !key.named:
		return common.RejectedChange("", protocol.UnknownTopicID, ""), true
	case topic == nil && t.mayDescribe(name):
		const unknown = "This server does not host this topic-partition."
		return common.RejectedChange(name, protocol.UnknownTopicOrPartition, unknown), true
	case !key.named && !t.mayDescribe(name):
		name = ""
	}
	return common.RejectedChange(name, protocol.TopicAuthorizationFailed, "Topic authorization failed."), true
}

// Response implements call.Task.
func (t *topicDeletion) Response() kmsg.Response {
	response := kmsg.NewPtrDeleteTopicsResponse()
	response.ThrottleMillis = t.quota.throttleMillis()
	response.Topics = make([]kmsg.DeleteTopicsResponseTopic, 0, len(t.Items))
	for i := range t.Items {
		answer, name := kmsg.NewDeleteTopicsResponseTopic(), t.Items[i].Name
		answer.TopicID = t.keys[i].id
		if deleted, is := t.Items[i].Event.(image.TopicDeleted); is {
			answer.TopicID, name = deleted.Topic.ID, deleted.Topic.Name
		}
		if name != "" || t.keys[i].named {
			answer.Topic = &name
		}
		answer.ErrorCode, answer.ErrorMessage = t.Items[i].ErrorFields()
		response.Topics = append(response.Topics, answer)
	}
	return response
}
