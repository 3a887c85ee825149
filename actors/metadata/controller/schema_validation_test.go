package controller_test

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

func TestSchemaValidationAndOlderBrokersExcludeEachOther(t *testing.T) {
	const tooEarly = "Topics can have schema validation as soon as all brokers of the cluster run this version or a newer one."
	create := func(name, level string) any {
		return controller.CreateTopic{Name: name, Partitions: 1, ReplicationFactor: 1, Configs: map[string]*string{kafkaconfig.ValueValidation: &level}}
	}
	set := func(level string) any {
		return controller.AlterConfig{Topic: "orders", Changes: []controller.Change{{Name: kafkaconfig.ValueValidation, Operation: controller.Set, Value: level}}}
	}
	w, older := newWorld(t, 2, nil), controller.RegisterBroker{ID: 2, Directory: [16]byte{2}, Features: features.Registered()}
	older.Features[features.Format] = features.Range{Min: 1, Max: image.PlacementFormat}
	w.upgraded(1)
	w.do(older)
	w.refuses(create("orders", "id"), protocol.InvalidConfig, tooEarly)
	w.do(create("orders", "off"))
	w.refuses(set("payload"), protocol.InvalidConfig, tooEarly)
	w.upgraded(2)
	w.refuses(create(image.AuditTopic, "id"), protocol.InvalidConfig, "The internal topic __chronik_audit cannot have schema validation.")
	w.do(set("payload"))
	w.refuses(older, protocol.InvalidRegistration,
		"Broker 2 runs an older version, which cannot validate schemas: upgrade it, or turn off the schema validation of topic orders.")
	w.do(set("off"))
	w.do(older)
}
