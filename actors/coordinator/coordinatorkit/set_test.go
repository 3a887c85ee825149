package coordinatorkit

import (
	"testing"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/partition"
)

// follower is an actor that does nothing but to keep a Set.
type follower struct{ set *Set }

func (f *follower) Receive(c *kit.Context) {
	switch c.Message().(type) {
	case kit.Started:
		f.set.Start(c)
	case metadata.ImageChanged, Look:
		f.set.Reconcile(c)
	}
}

func TestSetDoesNotTickUntilThereIsTheTopic(t *testing.T) {
	system, clock := kittest.NewInline(t)
	now, probe := image.New(), kittest.NewProbe(system, "metadata")
	set := &Set{
		Topic: "offsets", Table: partition.NewTable(), Metadata: probe.Address,
		Image: func() *image.Image { return now },
	}
	who := probe.Spawn(t, "follower", kit.Spec{New: func() kit.Actor { return &follower{set} }})
	who.Tell(metadata.ImageChanged{Image: now, First: true})
	if _, ticks := clock.Next(); ticks {
		t.Error("got a timer without the topic, want none")
	}
	for _, command := range []*metadatapb.Command{
		{Kind: &metadatapb.Command_FormCluster{FormCluster: &metadatapb.FormCluster{ClusterId: "c"}}},
		{Kind: &metadatapb.Command_RegisterBroker{RegisterBroker: &metadatapb.RegisterBroker{
			Id: 1, Directory: make([]byte, 16),
			Endpoints: []*metadatapb.Endpoint{{Listener: "PLAINTEXT", Host: "localhost", Port: 9092}},
		}}},
		{Kind: &metadatapb.Command_CreateTopic{CreateTopic: &metadatapb.CreateTopic{
			Name: set.Topic, Id: []byte("sixteen letters!"),
			Partitions: []*metadatapb.Assignment{{Brokers: []int32{1}}},
		}}},
	} {
		now, _ = now.Apply(command)
	}
	who.Tell(metadata.ImageChanged{Image: now})
	if _, ticks := clock.Next(); !ticks {
		t.Error("got no timer once there is the topic, want one")
	}
}
