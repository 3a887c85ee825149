//test:race

package coordinatorkit_test

import (
	"context"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
)

// manager keeps a Set whose coordinators do nothing but fail when they are told to.
type manager struct{ set coordinatorkit.Set }

type fail struct{}

func (m *manager) Receive(c *kit.Context) {
	switch message := c.Message().(type) {
	case kit.Started:
		m.set.Start(c)
	case coordinatorkit.List:
		m.set.List(c, message)
	case coordinatorkit.Look:
		m.set.Reconcile(c)
	case kit.Terminated:
		m.set.Terminated(c, message)
	}
}

type idle struct{}

type giveUp struct{}

func (idle) Receive(c *kit.Context) {
	if _, stops := c.Message().(giveUp); stops {
		c.Stop(c.Self())
	}
	if _, fails := c.Message().(fail); fails {
		panic("a coordinator fails")
	}
}

// A list without the groups of a partition that is led here would look as if there were none: whoever asks
// has the missing coordinator built, and is told to come again while that cannot be.
func TestListsAreWholeOrRefused(t *testing.T) {
	b := requesttest.New(t, vfs.NewMem())
	b.CreateTopic(image.OffsetsTopic, 1, nil)
	clock := kittest.NewClock()
	system := kit.NewSystem(kit.SystemConfig{Name: "beside", Clock: clock})
	t.Cleanup(system.Shutdown)
	who := system.Spawn("groups", kit.Spec{New: func() kit.Actor {
		return &manager{coordinatorkit.Set{
			Topic: image.OffsetsTopic, Table: b.Env.Replicas, Image: b.Env.Image, Metadata: b.Env.Metadata,
			Spec: func(*partition.Replica, int32, protocol.LeaderEpoch) kit.Spec {
				return kit.Spec{New: func() kit.Actor { return idle{} }}
			},
		}}
	}})
	list := func() coordinatorkit.Listed {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), kittest.Deadline)
		defer cancel()
		listed, err := kit.Ask[coordinatorkit.Listed](ctx, system, who, func(replyTo kit.Address) any {
			return coordinatorkit.List{ReplyTo: replyTo}
		})
		if err != nil {
			t.Fatal(err)
		}
		return listed
	}
	listed := list()
	if listed.Err != nil || len(listed.Coordinators) != 1 {
		t.Fatalf("got %+v, want the coordinator that nobody has asked for before", listed)
	}
	for _, end := range []any{fail{}, giveUp{}} { // Either is followed by a backoff.
		list().Coordinators[0].Tell(end)
		b.Eventually(func() bool { return list().Err != nil })
		clock.Advance(time.Minute)
		b.Eventually(func() bool { return len(list().Coordinators) == 1 })
	}
}

func TestNodeKnowsWhetherItsCoordinatorsHaveReadTheirLogs(t *testing.T) {
	b := requesttest.New(t, vfs.NewMem())
	b.CreateTopic(image.OffsetsTopic, 1, nil)
	replica := b.Replica(image.OffsetsTopic, 0)
	replicas := []*partition.Replica{replica, nil} // the second one is elsewhere
	var loaded coordinatorkit.Loaded
	epoch := replica.Leadership().Epoch
	if loaded.All(replicas) {
		t.Error("got a log that nobody has read as read")
	}
	if loaded.Note(0, epoch); !loaded.All(replicas) {
		t.Error("got a log that was read as unread")
	}
	if b.Lead(replica, requesttest.NodeID, uint64(epoch)+1); loaded.All(replicas) {
		t.Error("got a log as read in a term in which it was not")
	}
	if b.Lead(replica, requesttest.NodeID+1, uint64(epoch)+2); !loaded.All(replicas) {
		t.Error("got a log that others read as missing here")
	}
}
