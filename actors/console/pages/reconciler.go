package pages

import (
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/admin"
	"github.com/chronik-go/chronik/actors/admin/client/show"
	"github.com/chronik-go/chronik/actors/reconciler"
)

func addReconcilerPage() {
	add(page{
		name: "reconciler", path: "/plan", title: "Plan", place: 5, every: 3 * time.Second, show: showReconciler,
		does: map[string]action{
			"maintenance-on":  {plan: planMaintenance, do: setMaintenance(true)},
			"maintenance-off": {do: setMaintenance(false)},
			"cancel-removal":  {do: cancelRemoval},
			"automatic-on":    {plan: planAutomaticOn, do: setAutomaticMoves(true)},
			"automatic-off":   {plan: planAutomaticOff, do: setAutomaticMoves(false)},
		},
	})
}

// reconcilerShown is the plan of the reconciler in words.
type reconcilerShown struct {
	Missing string // why there is no plan
	Plan    admin.Plan

	Summary, Problems, Warnings []string

	Nodes    []plannedNode
	Moves    []plannedMove
	Unlisted int // further moves
}

type plannedNode struct {
	reconciler.Node
	Text, Mood string
}

type plannedMove struct {
	reconciler.Move
	Change, Why string
}

// movesListed bounds the table of moves.
const movesListed = 100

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
		Plan: p, Summary: sentencesOf(show.PlanSummary(&p)...), Warnings: sentencesOf(status.RackWarnings()...),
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
	for _, one := range p.Nodes {
		mood := "good"
		if !one.Available {
			mood = "bad"
		} else if one.State != admin.NodeActive {
			mood = "odd"
		}
		shown.Nodes = append(shown.Nodes, plannedNode{one, show.PlannedState(one), mood})
	}
	for _, one := range p.Moves[:min(len(p.Moves), movesListed)] {
		shown.Moves = append(shown.Moves, plannedMove{one, show.MoveChange(one), show.MoveReason(one)})
	}
	shown.Unlisted = p.Running + p.Waiting + p.Held - len(shown.Moves)
	return shown, nil
}

func sentencesOf(texts ...string) (sentences []string) {
	for _, text := range texts {
		sentences = append(sentences, sentence(errorText(text))+".")
	}
	return sentences
}
