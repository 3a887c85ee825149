package controller_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/protocol"
)

func (w *world) fails(request any, code protocol.Code) {
	w.t.Helper()
	if _, err := w.planner.Plan(w.tail, request); protocol.CodeOf(err) != code {
		w.t.Errorf("%T: got %v, want %v", request, err, code)
	}
}

func TestOnlyANewClusterHasAutomaticMovesOn(t *testing.T) {
	for _, isNew := range []bool{true, false} {
		w := newWorld(t, 0, nil)
		w.tail = image.New()
		w.do(controller.FormCluster{ClusterID: "c", Founders: []int32{1, 2}})
		for _, id := range []int32{1, 2} {
			if !isNew {
				w.registeredBefore(id, 5)
			}
		}
		for id := range int32(3) {
			w.do(controller.RegisterBroker{ID: id + 1, Directory: [16]byte{byte(id + 1)}, Empty: id == 2, Features: features.Registered()})
		}
		if on := w.tail.AutomaticMoves() == image.MovesOn; on != isNew {
			t.Errorf("new: %v, automatic moves: %v", isNew, on)
		}
	}
}

func TestDesiredStateSurvivesSnapshotsAndRegistrations(t *testing.T) {
	w := newWorld(t, 4, nil)
	w.do(onBrokers("a", 1, 2, 3))
	drain := controller.Drain{Broker: 1, FewerReplicas: true, ForceAfter: time.Second}
	w.drain(drain)
	w.do(drain)
	w.do(controller.SetAutomaticMoves{})
	w.do(controller.Rebalance{KeepManual: true})
	restored, err := image.FromSnapshot(w.tail.Snapshot())
	if err != nil {
		t.Fatal(err)
	}
	p := restored.Topic("a").Partitions[0]
	if restored.Broker(1).Lifecycle != drain.Lifecycle() || restored.AutomaticMoves() != image.MovesOff ||
		restored.Balancing() != image.BalancingOnRequest || restored.Format() != image.PlacementFormat ||
		restored.PlacementVersion() != w.tail.PlacementVersion() || !p.Pinned || p.Reason != image.ForDrain ||
		p.Epoch == 0 || !reflect.DeepEqual(p, w.tail.Topic("a").Partitions[0]) {
		t.Errorf("got %v", restored.Snapshot())
	}
}

func TestStaleRequestsOfTheReconcilerAreRefused(t *testing.T) {
	drain := controller.Drain{Broker: 1}
	for _, change := range []any{
		controller.CancelDrain{Broker: 1}, reassign("a", 0, 1, 2, 3), controller.DeleteTopic{Name: "a"},
		controller.UnregisterBroker{ID: 4},
	} {
		w := newWorld(t, 4, nil)
		w.do(onBrokers("a", 1, 2, 3))
		w.do(drain)
		planned := w.plan(placement.Replicas)[0]
		w.do(change)
		w.fails(controller.MoveReplicas(planned), protocol.InvalidUpdateVersion)
	}
	w := newWorld(t, 2, nil)
	w.fails(controller.UnregisterBroker{ID: 1, IfDraining: true}, protocol.InvalidRequest)
	ended := controller.RecordFindings{PlacementVersion: w.tail.PlacementVersion()}
	w.do(controller.Rebalance{})
	w.fails(ended, protocol.InvalidUpdateVersion)
}

func TestDrainingBrokerGetsNothingNew(t *testing.T) {
	w := newWorld(t, 4, nil)
	w.do(controller.Drain{Broker: 4})
	w.do(sized("a", 12, 2))
	for _, p := range w.tail.Topic("a").Partitions {
		if _, held := p.ReplicaOn(4); held || p.Witness.Broker() == 4 {
			t.Errorf("got %x", p.Voters())
		}
	}
	w.fails(sized("b", 1, 4), protocol.InvalidReplicationFactor)
	w.fails(onBrokers("b", 1, 4), protocol.InvalidReplicaAssignment)
	w.fails(reassign("a", 0, 1, 4), protocol.InvalidReplicaAssignment)
	w.do(controller.Drain{Broker: 3})
	w.fails(controller.Drain{Broker: 2}, protocol.InvalidReplicationFactor)
}
