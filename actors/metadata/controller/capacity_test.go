package controller_test

import (
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
)

func TestClientsGetNoMoreReplicasThanABrokerCanHold(t *testing.T) {
	w := newWorld(t, 2, nil)
	w.do(onBrokers("first", 1))
	w.do(onBrokers("second", 1))
	w.do(onBrokers("elsewhere", 2))
	account := capacity.NewAccount(1, capacity.Unlimited, zerolog.Nop())
	w.planner = w.planner.In(controller.Cluster{AdmitReplicas: func(id int32, held, wanted int) error {
		return account.AdmitReplicas(id, map[int32]int{1: 1}[id], held, wanted)
	}})
	validated := onBrokers("new", 1)
	validated.ValidateOnly = true
	for _, request := range []any{
		onBrokers("new", 2, 1), validated, reassign("elsewhere", 0, 1),
		controller.CreatePartitions{Topic: "elsewhere", Count: 3},
		controller.CreatePartitions{Topic: "elsewhere", Count: 3, ValidateOnly: true},
	} {
		_, err := w.planner.Plan(w.tail, request)
		if protocol.CodeOf(err) != protocol.PolicyViolation || !strings.Contains(err.Error(), "limits.state_memory") {
			t.Errorf("%+v: got %v, want a refusal that names the setting", request, err)
		}
	}
	existenceCheck := controller.CreatePartitions{Topic: "elsewhere", Count: 3, Assigned: true, ValidateOnly: true}
	if _, err := w.planner.Plan(w.tail, existenceCheck); protocol.CodeOf(err) != protocol.InvalidReplicaAssignment {
		t.Errorf("got %v, want the code by which a coordinator knows that a partition does not exist", err)
	}
	w.do(onBrokers("new", 2))
	w.do(onBrokers(image.OffsetsTopic, 1))
	w.do(reassign("first", 0, 2))
	w.do(controller.ReassignPartition{Topic: "first"})
}
