package broker

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage"
)

// startFaulty starts a node whose actors can be made to crash, with one partition.
func startFaulty(ctx context.Context, t *testing.T) (*node, *kit.Faults) {
	t.Helper()
	faults := new(kit.Faults)
	n := startNodeOn(t, memoryDisk(), memnet.New(), func(o *Options) { o.Faults = faults })
	t.Cleanup(n.stop)
	if err := n.produce(ctx); err != nil {
		t.Fatal(err)
	}
	return n, faults
}

// TestReplicaThatWasGivenUpIsToldOffline crashes the replica of a partition until it is given up.
func TestReplicaThatWasGivenUpIsToldOffline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := bounded(t)
		n, faults := startFaulty(ctx, t)
		if _, err := faults.Add(kit.Fault{Path: "broker/raft/group-orders-0", Times: -1}); err != nil {
			t.Fatal(err)
		}
		eventually(ctx, t, "the replica is offline on broker 1", func() bool {
			n.running.broker.Child(nameRaft).Child("group-orders-0").Tell("anything")
			r := kmsg.NewPtrMetadataRequest()
			one := kmsg.NewMetadataRequestTopic()
			one.Topic = kmsg.StringPtr("orders")
			r.Topics = append(r.Topics, one)
			answer, err := r.RequestWith(ctx, n.client)
			if err != nil {
				t.Fatal(err)
			}
			return slices.Equal(answer.Topics[0].Partitions[0].OfflineReplicas, []int32{1})
		})
	})
}

// TestNodeWithoutItsMetadataLogIsNotReady crashes the replica of the metadata log until it is given up. The node
// says so, and goes on serving the partitions that it has.
func TestNodeWithoutItsMetadataLogIsNotReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := bounded(t)
		n, faults := startFaulty(ctx, t)
		if err := n.readiness(ctx); err != nil {
			t.Fatalf("got %v before anything has failed", err)
		}
		if _, err := faults.Add(kit.Fault{Path: "broker/raft/group-meta", Times: -1}); err != nil {
			t.Fatal(err)
		}
		var err error
		eventually(ctx, t, "the node is not ready", func() bool {
			n.running.broker.Child(nameRaft).Child("group-meta").Tell("anything")
			err = n.readiness(ctx)
			return err != nil
		})
		if !strings.Contains(err.Error(), "metadata log is offline") {
			t.Errorf("got %v, want it to say that the metadata log is offline", err)
		}
		if err := n.produce(ctx); err != nil {
			t.Errorf("produce without the metadata log: %v", err)
		}
		faults.Clear()
		eventually(ctx, t, "the node is ready again", func() bool { return n.readiness(ctx) == nil })
	})
}

// TestANodeThatGivesUpTakesNoPartAnyMore: until its owner stops it, it neither votes nor replicates. Others may
// be told to empty its directory, and it could have become the only one with some records.
func TestANodeThatGivesUpTakesNoPartAnyMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := bounded(t)
		node := embedded(t, memoryDisk(), memnet.New(), "here", nil)
		gone := make(chan struct{})
		watching := make(chan struct{})
		node.system.Spawn("watcher", kit.Spec{New: func() kit.Actor {
			return kit.Func(func(c *kit.Context) {
				switch c.Message().(type) {
				case kit.Started:
					c.Watch(node.broker.Child(nameRaft))
					close(watching)
				case kit.Terminated:
					close(gone)
				}
			})
		}})
		receive(t, watching)
		node.broker.Tell(storage.Failed{Err: errors.New("a disk that is gone")})
		select {
		case <-gone:
		case <-ctx.Done():
			t.Error("its groups still run")
		}
		if err := node.Stop(ctx); err == nil {
			t.Error("it stops as if nothing had happened")
		}
	})
}
