package pages

import (
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
	"github.com/chronik-go/chronik/internal/adminclient/statustext"
)

func addReconcilerPage() {
	add(page{
		name: "reconciler", path: "/plan", title: "Plan", place: 5, every: 3 * time.Second, show: showReconciler,
		does: map[string]action{
			"maintenance-on":  {change: ofNode(maintenance(true))},
			"maintenance-off": {change: ofNode(maintenance(false)), direct: true},
			"cancel-removal":  {change: ofNode(cancelRemoval), direct: true},
			"automatic-on":    {change: always(admin.AutomaticMoves{On: new(true)})},
			"automatic-off":   {change: always(admin.AutomaticMoves{On: new(false)})},
		},
	})
}

// reconcilerShown is the plan of the reconciler in words.
type reconcilerShown struct {
	Missing string // why there is no plan
	Plan    admin.Plan

	Summary, Problems, Warnings []string

	Nodes    list[plannedNode]
	Disks    list[plannedDisk]
	Moves    list[plannedMove]
	Unlisted int // further moves
}

type plannedNode struct {
	reconciler.Node
	Text, Mood string
}

type plannedDisk struct {
	reconciler.Disk
	State string
}

type plannedMove struct {
	reconciler.Move
	Change, Why string
}

func showReconciler(v *pageRequest) (any, error) {
	node := v.node(v.host.NodeID)
	p, err := node.Plan(v.ctx)
	switch {
	case isForbidden(err):
		return nil, err
	case err != nil:
		return &reconcilerShown{Missing: err.Error()}, nil
	}
	status, err := node.Status(v.ctx)
	if err != nil {
		return nil, err
	}
	shown := &reconcilerShown{
		Plan: p, Summary: sentencesOf(statustext.PlanSummary(&p)...),
		Warnings: sentencesOf(status.RackWarnings()...),
	}
	for _, one := range p.Obstacles {
		if one.Disk {
			shown.Warnings = append(shown.Warnings, sentencesOf(one.Text)...)
		} else {
			shown.Problems = append(shown.Problems, sentencesOf(one.Text)...)
		}
	}
	for _, one := range p.Recoveries {
		shown.Problems = append(shown.Problems, fmt.Sprintf("In the removal of node %d, %s.", one.Node, one.Text))
	}
	var nodes []plannedNode
	for _, one := range p.Nodes {
		mood := "good"
		if !one.Available {
			mood = "bad"
		} else if one.State != admin.NodeActive {
			mood = "odd"
		}
		nodes = append(nodes, plannedNode{one, statustext.PlannedState(one), mood})
	}
	var planned []plannedMove
	for _, one := range p.Moves {
		planned = append(planned, plannedMove{one, statustext.MoveChange(one), statustext.MoveReason(one)})
	}
	shown.Unlisted = p.Running + p.Waiting + p.Held - len(planned)
	shown.Nodes = tableOf(v, "nodes", nodes, plannedNodeColumns()...)
	shown.Disks = plannedDisks(v, p.Disks)
	shown.Moves = tableOf(v, "moves", planned, plannedMoveColumns()...)
	return shown, nil
}

func plannedNodeColumns() []column[plannedNode] {
	ifKnown := func(known bool, value int64) *int64 {
		if !known {
			return nil
		}
		return &value
	}
	return []column[plannedNode]{
		numberColumn("id", "Node", func(n plannedNode) int32 { return n.ID }).ascending().left().byDefault(),
		textColumn("state", "State", func(n plannedNode) string { return n.Text }),
		textColumn("rack", "Rack", func(n plannedNode) string { return n.Rack }),
		numberColumn("replicas", "Replicas", func(n plannedNode) int { return n.Replicas }),
		optionalColumn("size", "Local size", func(n plannedNode) *int64 { return ifKnown(n.Available, n.Bytes) }),
		numberColumn("leaders", "Leaders", func(n plannedNode) int { return n.Leaders }),
		optionalColumn("traffic", "Traffic", func(n plannedNode) *int64 { return ifKnown(n.Available, n.Traffic) }),
		optionalColumn("disk", "Disk", func(n plannedNode) *int64 {
			return ifKnown(n.DiskPercent >= 0, int64(n.DiskPercent))
		}),
		plainColumn[plannedNode]("Actions"),
	}
}

func plannedDisks(v *pageRequest, disks []reconciler.Disk) list[plannedDisk] {
	var rows []plannedDisk
	for _, disk := range disks {
		rows = append(rows, plannedDisk{disk, statustext.PlannedDiskState(disk)})
	}
	return tableOf(v, "disks", rows,
		numberColumn("node", "Node", func(d plannedDisk) int32 { return d.Node }).ascending().left().byDefault(),
		textColumn("path", "Path", func(d plannedDisk) string { return d.Path }),
		textColumn("state", "State", func(d plannedDisk) string { return d.State }),
		numberColumn("replicas", "Replicas", func(d plannedDisk) int { return d.Replicas }),
		numberColumn("size", "Local size", func(d plannedDisk) int64 { return d.Bytes }),
		numberColumn("leaders", "Leaders", func(d plannedDisk) int { return d.Leaders }),
		numberColumn("disk", "Disk", func(d plannedDisk) int { return d.Percent }),
	)
}

func plannedMoveColumns() []column[plannedMove] {
	return []column[plannedMove]{
		textColumn("name", "Partition", func(m plannedMove) string {
			return fmt.Sprint(m.Topic, "-", m.Partition)
		}),
		textColumn("state", "State", func(m plannedMove) string { return m.State }),
		textColumn("move", "Move", func(m plannedMove) string { return m.Change }),
		textColumn("reason", "Reason", func(m plannedMove) string { return m.Why }),
		numberColumn("bytes", "To copy", func(m plannedMove) int64 { return m.BytesLeft }),
	}
}

func sentencesOf(texts ...string) (sentences []string) {
	for _, text := range texts {
		sentences = append(sentences, sentence(errorText(text))+".")
	}
	return sentences
}
