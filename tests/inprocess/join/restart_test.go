package join

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

const repairAfter = 20 * time.Second

// packaged starts four nodes that enter maintenance when they stop, and returns the first and the last one.
func (w *world) packaged() (one, four *node) {
	all := []*node{w.first(), w.node(2, "node-1"), w.node(3, "node-1"), w.node(4, "node-1")}
	for _, n := range all {
		n.Reconciler.MaintenanceOnStop, n.Reconciler.RepairAfter = true, repairAfter
	}
	serve(all...)
	all[0].sees(4)
	client := kadm.NewClient(all[0].client())
	defer client.Close()
	if _, err := client.CreateTopic(w.Context(), 4, 3, nil, "orders"); err != nil {
		w.Fatal(err)
	}
	return all[0], all[3]
}

// shows waits until the node reports another node in a state, with or without replicas.
func (n *node) shows(other *node, state string, replicas bool) {
	n.w.Helper()
	n.w.until(fmt.Sprint(other.Hostname, " is ", state), func() error {
		s, err := n.status()
		if err != nil {
			return err
		}
		if got := s.Nodes[other.NodeID-1]; got.State != state || got.Replicas > 0 != replicas {
			return fmt.Errorf("got %+v", got)
		}
		return nil
	})
}

func TestTheMaintenanceOfAStopEndsWithTheRestartOrExpires(t *testing.T) {
	inWorld(t, func(w *world) {
		one, four := w.packaged()
		stop(one) // It is the controller.
		four.shows(one, admin.NodeMaintenance, true)
		one.Reconciler.MaintenanceOnStop = false
		serve(one)
		four.shows(one, admin.NodeActive, true)

		stop(four)
		time.Sleep(2*repairAfter - 5*time.Second)
		one.shows(four, admin.NodeMaintenance, true)
		one.shows(four, admin.NodeActive, false)
	})
}

func TestTheMaintenanceOfAnOperatorOutlivesRestarts(t *testing.T) {
	inWorld(t, func(w *world) {
		one, four := w.packaged()
		stop(four)
		one.change("maintenance", admin.Maintenance{ID: &four.NodeID, On: new(true)})
		serve(four)
		time.Sleep(5 * time.Second)
		stop(four)
		time.Sleep(3 * repairAfter)
		one.shows(four, admin.NodeMaintenance, true)
	})
}

func TestAWholeClusterRestartsOutOfMaintenance(t *testing.T) {
	inWorld(t, func(w *world) {
		one, _ := w.packaged()
		stop(w.nodes...)
		serve(w.nodes...)
		for _, n := range w.nodes {
			one.shows(n, admin.NodeActive, true)
		}
	})
}
