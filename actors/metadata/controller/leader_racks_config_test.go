package controller_test

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

func TestLeaderRacksAreSetForATopicOrForAllBrokers(t *testing.T) {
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
	w := newWorld(t, 2, nil)
	w.do(controller.CreateTopic{Name: "a", Partitions: 1, ReplicationFactor: 1})
	for _, request := range requests {
		w.do(request)
	}
	w.refuses(controller.AlterConfig{Broker: 1, Changes: racks}, protocol.InvalidConfig,
		"The config leader.racks cannot be set for a single broker. Set it for all brokers, or for a topic.")
	w.do(controller.AlterConfig{Topic: "a", Changes: change(kafkaconfig.LeaderRacks, controller.Delete, "")})
	w.do(controller.AlterConfig{AllBrokers: true, Changes: change(kafkaconfig.LeaderRacks, controller.Delete, "")})
}
