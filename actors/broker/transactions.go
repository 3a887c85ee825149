package broker

import (
	"github.com/chronik-go/chronik/actors/coordinator/transactions"
	"github.com/chronik-go/chronik/actors/coordinator/transactions/coordinator"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/partition"
)

// maxTransactionalIDs bounds the ids of one partition of __transaction_state.
const maxTransactionalIDs = 100_000

// transactionsSpec returns the spec of the actor that manages this node's transaction coordinators.
func (a *Actor) transactionsSpec(c *kit.Context) kit.Spec {
	settings := &a.options.Config.Transactions
	return transactions.Spec(transactions.Options{
		Table:    a.table,
		Image:    a.current.Image,
		Metadata: c.Self().Child(nameMetadata),
		Coordinator: coordinator.Options{
			Settings: &coordinator.Settings{
				MaxTimeout: settings.MaxTime, Retention: settings.IDExpiration, MaxIDs: maxTransactionalIDs,
				TxnVersion: func() int16 { return int16(a.current.Image().Feature(features.TransactionVersion)) },
			},
			AbortInterval:   settings.AbortCheckInterval,
			CleanupInterval: settings.ExpiryCheckInterval,
			Metadata:        c.Self().Child(nameMetadata),
			Brokers:         c.Self().Child(nameBrokers),
			Leader:          a.leaderOf,
			Low:             a.storage.Space.Low,
			Metrics:         coordinator.NewMetrics(a.options.registry),
		},
		Loaded: a.loaded[image.TransactionsTopic],
		Log:    a.options.Log,
	})
}

// leaderOf returns which node leads a partition, as a coordinator.Leader. Any goroutine may call it.
func (a *Actor) leaderOf(topic string, index int32) (node int32, found, exists bool) {
	known := a.current.Image().Topic(topic)
	node, exists = a.leaderIn(known, index)
	return node, known != nil, exists
}

// leaderOfID is like leaderOf, but takes a topic id. It is a groupactor.Leader.
func (a *Actor) leaderOfID(topic [16]byte, index int32) (node int32, exists bool) {
	return a.leaderIn(a.current.Image().TopicByID(topic), index)
}

func (a *Actor) leaderIn(topic *image.Topic, index int32) (node int32, exists bool) {
	p, exists := topic.Partition(index)
	if !exists {
		return partition.NoLeader, false
	}
	replica := a.table.LookupID(topic.ID, index)
	return a.leaders.Newest(p.Group, replica, a.options.Config.NodeID).Node, true
}
