package broker

import (
	crand "crypto/rand"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups"
	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/consumer"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/coordinator/shares"
	"github.com/chronik-go/chronik/actors/coordinator/shares/deadletter"
	"github.com/chronik-go/chronik/actors/coordinator/shares/sharepartition"
	"github.com/chronik-go/chronik/actors/coordinator/transactions"
	"github.com/chronik-go/chronik/actors/coordinator/transactions/coordinator"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
)

func (r *resources) groupsSpec() kit.Spec {
	settings := &r.options.Config.Groups
	migration, _ := consumer.ParseMigration(settings.ConsumerMigration) // it was checked to be known
	r.groupsEnforceACLs = r.policy.Config().Access.ACLs
	return groups.Spec(groups.Options{
		Table:    r.table,
		Image:    r.current.Image,
		Metadata: r.child(nameMetadata),
		Settings: &groupactor.Settings{
			Metrics: r.groups, Account: r.account,
			Classic: classic.Settings{
				MinSession: settings.MinSessionTime, MaxSession: settings.MaxSessionTime,
				InitialDelay: settings.InitialRebalanceDelay, MaxSize: int(settings.MaxSize),
				NewID: func() string { return uuid(crand.Reader) },
			},
			Consumer: consumer.Settings{
				Session: settings.ConsumerSessionTime, Heartbeat: settings.ConsumerHeartbeat,
				MaxSize: int(settings.ConsumerMaxSize), Assignors: strings.Split(settings.ConsumerAssignors, ","),
				Migration: migration, ClassicMaxSize: int(settings.MaxSize), ACLs: r.groupsEnforceACLs,
				NewID: func() string { return uuid(crand.Reader) },
			},
			Image:            r.current.Image,
			NodeID:           r.options.Config.NodeID,
			Leader:           r.leaderOfID,
			Brokers:          r.child(nameBrokers),
			Retention:        func() time.Duration { return r.policy.Config().Groups.OffsetsRetention },
			MaxMetadataBytes: int(settings.OffsetMetadataBytes),
		},
		CleanupInterval: settings.RetentionCheckInterval,
		Low:             partition.LacksSpace,
		Loaded:          r.loaded[image.OffsetsTopic],
		Log:             r.options.Log,
	})
}

// uuid returns a random id in the form that Kafka gives member ids (RFC 4122, version 4).
func uuid(random io.Reader) string {
	var id [16]byte
	if _, err := io.ReadFull(random, id[:]); err != nil {
		panic("BUG: got no random bytes: " + err.Error()) // the system's source never fails
	}
	id[6] = id[6]&0x0f | 0x40
	id[8] = id[8]&0x3f | 0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
}

// maxTransactionalIDs bounds the ids of one partition of __transaction_state.
const maxTransactionalIDs = 100_000

// transactionsSpec returns the spec of the actor that manages this node's transaction coordinators.
func (r *resources) transactionsSpec() kit.Spec {
	settings := &r.options.Config.Transactions
	return transactions.Spec(transactions.Options{
		Table:    r.table,
		Image:    r.current.Image,
		Metadata: r.child(nameMetadata),
		Coordinator: coordinator.Options{
			Settings: &coordinator.Settings{
				MaxTimeout: settings.MaxTime, MaxIDs: maxTransactionalIDs, Account: r.account,
				Retention:  func() time.Duration { return r.policy.Config().Transactions.IDExpiration },
				TxnVersion: func() int16 { return int16(r.current.Image().Feature(features.TransactionVersion)) },
			},
			AbortInterval:   settings.AbortCheckInterval,
			CleanupInterval: settings.ExpiryCheckInterval,
			Metadata:        r.child(nameMetadata),
			Brokers:         r.child(nameBrokers),
			Leader:          r.leaderOf,
			Low:             partition.LacksSpace,
			Metrics:         coordinator.NewMetrics(r.options.registry),
		},
		Loaded: r.loaded[image.TransactionsTopic],
		Log:    r.options.Log,
	})
}

// leaderOf returns which node leads a partition, as a coordinator.Leader. Any goroutine may call it.
func (r *resources) leaderOf(topic string, index int32) (node int32, found, exists bool) {
	known := r.current.Image().Topic(topic)
	node, exists = r.leaderIn(known, index)
	return node, known != nil, exists
}

// leaderOfID is like leaderOf, but takes a topic id. It is a groupactor.Leader.
func (r *resources) leaderOfID(topic [16]byte, index int32) (node int32, exists bool) {
	return r.leaderIn(r.current.Image().TopicByID(topic), index)
}

func (r *resources) leaderIn(topic *image.Topic, index int32) (node int32, exists bool) {
	p, exists := topic.Partition(index)
	if !exists {
		return partition.NoLeader, false
	}
	replica := r.table.LookupID(topic.ID, index)
	return r.leaders.Newest(p.Group, replica, r.options.Config.NodeID).Node, true
}

// sharesSpec returns the spec of the actor that manages this node's share-partitions (KIP-932).
func (r *resources) sharesSpec() kit.Spec {
	env := r.shared.Env
	configs := func(group string) kafkaconfig.Share {
		current := env.Image()
		return kafkaconfig.ShareOf(current, env.NodeID, current.GroupConfigs(group))
	}
	options := deadletter.Options{
		Node: env.NodeID, Image: env.Image, Replicas: env.Replicas, Leaders: env.Leaders, Metadata: env.Metadata,
		Layers: func(topic *image.Topic) kafkaconfig.Layers { return env.Layers(env.Image(), topic) },
		Settings: func(group string) deadletter.Settings {
			return shares.DLQSettingsOf(configs(group), env.Layers(env.Image(), nil))
		},
		Links: r.links(), Low: partition.LacksSpace, Metrics: deadletter.NewMetrics(r.options.registry),
		Log: r.options.Log,
	}
	return shares.Spec(shares.Options{
		Table: env.Replicas, Image: env.Image, Configs: configs, DLQ: options,
		Metrics: sharepartition.NewMetrics(r.options.registry), Log: r.options.Log,
	})
}
