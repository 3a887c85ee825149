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

// mutationQuota applies the client's controller_mutation_rate quota (KIP-599) to one request. Each item costs
// the number of partitions that it creates or deletes.
type mutationQuota struct{ *quota.Mutations }

// chargeMutations charges the items of a request to the quota, in order. If strict is set, items fail once
// the quota is used up. Otherwise, for older request versions, all items proceed and the client is throttled
// afterwards. An item that will fail anyway, such as a topic that already exists, is not charged.
func chargeMutations(env *request.Env, client request.Client, strict bool, items []common.Change,
) mutationQuota {
	if client.Principal == "" { // see request.Client
		return mutationQuota{}
	}
	m := env.Quotas.Mutations(quota.WhoIs(client.Principal, client.ID), strict)
	if m == nil {
		return mutationQuota{}
	}
	current := env.Image()
	for i := range items {
		item := &items[i]
		if item.Done {
			continue
		}
		if partitions := mutationCost(env, current, item.Request); partitions > 0 {
			if err := m.Take(partitions); err != nil {
				*item = common.Change{Name: item.Name, Err: err, Done: true}
			}
		}
	}
	return mutationQuota{m}
}

// mutationCost returns how many partitions a change creates or deletes.
func mutationCost(env *request.Env, current *image.Image, change any) int {
	switch r := change.(type) {
	case controller.CreateTopic:
		switch {
		case current.Topic(r.Name) != nil:
			return 0
		case len(r.Assignments) > 0:
			return chargeable(len(r.Assignments))
		case r.Partitions < 0:
			return int(env.Layers(current, nil).BrokerInt(kafkaconfig.NumPartitions))
		}
		return chargeable(int(r.Partitions))
	case controller.CreatePartitions:
		if topic := current.Topic(r.Topic); topic != nil {
			return chargeable(int(r.Count) - len(topic.Partitions))
		}
	case controller.DeleteTopic:
		if topic := topicOf(current, topicKey{name: r.Name, named: r.Name != "", id: r.ID}); topic != nil {
			return len(topic.Partitions)
		}
	}
	return 0
}

// chargeable returns partitions, or 0 if the controller will reject that many.
func chargeable(partitions int) int {
	if partitions > controller.MaxPartitions {
		return 0
	}
	return partitions
}

// throttleMillis returns the client's throttle time in milliseconds, rounded up.
func (m mutationQuota) throttleMillis() int32 {
	if m.Mutations == nil {
		return 0
	}
	return int32((m.Wait() + time.Millisecond - 1) / time.Millisecond)
}
