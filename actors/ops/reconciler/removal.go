package reconciler

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
	"github.com/chronik-go/chronik/internal/spelling"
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

	unstored  image.Lifecycle // see older_versions.go
	requested time.Time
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
		return now.Sub(r.active) > keepRecoveries ||
			broker != nil && lifecycleOf(in, broker).State != image.Draining
	})
	for _, broker := range in.Image.Brokers() {
		lifecycle := lifecycleOf(in, broker)
		if lifecycle.State != image.Draining {
			continue
		}
		switch r := a.removalOf(broker.ID, now); {
		case r.token != 0 && now.Sub(r.began).Abs() < stepTimeout, now.Sub(r.began).Abs() < stepEvery:
		case slices.Contains(plan.Remove, broker.ID):
			request := controller.UnregisterBroker{ID: broker.ID, IfDraining: broker.State == image.Draining}
			r.begin(a.submit(c, request), lifecycle, now)
		case lifecycle.ForceAfter == 0:
			r.obstacle = ""
		case len(a.submitted) == 0 && (a.usage.complete || !a.controls()): // it needs the new assignments
			r.begin(a.nextToken(), lifecycle, now)
			a.options.Partitions.Tell(replicamanager.ForceRemove{
				Broker: broker.ID, Silence: lifecycle.ForceAfter, ReplyTo: c.Self(), Token: r.token,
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
		if r.obstacle != "" && known != nil && lifecycleOf(in, known) == r.stepFor {
			report.Obstacles = append(report.Obstacles, placement.Obstacle{Node: broker, Text: r.obstacle})
		}
		if len(r.recovered) > 0 {
			report.Recoveries = append(report.Recoveries, placement.Obstacle{
				Node: broker, Text: "the quorum of some partitions is lost: " + describeRecovered(r.recovered),
			})
		}
	}
}

// describeBlocked lists the partitions whose recovery waits for unreachable nodes.
func describeBlocked(waiting []replicamanager.BlockedPartition, leaves int32, silence time.Duration) string {
	named := make(map[string][]string)
	for _, one := range waiting {
		whom := " must wait for node " + joinIDs(one.For)
		if slices.Equal(one.For, []int32{leaves}) {
			whom += fmt.Sprintf(", whose records are given up once it has been unreachable for %v", silence)
		}
		named[whom] = append(named[whom], fmt.Sprintf("%s-%d", one.Topic, one.Partition))
	}
	return sentences(named)
}

// describeRecovered lists the partitions that lost their quorum, and the replicas that they were recovered
// from.
func describeRecovered(recovered []image.Refounded) string {
	named := make(map[string][]string)
	for _, one := range recovered {
		with := " lost all records"
		if len(one.Kept) > 0 {
			with = " kept only the records on node " + joinIDs(one.Kept)
		}
		named[with] = append(named[with], fmt.Sprintf("%s-%d", one.Topic, one.Partition))
	}
	return sentences(named)
}

// joinIDs formats node ids as "1, 2, 3".
func joinIDs(nodes []int32) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(nodes), "[]"), " ", ", ")
}

// maxListedPartitions bounds how many partitions one sentence lists.
const maxListedPartitions = 20

// sentences joins one sentence for each key of named, which maps the end of a sentence to the partitions
// that it is about.
func sentences(named map[string][]string) string {
	var parts []string
	for _, suffix := range slices.Sorted(maps.Keys(named)) {
		parts = append(parts, spelling.List(named[suffix], ", ", maxListedPartitions)+suffix)
	}
	return strings.Join(parts, "; ")
}
