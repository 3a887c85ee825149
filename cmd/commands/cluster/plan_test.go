package cluster

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

func TestMaintenanceWaitsForTheLeadersAndNamesThoseThatStay(t *testing.T) {
	inCluster(t, 3, nil, func(w *world) {
		w.create("orders", 6, 3)
		w.create("single", 3, 1)
		w.run(2, &maintenanceCommand{State: "on", Within: deadline}).succeeds("node 2 still leads 1 partition,", ": single-")
		w.run(1, &statusCommand{}).succeeds(", maintenance", "warning: node 2 is in maintenance")
		w.run(1, &rebalanceCommand{Within: deadline}).succeeds("node 2 (maintenance)", "as far as possible")
		w.run(1, &maintenanceCommand{State: "off", ID: new(int32(2))}).succeeds("node 2 is not in maintenance")
		w.run(1, &maintenanceCommand{State: "on", ID: new(int32(9))}).fails("9 is not currently registered")
	})
}

func TestThePlanShowsHeldMovesAndARebalanceMakesThem(t *testing.T) {
	inCluster(t, 4, nil, func(w *world) {
		w.run(1, &automaticMovesCommand{State: "off"}).succeeds("are off")
		w.create("anchor", 4, 1) // It keeps node 4 draining, so that the node gets no new partitions.
		w.blockDrains(true)
		w.run(1, &removeNodeCommand{ID: 4}).fails("goes on")
		w.create("orders", 12, 3)
		w.run(1, &removeNodeCommand{ID: 4, Cancel: true}).succeeds()
		w.blockDrains(false)
		w.must(w.kafka().DeleteTopic(w.t.Context(), "anchor"))
		time.Sleep(time.Minute)
		w.run(2, &statusCommand{}).succeeds("node 4 has no replicas", "cluster rebalance")
		w.run(2, &planCommand{}).succeeds("to node 4", "the load is uneven", "9 moves are held")
		w.expectMetrics("automatic_moves 0")

		w.run(2, &rebalanceCommand{Within: deadline}).succeeds("\nbalanced\n")
		var plan admin.Plan
		w.must(nil, json.Unmarshal([]byte(w.run(2, inJSON{&planCommand{}}).succeeds()), &plan))
		if plan.Busy() || plan.Nodes[3].Replicas != 9 {
			w.t.Errorf("got %+v, want a quarter of the replicas on node 4", plan)
		}
	})
}

func TestARebalanceReportsManualPlacementsAndRacks(t *testing.T) {
	racks := func(c *config.Config) { c.Rack = string("aabc"[c.NodeID-1]) }
	inCluster(t, 4, racks, func(w *world) {
		w.create("orders", 4, 3)
		w.run(1, &readyCommand{Replicas: true, Healthy: true}).succeeds()
		w.run(2, &readyCommand{Replicas: true, Healthy: true}).succeeds() // Its rack makes it a learner.
		w.must(w.kafka().AlterPartitionAssignments(w.t.Context(), kadm.AlterPartitionAssignmentsReq{"orders": {0: {1, 2, 3}}}))
		w.run(1, &rebalanceCommand{KeepManual: true, Within: deadline}).
			succeeds("rack a is a single point of failure for 1 partition;", "by hand was left out", "as far as possible")
		w.expectMetrics("racks_at_risk 1")
		w.run(1, &rebalanceCommand{Within: deadline}).succeeds("1 partition that was placed by hand is released", "\nbalanced\n")
		w.expectMetrics("racks_at_risk 0")
	})
}

func TestARepairedNodeIsAWarningOnly(t *testing.T) {
	settings := func(c *config.Config) { c.Reconciler.RepairAfter, c.Reconciler.AutomaticMoves = 2*time.Minute, "on" }
	inCluster(t, 4, settings, func(w *world) {
		w.run(2, &automaticMovesCommand{State: "off"}).fails("stay on, because reconciler.automatic_moves")
		w.create("orders", 4, 3)
		w.kill(4)
		time.Sleep(5 * time.Second)
		for id := int32(1); id <= 3; id++ {
			w.run(id, &statusCommand{}).fails("down, repair in 2m")
		}
		time.Sleep(2 * time.Minute)
		w.run(2, &readyCommand{Healthy: true, Replicas: true, Wait: deadline}).succeeds()
		w.run(2, &statusCommand{}).succeeds("failed, replaced", "remove it with chronik-server cluster remove-node 4")
		w.expectMetrics("failed_nodes 1", "automatic_moves 1")
	})
}
