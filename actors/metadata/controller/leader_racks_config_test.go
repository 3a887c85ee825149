package controller_test

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

func TestLeaderRacksAreSetOnlyWhileAllBrokersApplyThem(t *testing.T) {
	const tooOld = "The config leader.racks can be set as soon as all brokers of the cluster run this version or a newer one."
	change := func(name string, operation controller.Operation, value string) []controller.Change {
		return []controller.Change{{Name: name, Operation: operation, Value: value}}
	}
	racks := change(kafkaconfig.LeaderRacks, controller.Set, "east")
	requests := []any{
		controller.AlterConfig{Topic: "a", Changes: racks},
		controller.AlterConfig{Topic: "a", Changes: change(kafkaconfig.LeaderRacks, controller.Append, "west")},
		controller.AlterConfig{AllBrokers: true, Changes: racks},
		controller.CreateTopic{Name: "b", Partitions: 1, ReplicationFactor: 1, Configs: map[string]*string{kafkaconfig.LeaderRacks: new("")}},
	}
	w, older := newWorld(t, 2, nil), controller.RegisterBroker{ID: 2, Directory: [16]byte{2}, Features: features.Registered()}
	older.Features[features.Format] = features.Range{Min: 1, Max: image.SalvageFormat - 1}
	w.upgraded(1)
	w.do(older)
	w.do(controller.CreateTopic{Name: "a", Partitions: 1, ReplicationFactor: 1})
	for _, request := range requests {
		w.refuses(request, protocol.InvalidConfig, tooOld)
	}
	w.upgraded(2)
	for _, request := range requests {
		w.do(request)
	}
	w.refuses(controller.AlterConfig{Broker: 1, Changes: racks}, protocol.InvalidConfig,
		"The config leader.racks cannot be set for a single broker. Set it for all brokers, or for a topic.")

	// A broker may go back. Other configs can still be changed then, and the racks can be removed.
	w.do(older)
	w.do(controller.AlterConfig{Topic: "a", Changes: change(kafkaconfig.RetentionMillis, controller.Set, "1000")})
	w.refuses(requests[0], protocol.InvalidConfig, tooOld)
	w.do(controller.AlterConfig{Topic: "a", Changes: change(kafkaconfig.LeaderRacks, controller.Delete, "")})
	w.do(controller.AlterConfig{AllBrokers: true, Changes: change(kafkaconfig.LeaderRacks, controller.Delete, "")})
}
