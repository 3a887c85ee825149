package reconciler

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
)

// currentReport returns a report on the newest image. It reuses that of a recent round.
func (a *Actor) currentReport(now time.Time, preview bool) Report {
	preview = preview && a.automatic(a.options.Image()) != image.MovesOn
	if !preview && a.report.Version == a.options.Image().Version() && now.Sub(a.reported).Abs() < whileBusy {
		return a.report
	}
	in, plan := a.plan(now)
	if !preview {
		return a.report
	}
	report, planned := a.report, make(map[*image.Partition]bool)
	report.Moves = slices.Clone(report.Moves)
	for _, move := range plan.Moves {
		planned[move.Partition] = true
	}
	for _, node := range report.Nodes {
		a.listShardMoves(&report, node.ID, Held)
	}
	in.Automatic = true
	for _, move := range placement.Reconcile(in).Moves {
		if !planned[move.Partition] {
			report.Held++
			report.list(move, Held)
		}
	}
	return report
}

func (r *Report) list(move placement.Move, state string) {
	if len(r.Moves) < MaxListed {
		r.Moves = append(r.Moves, Move{
			Topic: move.Topic.Name, Partition: move.Partition.Index, Kind: move.Kind.String(),
			Reason: move.Reason.String(), State: state, BytesLeft: move.Bytes,
			From: append([]int32{}, move.From...), To: append([]int32{}, move.To...),
		})
	}
}

// listShardMoves adds the moves in one state that the planner of a node has chosen.
func (a *Actor) listShardMoves(r *Report, node int32, state string) {
	reported := a.usage.nodes[node]
	if reported == nil {
		return
	}
	for _, move := range reported.Moves {
		switch {
		case move.State != state:
			continue
		case state == Held:
			r.Held++
		case state == Running:
			r.Running, r.BytesLeft = r.Running+1, r.BytesLeft+move.BytesLeft
			r.RunningByReason[move.Reason]++
		default:
			r.Waiting, r.BytesLeft = r.Waiting+1, r.BytesLeft+move.BytesLeft
			r.WaitingByReason[move.Reason]++
		}
		if len(r.Moves) < MaxListed {
			r.Moves = append(r.Moves, move)
		}
	}
}

// listDisks adds the disks of a node with several shards.
func (a *Actor) listDisks(r *Report, node int32) {
	if reported := a.usage.nodes[node]; reported != nil {
		for _, disk := range reported.Disks {
			r.Disks = append(r.Disks, Disk{
				Node: node, Path: disk.Path, Replicas: disk.Count, Leaders: disk.Leaders, Bytes: disk.Replicas,
				Percent: disk.Percent(), Cordoned: disk.Closed,
			})
		}
	}
}

// describe makes the report on a plan.
func (a *Actor) describe(now time.Time, in placement.Input, plan placement.Plan) Report {
	r := Report{
		Controller: a.options.Controller(), Version: in.Image.Version(), Automatic: NameOf(a.automatic(in.Image)),
		Configured: a.options.Automatic() != image.MovesUndecided,
		Balancing:  in.Image.Balancing() != image.NotBalancing,
		Moves:      []Move{}, Obstacles: append([]placement.Obstacle{}, plan.Obstacles...),
		Recoveries:      []placement.Obstacle{},
		RunningByReason: map[string]int{}, WaitingByReason: map[string]int{},
	}
	nodes := make(map[int32]*Node)
	r.Nodes = make([]Node, len(in.Nodes))
	for at, broker := range in.Image.Brokers() {
		r.Nodes[at], nodes[broker.ID] = describeNode(in, broker), &r.Nodes[at]
	}
	for topic := range in.Image.Topics() {
		for index := range topic.Partitions {
			a.count(&r, nodes, in, topic, &topic.Partitions[index])
		}
	}
	for _, node := range r.Nodes {
		a.listDisks(&r, node.ID)
		a.listShardMoves(&r, node.ID, Running)
	}
	for _, node := range r.Nodes {
		a.listShardMoves(&r, node.ID, Waiting)
	}
	for _, move := range plan.Moves {
		r.Waiting++
		r.WaitingByReason[move.Reason.String()]++
		r.BytesLeft += move.Bytes
		r.list(move, Waiting)
	}
	a.describeRemovals(&r, in)
	const wholeCluster = -1
	r.SecondsLeft = a.progress.secondsLeft(wholeCluster, r.BytesLeft, a.options.MoveRate, now)
	for id, node := range nodes {
		node.SecondsLeft = a.progress.secondsLeft(id, node.BytesLeft, a.options.MoveRate, now)
	}
	for _, obstacle := range r.Obstacles {
		if node := nodes[obstacle.Node]; node != nil {
			node.SecondsLeft = -1
			if node.BytesLeft > 0 && r.BytesLeft > 0 {
				r.SecondsLeft = -1
			}
		}
	}
	return r
}

func describeNode(in placement.Input, broker *image.Broker) Node {
	seen, state := in.Nodes[broker.ID], broker.State
	node := Node{
		ID: broker.ID, Rack: broker.Rack, State: state.String(), Available: seen.Available, Failed: broker.Failed,
		Bytes: seen.Disk.Replicas, DiskPercent: seen.Disk.Percent(),
	}
	for _, disk := range seen.Disks {
		node.DiskPercent = max(node.DiskPercent, disk.Percent())
	}
	if in.Automatic && !seen.Available && !broker.Failed && (state == image.Active || broker.ForRestart) {
		delay, _ := in.RepairDelay(broker.Lifecycle)
		node.RepairInSeconds = int64(max(delay-seen.For+time.Second-1, 0) / time.Second)
	}
	return node
}

// count adds a partition to the figures of a report and its nodes.
func (a *Actor) count(
	r *Report, nodes map[int32]*Node, in placement.Input, topic *image.Topic, p *image.Partition,
) {
	load, missing := in.Load(p.Group), int64(0)
	for _, replica := range p.Adding {
		missing += a.usage.missing(p.Group, replica.Broker())
	}
	if p.Reassigning() {
		r.Running++
		r.RunningByReason[p.Reason.String()]++
		r.BytesLeft += missing
		r.list(placement.Move{
			Topic: topic, Partition: p, Reason: p.Reason, Bytes: missing,
			From: image.BrokersOf(p.Original()), To: image.BrokersOf(p.Target()),
		}, Running)
	}
	for _, replica := range p.Replicas {
		node := nodes[replica.Broker()]
		node.Replicas++
		switch {
		case !node.Failed && node.State != image.Draining.String():
		case slices.Contains(p.Removing, replica):
			node.BytesLeft += min(missing, load.Bytes)
		default:
			node.BytesLeft += load.Bytes
		}
	}
	for _, witness := range p.Witnesses() {
		if node := nodes[witness.Broker()]; node != nil {
			node.Witnesses++
		}
	}
	if node := nodes[load.Leader]; node != nil && node.Available {
		node.Leaders++
		node.Traffic += load.Traffic
	}
}
