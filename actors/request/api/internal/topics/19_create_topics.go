package topics

import (
	"slices"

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

// CreateTopics, versions 2-7
//
//	2    throttle time; validate only and error messages since 1
//	4    -1 partitions and replicas stand for the broker's defaults
//	5    flexible; the response has partitions, replicas and configs of the topic
//	6    when the client has used up its quota, topics get THROTTLING_QUOTA_EXCEEDED; before, they are created
//	7    topic ids in the response
//
// Topics are independent: one may fail while others are created. The response waits until the new partitions
// have leaders. A topic that was created but has no leaders at the client's timeout is reported as a success.
// An error would make the client retry and collide with its own topic.
func CreateTopics(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.CreateTopicsRequest)
	task := &topicCreation{client: client}
	task.Env, task.Timeout = env, env.Timeout(body.TimeoutMillis)
	names := make([]string, len(body.Topics))
	for i := range body.Topics {
		names[i] = body.Topics[i].Topic
	}
	task.Items = planTopics(names, func(i int) common.Change {
		topic := &body.Topics[i]
		switch {
		case !env.MayThroughCluster(client, acl.Create, topic.Topic) &&
			env.Refusal(client, acl.Create, acl.Topic(topic.Topic)) != protocol.None:
			return unauthorized(topic.Topic)
		case slices.ContainsFunc(topic.Configs, namesOriginal) && !env.May(client, acl.ClusterAction, acl.Cluster):
			return common.RejectedChange(topic.Topic, protocol.ClusterAuthorizationFailed,
				"Creating a copy takes ClusterAction on the cluster.")
		}
		wanted := newTopic(topic, body.ValidateOnly)
		if groups := wanted.Configs[kafkaconfig.QueueGroups]; groups != nil {
			err := authorizeNamed(env, client, acl.Topic(topic.Topic), kafkaconfig.QueueGroups, *groups)
			if err != nil {
				return common.Change{Name: topic.Topic, Err: err, Done: true}
			}
		}
		if current := env.Image(); !slices.ContainsFunc(topic.Configs, namesOriginal) {
			if err := controller.CheckNewSystemTopic(current, env.Layers(current, nil), wanted, env.IsOn); err != nil {
				return common.Change{Name: topic.Topic, Err: err, Done: true}
			}
		}
		return common.Change{Name: topic.Topic, Request: wanted}
	})
	task.quota = chargeMutations(env, client, body.Version >= 6, task.Items)
	return task
}

// planTopics returns the items for the topics of a request. plan returns the change for names[i], or its
// refusal. A topic that is named more than once and is not refused gets a single item, which has failed.
func planTopics(names []string, plan func(i int) common.Change) (items []common.Change) {
	duplicates, reported := repeated(names), make(map[string]bool)
	for i, name := range names {
		if len(names) > common.MaxChanges {
			items = append(items, common.Change{Name: name, Err: common.ErrTooManyChanges, Done: true})
			continue
		}
		switch item := plan(i); {
		case item.Done || !duplicates[name]:
			items = append(items, item)
		case !reported[name]:
			reported[name] = true
			items = append(items, common.RejectedChange(name, protocol.InvalidRequest, "Duplicate topic name."))
		}
	}
	return items
}

func namesOriginal(c kmsg.CreateTopicsRequestTopicConfig) bool {
	return c.Name == kafkaconfig.CopyOf || c.Name == image.CopyConfig && isNewImport(c.Value)
}

// newTopic turns an item of the request into a request to the controller.
func newTopic(t *kmsg.CreateTopicsRequestTopic, validateOnly bool) controller.CreateTopic {
	r := controller.CreateTopic{
		Name:              t.Topic,
		Partitions:        t.NumPartitions,
		ReplicationFactor: t.ReplicationFactor,
		ValidateOnly:      validateOnly,
	}
	for _, assignment := range t.ReplicaAssignment {
		r.Assignments = append(r.Assignments, controller.Assignment{
			Partition: assignment.Partition,
			Brokers:   assignment.Replicas,
		})
	}
	if len(t.Configs) > 0 {
		r.Configs = make(map[string]*string, len(t.Configs))
		for _, one := range t.Configs {
			if one.Name != image.CopyConfig || isNewImport(one.Value) {
				r.Configs[one.Name] = one.Value
			}
		}
	}
	return r
}

// topicCreation is the task of a CreateTopics request.
type topicCreation struct {
	common.ChangeTask
	client request.Client
	quota  mutationQuota
}

// Response implements call.Task.
func (t *topicCreation) Response() kmsg.Response {
	response := kmsg.NewPtrCreateTopicsResponse()
	response.ThrottleMillis = t.quota.throttleMillis()
	response.Topics = make([]kmsg.CreateTopicsResponseTopic, 0, len(t.Items))
	current := t.Env.Image()
	for i := range t.Items {
		item := &t.Items[i]
		answer := kmsg.NewCreateTopicsResponseTopic()
		answer.Topic = item.Name
		answer.Configs = []kmsg.CreateTopicsResponseTopicConfig{} // null would say "not allowed to see them"
		if err := item.Outcome(); err != nil {
			answer.ErrorCode, answer.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
		} else {
			t.describe(&answer, current, item.Event.(image.TopicCreated).Topic)
		}
		response.Topics = append(response.Topics, answer)
	}
	return response
}

// describe fills in the properties of a new topic that the client may see.
func (t *topicCreation) describe(answer *kmsg.CreateTopicsResponseTopic, i *image.Image, topic *image.Topic) {
	answer.TopicID = topic.ID
	if !t.Env.May(t.client, acl.DescribeConfigs, acl.Topic(topic.Name)) {
		answer.ConfigErrorCode = int16(protocol.TopicAuthorizationFailed)
		answer.Configs = []kmsg.CreateTopicsResponseTopicConfig{} // as Kafka has it, not null
		return
	}
	answer.NumPartitions = int32(len(topic.Partitions))
	answer.ReplicationFactor = int16(len(topic.Partitions[0].Replicas))
	for _, entry := range t.Env.Layers(i, topic).DescribeTopic() {
		config := kmsg.NewCreateTopicsResponseTopicConfig()
		config.Name, config.Value, config.Source = entry.Definition.Name, valueOf(entry), int8(entry.Source)
		config.ReadOnly, config.IsSensitive = entry.Definition.State, entry.Definition.Sensitive()
		answer.Configs = append(answer.Configs, config)
	}
}

// unauthorized returns the failed item for a topic that the client may not change.
func unauthorized(topic string) common.Change {
	return common.RejectedChange(topic, protocol.TopicAuthorizationFailed, "Authorization failed.")
}

// repeated returns which of the names occur more than once.
func repeated[K comparable](names []K) map[K]bool {
	seen := make(map[K]bool, len(names))
	duplicates := make(map[K]bool)
	for _, name := range names {
		if seen[name] {
			duplicates[name] = true
		}
		seen[name] = true
	}
	return duplicates
}
