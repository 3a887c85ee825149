package broker

import (
	crand "crypto/rand"
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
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
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/capacity"
)

// coordinators has what the group and transaction coordinators of a node keep across their restarts.
type coordinators struct {
	options *Options
	view    *clusterView
	env     *request.Env
	account *capacity.Account

	metrics              *groupactor.Metrics
	groups, transactions coordinatorkit.Loaded
	enforcesACLs         bool // as the group coordinators were started
}

// checkLoaded reports whether the coordinators of all partitions that are led here have read their logs.
// Until then, lists of groups and transactions would wrongly be empty. It also prompts the coordinators'
// managers, which otherwise check only once a second.
func (cs *coordinators) checkLoaded() bool {
	groups, txns := cs.env.Replicas.Topic(image.OffsetsTopic), cs.env.Replicas.Topic(image.TransactionsTopic)
	if (groups == nil || cs.groups.All(groups.Replicas)) && (txns == nil || cs.transactions.All(txns.Replicas)) {
		return true
	}
	cs.env.Groups.Tell(coordinatorkit.Look{})
	cs.env.Transactions.Tell(coordinatorkit.Look{})
	return false
}

func (cs *coordinators) groupsSpec() kit.Spec {
	settings := &cs.options.Config.Groups
	migration, _ := consumer.ParseMigration(settings.ConsumerMigration) // it was checked to be known
	cs.enforcesACLs = cs.view.policy.Config().Access.ACLs
	return groups.Spec(groups.Options{
		Table:    cs.env.Replicas,
		Image:    cs.env.Image,
		Metadata: cs.env.Metadata,
		Settings: &groupactor.Settings{
			Metrics: cs.metrics, Account: cs.account,
			Classic: classic.Settings{
				MinSession: settings.MinSessionTime, MaxSession: settings.MaxSessionTime,
				InitialDelay: settings.InitialRebalanceDelay, MaxSize: int(settings.MaxSize), NewID: newMemberID,
			},
			Consumer: consumer.Settings{
				Session: settings.ConsumerSessionTime, Heartbeat: settings.ConsumerHeartbeat,
				MaxSize: int(settings.ConsumerMaxSize), Assignors: strings.Split(settings.ConsumerAssignors, ","),
				Migration: migration, ClassicMaxSize: int(settings.MaxSize), ACLs: cs.enforcesACLs,
				NewID: newMemberID,
			},
			Image:            cs.env.Image,
			NodeID:           cs.options.Config.NodeID,
			Leader:           cs.view.leaderOfID,
			Brokers:          cs.env.Brokers,
			Retention:        func() time.Duration { return cs.view.policy.Config().Groups.OffsetsRetention },
			MaxMetadataBytes: int(settings.OffsetMetadataBytes),
		},
		CleanupInterval: settings.RetentionCheckInterval,
		Low:             (*partition.Replica).LacksSpace,
		Loaded:          &cs.groups,
		Log:             cs.options.Log,
	})
}

// newMemberID returns a random id in the form that Kafka gives member ids (RFC 4122, version 4).
func newMemberID() string {
	var id [16]byte
	_, _ = crand.Read(id[:]) // It never returns an error.
	id[6] = id[6]&0x0f | 0x40
	id[8] = id[8]&0x3f | 0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
}

// maxTransactionalIDs bounds the ids of one partition of __transaction_state.
const maxTransactionalIDs = 100_000

// transactionsSpec returns the spec of the actor that manages this node's transaction coordinators.
func (cs *coordinators) transactionsSpec() kit.Spec {
	settings := &cs.options.Config.Transactions
	return transactions.Spec(transactions.Options{
		Table:    cs.env.Replicas,
		Image:    cs.env.Image,
		Metadata: cs.env.Metadata,
		Coordinator: coordinator.Options{
			Settings: &coordinator.Settings{
				MaxTimeout: settings.MaxTime, MaxIDs: maxTransactionalIDs, Account: cs.account,
				Retention:  func() time.Duration { return cs.view.policy.Config().Transactions.IDExpiration },
				TxnVersion: func() int16 { return int16(cs.env.Image().Feature(features.TransactionVersion)) },
			},
			AbortInterval:   settings.AbortCheckInterval,
			CleanupInterval: settings.ExpiryCheckInterval,
			Metadata:        cs.env.Metadata,
			Brokers:         cs.env.Brokers,
			Leader:          cs.view.leaderOf,
			Low:             (*partition.Replica).LacksSpace,
			Metrics:         coordinator.NewMetrics(cs.options.registry),
		},
		Loaded: &cs.transactions,
		Log:    cs.options.Log,
	})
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
		Links: r.links(), Low: (*partition.Replica).LacksSpace, Metrics: deadletter.NewMetrics(r.options.registry),
		CheckStorage: env.CheckStorage,
		Log:          r.options.Log,
	}
	return shares.Spec(shares.Options{
		Table: env.Replicas, Image: env.Image, Configs: configs, DLQ: options,
		Metrics: sharepartition.NewMetrics(r.options.registry), Account: r.budgets.account, Log: r.options.Log,
	})
}

func (r *resources) startQueue(replica *partition.Replica, group string) {
	key := sharepartition.Key{Group: group, Topic: replica.TopicID, Partition: replica.Partition}
	r.child(nameShares).Tell(sharepartition.Start{Key: key})
}
