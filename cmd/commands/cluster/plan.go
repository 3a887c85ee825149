package cluster

import (
	"context"
	"fmt"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/statustext"
	"github.com/chronik-go/chronik/internal/show"
)

type planCommand struct{}

type automaticMovesCommand struct {
	State string `arg:"" name:"state" enum:"on,off" help:"on or off."`
}

func (a *automaticMovesCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	return submit(ctx, node, out, admin.AutomaticMoves{On: new(a.State == "on")})
}

func (*planCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	plan, err := node.Plan(ctx)
	if err != nil {
		return err
	}
	if out.JSON {
		return out.Value(plan)
	}
	printLine(out, "the plan of controller %d\n", plan.Controller)
	printLoad(out, &plan)
	printPlannedDisks(out, &plan)
	printMoves(out, &plan)
	for _, line := range statustext.PlanSummary(&plan) {
		printLine(out, "%s", line)
	}
	for _, one := range plan.Recoveries {
		printLine(out, "in the removal of node %d, %s", one.Node, one.Text)
	}
	for _, one := range plan.Obstacles {
		_ = out.Line("%s", out.Bad("! "+show.Text(one.Text))) // see printLine
	}
	return nil
}

func printLoad(out *show.Printer, plan *admin.Plan) {
	table := out.Table("NODE", "STATE", "RACK", "REPLICAS", out.Wording("SIZE", "LOCAL SIZE"),
		"LEADERS", "TRAFFIC", "DISK")
	for _, n := range plan.Nodes {
		size, traffic, disk := "-", "-", "-"
		if n.Available {
			size, traffic = show.Bytes(n.Bytes), show.Bytes(n.Traffic)+"/s"
		}
		if n.DiskPercent >= 0 {
			disk = fmt.Sprintf("%d %%", n.DiskPercent)
		}
		table.Row(fmt.Sprint(n.ID), statustext.PlannedState(n), orDash(n.Rack), n.Replicas, show.Right(size),
			n.Leaders, show.Right(traffic), show.Right(disk))
	}
	end(out, table)
}

func printPlannedDisks(out *show.Printer, plan *admin.Plan) {
	if len(plan.Disks) == 0 {
		return
	}
	table := out.Table("NODE", "PATH", "STATE", "REPLICAS", "LOCAL SIZE", "LEADERS", "DISK")
	for _, disk := range plan.Disks {
		percent := "-"
		if disk.Percent >= 0 {
			percent = fmt.Sprintf("%d %%", disk.Percent)
		}
		table.Row(fmt.Sprint(disk.Node), disk.Path, statustext.PlannedDiskState(disk), disk.Replicas,
			show.Right(show.Bytes(disk.Bytes)), disk.Leaders, show.Right(percent))
	}
	end(out, table)
}

func printMoves(out *show.Printer, plan *admin.Plan) {
	if len(plan.Moves) == 0 {
		return
	}
	table := out.Table("PARTITION", "STATE", "MOVE", "TO COPY", "WHY")
	for _, m := range plan.Moves {
		table.Row(fmt.Sprintf("%s-%d", m.Topic, m.Partition), m.State, statustext.MoveChange(m),
			show.Right(show.Bytes(m.BytesLeft)), statustext.MoveReason(m))
	}
	end(out, table)
	if all := plan.Running + plan.Waiting + plan.Held; all > len(plan.Moves) {
		printLine(out, "only the first %d of %d moves are shown\n", len(plan.Moves), all)
	}
}
