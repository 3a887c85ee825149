package broker

import (
	"github.com/chronik-go/chronik/actors/coordinator/shares"
	"github.com/chronik-go/chronik/actors/coordinator/shares/deadletter"
	"github.com/chronik-go/chronik/actors/coordinator/shares/sharepartition"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// sharesSpec returns the spec of the actor that manages this node's share-partitions (KIP-932).
func (a *Actor) sharesSpec(c *kit.Context) kit.Spec {
	env := a.shared.Env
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
		Low: env.Disk.Low, Metrics: deadletter.NewMetrics(a.options.registry), Log: a.options.Log,
	}
	if a.cluster != nil {
		options.Links = a.cluster.peers
	}
	return shares.Spec(shares.Options{
		Table: env.Replicas, Image: env.Image, Configs: configs, DLQ: options,
		Metrics: sharepartition.NewMetrics(a.options.registry), Log: a.options.Log,
	})
}
