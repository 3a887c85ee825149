package replicamanager

import (
	"io"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/shard"
)

// The metadata actor may be built while the manager asks for it. If the question came too early and the watch in
// time, the manager would never hear of an image, and this node would host nothing new.
func TestAMetadataActorThatIsBuiltMeanwhileIsAsked(t *testing.T) {
	var root *kittest.Probe
	var build sync.Once
	asked := make(chan struct{}, 2)
	late := kit.Spec{New: func() kit.Actor {
		return kit.Func(func(c *kit.Context) {
			if _, is := c.Message().(metadata.Subscribe); is {
				asked <- struct{}{}
			}
		})
	}}
	// A message that nobody gets is logged in the turn of its sender, before that goes on.
	moment := zerolog.HookFunc(func(_ *zerolog.Event, _ zerolog.Level, text string) {
		if text == "dead letter" {
			build.Do(func() { root.Spawn(t, "metadata", late) })
		}
	})
	system := kit.NewSystem(kit.SystemConfig{Logger: zerolog.New(io.Discard).Hook(moment)})
	t.Cleanup(system.Shutdown)
	root = kittest.NewProbe(system, "broker")
	root.Spawn(t, "partitions", Spec(Options{
		NodeID: self, Table: partition.NewTable(), Metadata: root.Child("metadata"),
		Shards:            shard.Single(new(shard.Shard)),
		RetentionInterval: time.Hour, Log: zerolog.Nop(),
	}))
	select {
	case <-asked:
	case <-time.After(kittest.Deadline):
		t.Error("the manager has asked nobody for the image")
	}
}
