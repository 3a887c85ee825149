package controller_test

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
)

// registeredBefore applies the registration that a release has stored which reads a format.
func (w *world) registeredBefore(id, format int32) {
	w.tail, _ = w.tail.Apply(&metadatapb.Command{Kind: &metadatapb.Command_RegisterBroker{RegisterBroker: &metadatapb.RegisterBroker{
		Id: id, Directory: append([]byte{byte(id)}, make([]byte, 15)...),
		Features: image.RangesProto(features.Ranges{features.Format: {Min: 1, Max: format}}),
	}}})
}

// After a full stop, a node that has not returned still has the registration of its release, and holds up nothing.
func TestAFormatIsRaisedByTheFirstCommandThatNeedsIt(t *testing.T) {
	w := newWorld(t, 0, nil)
	w.registeredBefore(1, 5)
	w.registeredBefore(2, 5)
	set := func(name, value string) any {
		return controller.AlterConfig{Topic: "a", Changes: []controller.Change{{Name: name, Operation: controller.Set, Value: value}}}
	}
	for _, step := range []struct {
		request any
		format  int32
	}{
		{controller.RegisterBroker{ID: 1, Directory: [16]byte{1}, Features: features.Registered()}, 0},
		{sized("a", 1, 2), 0},
		{set("retention.ms", "1000000"), 0},
		{controller.SetMaintenance{Broker: 2, On: true}, image.PlacementFormat},
		{set(kafkaconfig.DeletionProtection, "true"), image.PolicyFormat},
		{controller.SetCopy("a", image.Copy{Phase: image.Sealed}), image.MirrorFormat},
		{controller.SetMaintenance{Broker: 2}, image.MirrorFormat},
	} {
		if w.do(step.request); w.tail.Format() != step.format {
			t.Errorf("%+v: got the format %d, want %d", step.request, w.tail.Format(), step.format)
		}
	}
}

func TestABrokerBelowTheOldestFormatCannotRegister(t *testing.T) {
	w, older := newWorld(t, 2, nil), features.Registered()
	older[features.Format] = features.Range{Min: 1, Max: features.OldestFormat - 1}
	w.refuses(controller.RegisterBroker{ID: 2, Directory: [16]byte{2}, Features: older}, protocol.InvalidRegistration,
		"Broker 2 runs an older version, which cannot read the metadata of this cluster: upgrade it.")
}

func TestSomeChangesWaitForAllInitialVoters(t *testing.T) {
	w := newWorld(t, 0, nil)
	w.tail = image.New()
	w.do(controller.FormCluster{ClusterID: "c", Founders: []int32{1, 2}})
	w.do(controller.RegisterBroker{ID: 1, Directory: [16]byte{1}, Features: features.Registered()})
	w.refuses(controller.SetAutomaticMoves{}, protocol.InvalidRequest, "Automatic moves can be set once all brokers have joined.")
	w.refuses(controller.CreateTopic{Name: "a", Partitions: 1, ReplicationFactor: 1, Configs: map[string]*string{kafkaconfig.CopyOf: new("")}},
		protocol.InvalidConfig, "Topics can be copied as soon as all brokers have joined.")
}
