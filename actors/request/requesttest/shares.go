package requesttest

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/coordinator/shares"
	"github.com/chronik-go/chronik/actors/coordinator/shares/deadletter"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/partition"
	kept "github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// ShareGroups enables share groups and starts the manager of the share-partitions.
func (b *Broker) ShareGroups() {
	on := &metadatapb.UpdateFeatures{Features: []*metadatapb.Feature{{Name: "share.version", Level: 2}}}
	b.apply(&metadatapb.Command{Kind: &metadatapb.Command_UpdateFeatures{UpdateFeatures: on}})
	configs := func(group string) kafkaconfig.Share {
		return kafkaconfig.ShareOf(b.image.Load(), NodeID, b.image.Load().GroupConfigs(group))
	}
	b.Env.Shares = b.System.Spawn("shares", shares.Spec(shares.Options{
		Table: b.Env.Replicas, Image: b.image.Load, Configs: configs, Log: zerolog.Nop(),
		DLQ: deadletter.Options{
			Node: NodeID, Image: b.image.Load, Replicas: b.Env.Replicas, Low: b.LacksSpace, Log: zerolog.Nop(),
			Pause:  time.Millisecond,
			Layers: func(topic *image.Topic) kafkaconfig.Layers { return b.Env.Layers(b.image.Load(), topic) },
			Settings: func(group string) deadletter.Settings {
				return shares.DLQSettingsOf(configs(group), b.Env.Layers(b.image.Load(), nil))
			},
		},
	}))
}

// ConfigureGroup sets the configs of a group.
func (b *Broker) ConfigureGroup(name string, configs map[string]string) {
	alter := &metadatapb.AlterConfig{Group: name, Set: configs}
	b.apply(&metadatapb.Command{Kind: &metadatapb.Command_AlterConfig{AlterConfig: alter}})
}

// InitShares initializes a share-partition of the group name with a start offset.
func (b *Broker) InitShares(name, topic string, index int32, start protocol.Offset) {
	b.t.Helper()
	b.askCore(topic, index, partition.InitShares{Group: name, StateEpoch: 1, Start: start})
}

// ShareState returns the durable state of a share-partition of the group name.
func (b *Broker) ShareState(name, topic string, index int32) *kept.State {
	b.t.Helper()
	return b.askCore(topic, index, partition.ReadShares{Group: name}).(partition.SharesRead).State
}

func (b *Broker) askCore(topic string, index int32, request any) any {
	b.t.Helper()
	done := make(chan group.Proposed, 1)
	b.Replica(topic, index).Core.Tell(group.Propose{
		Request: request, ReplyTo: kit.AddressFor("ask", func(m any) { done <- m.(group.Proposed) }),
	})
	answer := <-done
	if answer.Err != nil {
		b.t.Fatal(answer.Err)
	}
	return answer.Result
}

// DeleteTopic deletes a topic, which has one partition.
func (b *Broker) DeleteTopic(name string) {
	topic := b.Env.Replicas.Topic(name)
	b.apply(&metadatapb.Command{Kind: &metadatapb.Command_DeleteTopic{
		DeleteTopic: &metadatapb.DeleteTopic{Id: topic.ID[:]},
	}})
	b.Env.Replicas.Drop(topic)
	b.Lead(topic.Replicas[0], 0, Epoch)
}
