package reconciler

import (
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
)

// While a broker runs an older version, the image cannot store a drain. Nodes must be removable even then,
// since an upgrade may replace the machines or lose one. So the reconciler keeps such a drain in memory for
// as long as the request is repeated.
//
// If the controller itself has an older version, it moves the replicas whenever it gets the request. The
// reconciler of the node that was asked stands in for the remaining steps.

// unstoredFor is how long a drain that could not be stored outlasts its last request.
const unstoredFor = 10 * time.Second

func (a *Actor) onDrainRequested(c *kit.Context, m metadata.DrainRequested) {
	r := a.removalOf(m.Broker, c.Now())
	r.unstored, r.requested, a.reported = controller.Drain(m).Lifecycle(), c.Now(), time.Time{}
	a.onChange(c)
}

// unstored returns the state of a broker whose drain is only in memory, or nil.
func (a *Actor) unstored(i *image.Image, broker int32, now time.Time) *image.Lifecycle {
	r := a.removals[broker]
	if r == nil || now.Sub(r.requested).Abs() > unstoredFor || i.Reads(image.PlacementFormat) {
		return nil
	}
	return &r.unstored
}

// lifecycleOf returns the state of a broker that the planner works with.
func lifecycleOf(in placement.Input, broker *image.Broker) image.Lifecycle {
	if unstored := in.Nodes[broker.ID].Unstored; unstored != nil {
		return *unstored
	}
	return broker.Lifecycle
}

// standsIn reports whether this node has to finish a drain for a controller of an older version.
func (a *Actor) standsIn(now time.Time) bool {
	i := a.options.Image()
	if leader := i.Broker(a.options.Controller()); leader == nil || leader.Reads(image.PlacementFormat) {
		return false
	}
	return slices.ContainsFunc(slices.Collect(maps.Keys(a.removals)), func(broker int32) bool {
		return a.unstored(i, broker, now) != nil
	})
}

// standIn is the round of a node that is not the controller.
func (a *Actor) standIn(c *kit.Context) {
	if !a.standsIn(c.Now()) {
		return
	}
	in, plan := a.plan(c.Now())
	witnesses := slices.DeleteFunc(plan.Moves, func(move placement.Move) bool {
		return move.Kind != placement.Witness || move.Reason != image.ForDrain
	})
	for _, moves := range placement.ByTopic(witnesses) {
		a.submit(c, controller.AssignWitnesses{ID: moves[0].Topic.ID, Avoid: moves[0].From[0]})
	}
	a.advanceRemovals(c, in, plan)
}
