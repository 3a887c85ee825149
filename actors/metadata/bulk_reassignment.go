package metadata

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// planProgress tracks a request that expands to reassignments of many topics: see controller.IsPlan.
type planProgress struct {
	left int // reassignments not yet committed
	done image.ReassignmentsPlanned
	err  error // of the first change that failed
}

// executePlan proposes the reassignments of a plan, and answers the plan when all of them are answered. A
// plan is not atomic, and may be repeated.
func (a *Actor) executePlan(c *kit.Context, plan *proposal) {
	moves := a.planner.Moves(a.image, plan.request)
	if len(moves) == 0 {
		a.settle(c, plan, image.ReassignmentsPlanned{}, nil)
		return
	}
	plan.planProgress = planProgress{left: len(moves)}
	a.proposals.open.Add(plan.token, plan, plan.deadline)
	for _, move := range moves {
		change := &proposal{purpose: forPlan, request: move, deadline: plan.deadline, callerToken: plan.token}
		if !a.propose(c, change) {
			a.onMoved(c, change, nil, errBusy)
		}
	}
}

// onMoved records the outcome of one reassignment of a plan. A topic that was deleted meanwhile is no
// error.
func (a *Actor) onMoved(c *kit.Context, change *proposal, event image.Event, err error) {
	plan, open := a.proposals.open.Get(change.callerToken)
	if !open {
		return // its deadline came first
	}
	p := &plan.planProgress
	p.left--
	if moved, is := event.(image.PartitionsReassigned); is && err == nil {
		p.done.Partitions += int32(len(moved.Partitions))
	}
	if p.err == nil && protocol.CodeOf(err) != protocol.UnknownTopicID {
		p.err = err
	}
	if p.left == 0 {
		a.proposals.open.Take(plan.token)
		a.settle(c, plan, p.done, p.err)
	}
}
