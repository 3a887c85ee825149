package reconciler

import (
	"cmp"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/storage/wal"
)

// The times between two rounds.
const (
	afterChange  = 50 * time.Millisecond // lets changes that come together share a round
	whileBusy    = time.Second
	whileWaiting = 3 * time.Second // for a node to settle or to fail
	// perPartition lengthens all of these, so that the rounds of a large cluster take a small part of a core.
	perPartition = 10 * time.Microsecond
)

// whileSteady returns the time between two rounds, and between two polls, while nothing happens. It grows
// with the partitions, so that they cost an idle cluster no more than a few do.
func whileSteady(i *image.Image) time.Duration {
	return min(30*time.Second+time.Duration(i.PartitionCount())*10*time.Millisecond, maxWhileSteady)
}

const maxWhileSteady = 5 * time.Minute

// submitTimeout is how long the metadata log has to commit a request of the reconciler.
const submitTimeout = 10 * time.Second

// onChange notes who is reachable, and brings the next round forward.
func (a *Actor) onChange(c *kit.Context) {
	a.changed = c.Now()
	a.observe(a.options.Image(), c.Now())
	if !a.soon && (a.controls() || a.timer.IsSet()) {
		a.schedule(c, afterChange)
		a.soon = true
	}
}

func (a *Actor) schedule(c *kit.Context, after time.Duration) {
	a.timer.Set(c, after+time.Duration(a.options.Image().PartitionCount())*perPartition, round{})
}

func (a *Actor) onRound(c *kit.Context) {
	a.timer.Stop()
	a.soon = false
	if c.Now().Sub(a.submittedAt).Abs() > 3*submitTimeout { // The moves and then the findings have timed out.
		clear(a.submitted)
	}
	if !a.controls() {
		a.usage, a.progress = usage{}, progress{}
		return
	}
	in, plan := a.plan(c.Now())
	// Otherwise the image lacks moves that count towards the limits.
	complete := len(a.submitted) == 0 && (a.usage.poll == nil || a.usage.poll.held == nil)
	announced := a.usage.hasAnnounced(plan.Arrivals)
	if complete && announced {
		a.submitPlan(c, in.Image, plan)
	}
	a.advanceRemovals(c, in, plan)
	a.logObstacles(c, plan.Obstacles)
	pause := a.pause(in, c.Now())
	if a.maybePoll(c, in, plan, pause == whileBusy) {
		if complete && !announced {
			a.usage.poll.held = &heldPlan{plan, in.Image}
		}
		a.maybeEndPoll(c)
	}
	if !a.soon {
		a.schedule(c, pause)
	}
}

// plan runs the planner, and publishes the report on its result.
func (a *Actor) plan(now time.Time) (placement.Input, placement.Plan) {
	in := a.input(now)
	plan := placement.Reconcile(in)
	a.report, a.reported = a.describe(now, in, plan), now
	a.options.Latest.store(a.report)
	return in, plan
}

func (a *Actor) input(now time.Time) placement.Input {
	i := a.options.Image()
	a.observe(i, now)
	in := placement.Input{
		Image: i, Nodes: make(map[int32]placement.Node), Observed: a.usage.observed,
		Settings: a.options.Settings(), Offline: a.observeOffline(now), DiskFailed: a.options.DiskFailed,
		Load: func(group wal.GroupID) placement.Load {
			load, leadership := a.usage.load(group), a.options.Leaders.Of(group)
			load.Leader, load.Learners = leadership.Node, leadership.Learners
			return load
		},
	}
	in.Configs = kafkaconfig.LayersOf(i, a.options.NodeID, a.options.Static, nil)
	in.Automatic = a.automatic(i) == image.MovesOn
	for id, one := range a.liveness {
		node := placement.Node{Available: one.available, For: now.Sub(one.since)}
		node.Fitness = metadata.FitnessOf(a.options.Routes, id)
		if reported := a.usage.nodes[id]; reported != nil {
			node.Measured = a.usage.placementVersion == i.PlacementVersion()
			reported.describe(&node, i.PlacementVersion())
		}
		in.Nodes[id] = node
	}
	return in
}

// automatic returns the switch that is in effect.
func (a *Actor) automatic(i *image.Image) image.AutomaticMoves {
	if !i.AllRegistered() {
		return image.MovesUndecided
	}
	return cmp.Or(a.options.Automatic(), i.AutomaticMoves())
}

// pause returns the time until the next round, if nothing changes before.
func (a *Actor) pause(in placement.Input, now time.Time) time.Duration {
	if a.report.Busy() || !a.usage.told.equal(a.report) {
		return whileBusy
	}
	for id, node := range in.Nodes {
		if node.For < placement.SettleTime || !node.Available && !in.Image.Broker(id).Failed {
			return whileWaiting
		}
	}
	if a.report.GrowthBlocked() {
		// An election may end that, and causes no round. It follows a change, so the pause doubles from there.
		return min(max(whileWaiting, now.Sub(a.changed)), whileSteady(in.Image))
	}
	return whileSteady(in.Image)
}

// submitPlan starts the moves of a plan. Its findings wait until the moves are committed, because they
// make the plan stale and may say that the balancing is complete.
func (a *Actor) submitPlan(c *kit.Context, i *image.Image, plan placement.Plan) {
	a.submittedAt = c.Now()
	var replicas, witnesses []placement.Move
	for _, move := range plan.Moves {
		switch {
		case !move.Start:
		case move.Kind == placement.Witness:
			witnesses = append(witnesses, move)
		case a.usage.complete: // the disks must be known
			replicas = append(replicas, move)
		}
	}
	request := func(moves []placement.Move) controller.Moves {
		return controller.Moves{ID: moves[0].Topic.ID, PlacementVersion: i.PlacementVersion(), Moves: moves}
	}
	for _, moves := range placement.ByTopic(replicas) {
		logMoves(c, moves)
		a.submitted[a.submit(c, controller.MoveReplicas(request(moves)))] = struct{}{}
	}
	for _, moves := range placement.ByTopic(witnesses) {
		a.submitted[a.submit(c, controller.MoveWitnesses(request(moves)))] = struct{}{}
	}
	if a.findings = nil; plan.Findings != nil {
		a.findings = &controller.RecordFindings{PlacementVersion: i.PlacementVersion(), Findings: *plan.Findings}
	}
	a.maybeSubmitFindings(c)
}

func (a *Actor) maybeSubmitFindings(c *kit.Context) {
	if a.findings != nil && len(a.submitted) == 0 {
		logFindings(c, a.options.Image(), &a.findings.Findings)
		a.submitted[a.submit(c, *a.findings)] = struct{}{}
		a.findings = nil
	}
}

func (a *Actor) submit(c *kit.Context, request any) (token uint64) {
	token = a.nextToken()
	metadata.Call(a.options.Metadata, 0, metadata.Submit{
		Request: request, Timeout: submitTimeout, ReplyTo: c.Self(), Token: token,
	})
	return token
}

// onSubmitted does not retry a request that has failed. A later round plans it again if it is still needed.
func (a *Actor) onSubmitted(c *kit.Context, m metadata.Submitted) {
	delete(a.submitted, m.Token)
	a.onUnregistered(m)
	if m.Err != nil {
		c.Log().Debug().Err(m.Err).Msg("a planned change was not made")
		a.findings = nil
	}
	a.maybeSubmitFindings(c)
}

func logMoves(c *kit.Context, moves []placement.Move) {
	for _, move := range moves {
		if move.Kind == placement.Replicas || move.Kind == placement.Renewal {
			c.Log().Info().Str("topic", move.Topic.Name).Int32("partition", move.Partition.Index).
				Ints32("from", move.From).Ints32("to", move.To).Stringer("reason", move.Reason).
				Int64("bytes", move.Bytes).Msg("moving replicas")
		}
	}
}

func logFindings(c *kit.Context, i *image.Image, found *placement.Findings) {
	for _, broker := range i.Brokers() {
		switch failed := slices.Contains(found.Failed, broker.ID); {
		case failed && !broker.Failed:
			c.Log().Warn().Int32("peer", broker.ID).
				Msg("node has been unreachable for longer than reconciler.repair_after; replacing its replicas")
		case !failed && broker.Failed:
			c.Log().Info().Int32("peer", broker.ID).Msg("failed node is back")
		}
	}
}

// logObstacles logs the obstacles of a node when it begins to have any.
func (a *Actor) logObstacles(c *kit.Context, obstacles []placement.Obstacle) {
	logged := a.obstacles
	a.obstacles = make(map[int32]bool)
	for _, one := range obstacles {
		if a.obstacles[one.Node] = true; !logged[one.Node] {
			c.Log().Info().Str("reason", one.Text).Msg("replicas cannot move")
		}
	}
}
