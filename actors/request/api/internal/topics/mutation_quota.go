package topics

import (
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/quota"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
)

// mutations holds a request to the controller_mutation_rate of its client (KIP-599): each item counts as many
// partitions as it makes or deletes.
type mutations struct{ *quota.Mutations }

// mutationsOf counts the items of a request in their order. A strict one refuses those that come when the
// quota is used up; for older versions all is done, and the client has to wait afterwards. What is refused
// anyway, such as a topic that exists, does not count.
func mutationsOf(env *request.Env, client request.Client, strict bool, items []common.Change) mutations {
	if client.Principal == "" { // see request.Client
		return mutations{}
	}
	m := env.Quotas.Mutations(quota.WhoIs(client.Principal, client.ID), strict)
	if m == nil {
		return mutations{}
	}
	current := env.Image()
	for i := range items {
		item := &items[i]
		if item.Done {
			continue
		}
		if partitions := mutated(env, current, item.Request); partitions > 0 {
			if err := m.Take(partitions); err != nil {
				*item = common.Change{Name: item.Name, Err: err, Done: true}
			}
		}
	}
	return mutations{m}
}

// mutated returns how many partitions a change makes or deletes.
func mutated(env *request.Env, current *image.Image, change any) int {
	switch r := change.(type) {
	case controller.CreateTopic:
		switch {
		case current.Topic(r.Name) != nil:
			return 0
		case len(r.Assignments) > 0:
			return possible(len(r.Assignments))
		case r.Partitions < 0:
			return int(env.Layers(current, nil).BrokerInt(kafkaconfig.NumPartitions))
		}
		return possible(int(r.Partitions))
	case controller.CreatePartitions:
		if topic := current.Topic(r.Topic); topic != nil {
			return possible(int(r.Count) - len(topic.Partitions))
		}
	case controller.DeleteTopic:
		if topic := topicOf(current, topicKey{name: r.Name, named: r.Name != "", id: r.ID}); topic != nil {
			return len(topic.Partitions)
		}
	}
	return 0
}

// possible returns how many partitions are made if somebody asks for so many: too many are refused.
func possible(partitions int) int {
	if partitions > controller.MaxPartitions {
		return 0
	}
	return partitions
}

// millis returns how long the client has to wait now.
func (m mutations) millis() int32 {
	if m.Mutations == nil {
		return 0
	}
	return int32((m.Wait() + time.Millisecond - 1) / time.Millisecond)
}
