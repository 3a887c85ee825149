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
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
)

// removal tracks the two steps of a drain that are no moves: the unclean recovery of a forced drain, and the
// unregistration at the end.
type removal struct {
	active  time.Time       // when the broker was last seen draining
	token   uint64          // of the pending step, or 0
	began   time.Time       // of the last step
	stepFor image.Lifecycle // of the broker when that step began

	obstacle  string // from the last step
	recovered []image.Refounded
}

const (
	// stepEvery is the least time between two attempts of a step.
	stepEvery = 500 * time.Millisecond
	// stepTimeout is the time after which the reply to a step counts as lost.
	stepTimeout = 5 * time.Minute
	// keepRecoveries is how long the Report lists the unclean recoveries of a removal that has ended.
	keepRecoveries = time.Hour
)

func (a *Actor) removalOf(broker int32, now time.Time) *removal {
	if a.removals[broker] == nil {
		a.removals[broker] = new(removal)
	}
	a.removals[broker].active = now
	return a.removals[broker]
}

// advanceRemovals takes the next step for each draining broker.
func (a *Actor) advanceRemovals(c *kit.Context, in placement.Input, plan placement.Plan) {
	now := c.Now()
	maps.DeleteFunc(a.removals, func(id int32, r *removal) bool {
		broker := in.Image.Broker(id)
		return now.Sub(r.active) > keepRecoveries || broker != nil && broker.State != image.Draining
	})
	for _, broker := range in.Image.Brokers() {
		lifecycle := broker.Lifecycle
		if lifecycle.State != image.Draining {
			continue
		}
		switch r := a.removalOf(broker.ID, now); {
		case r.token != 0 && now.Sub(r.began).Abs() < stepTimeout, now.Sub(r.began).Abs() < stepEvery:
		case slices.Contains(plan.Remove, broker.ID):
			request := controller.UnregisterBroker{ID: broker.ID, IfDraining: true}
			r.begin(a.submit(c, request), lifecycle, now)
		case lifecycle.ForceAfter == 0:
			r.obstacle = ""
		case len(a.submitted) == 0 && a.usage.complete: // it needs the new assignments
			r.begin(a.nextToken(), lifecycle, now)
			a.options.Partitions.Call(c.Self(), 0, func(replyTo kit.Address) kit.Request {
				return replicamanager.ForceRemove{
					Broker: broker.ID, Silence: lifecycle.ForceAfter, ReplyTo: replyTo, Token: r.token,
				}
			})
		}
	}
}

// begin starts a step. The obstacle of the last one does not apply to a removal with other options.
func (r *removal) begin(token uint64, lifecycle image.Lifecycle, now time.Time) {
	if r.stepFor != lifecycle {
		r.obstacle = ""
	}
	r.token, r.stepFor, r.began = token, lifecycle, now
}

// endStep returns the removal whose step has a token, or nil.
func (a *Actor) endStep(token uint64) (int32, *removal) {
	for broker, r := range a.removals {
		if r.token == token {
			r.token, r.obstacle, a.reported = 0, "", time.Time{}
			return broker, r
		}
	}
	return 0, nil
}

func (a *Actor) onUnregistered(m metadata.Submitted) {
	if _, r := a.endStep(m.Token); r != nil && m.Err != nil {
		r.obstacle = m.Err.Error()
	}
}

func (a *Actor) onForceRemoved(m replicamanager.ForceRemoved) {
	broker, r := a.endStep(m.Token)
	if r == nil {
		return
	}
	r.recovered = append(r.recovered, m.Refounded...)
	r.obstacle = describeBlocked(m.Waiting, broker, r.stepFor.ForceAfter)
	if m.Err != nil {
		r.obstacle = "partitions without a quorum cannot be recovered yet: " + m.Err.Error()
	}
}

// describeRemovals adds the results of the steps to a report.
func (a *Actor) describeRemovals(report *Report, in placement.Input) {
	for broker, r := range kit.InOrder(a.removals) {
		known := in.Image.Broker(broker)
		if r.obstacle != "" && known != nil && known.Lifecycle == r.stepFor {
			report.Obstacles = append(report.Obstacles, placement.Obstacle{Node: broker, Text: r.obstacle})
		}
		if len(r.recovered) > 0 {
			report.Recoveries = append(report.Recoveries, placement.Obstacle{
				Node: broker, Text: "the quorum of some partitions is lost: " + describeRecovered(r.recovered),
			})
		}
	}
}
