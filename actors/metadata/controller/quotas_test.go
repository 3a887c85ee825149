package controller_test

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/protocol"
)

func TestQuotasAreAllChangedOrNone(t *testing.T) {
	w := newWorld(t, 1, nil)
	ann := []quotas.Part{{Type: quotas.User, Name: text("ann")}}
	alter := func(limits ...controller.Limit) controller.AlterQuota {
		return controller.AlterQuota{Parts: ann, Limits: limits}
	}
	produce := controller.Limit{Key: "producer_byte_rate", Value: 1024}
	for what, r := range map[string]controller.AlterQuota{
		"nobody":      {Limits: []controller.Limit{produce}},
		"unknown key": alter(produce, controller.Limit{Key: "x", Value: 1}),
		"twice":       alter(produce, produce),
		"negative":    alter(controller.Limit{Key: "producer_byte_rate", Value: -1}),
	} {
		if _, err := w.planner.Plan(w.tail, r); protocol.CodeOf(err) != protocol.InvalidRequest {
			t.Errorf("%s: got %v", what, err)
		}
	}
	dry := alter(produce)
	dry.ValidateOnly = true
	w.do(dry)
	if w.tail.Quotas().Len() != 0 {
		t.Error("what was only to be checked was changed")
	}
	w.do(alter(produce))
	for what, r := range map[string]controller.AlterQuota{
		"the same":         alter(produce),
		"not there to end": alter(controller.Limit{Key: "consumer_byte_rate", Remove: true}),
	} {
		if plan, err := w.planner.Plan(w.tail, r); err != nil || plan.Command != nil {
			t.Errorf("%s: got %v, %v", what, plan.Command, err)
		}
	}
	w.do(alter(controller.Limit{Key: "producer_byte_rate", Remove: true}))
	if w.tail.Quotas().Len() != 0 {
		t.Error("ann still has a limit")
	}
}
