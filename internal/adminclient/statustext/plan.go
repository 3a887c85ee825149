package statustext

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
	"github.com/chronik-go/chronik/internal/show"
)

// Left describes remaining work, such as "1.5 GiB and about 3m left". The time is unknown unless positive.
func Left(bytes, seconds int64) string {
	if seconds <= 0 {
		return show.Bytes(bytes) + " left"
	}
	return show.Bytes(bytes) + " and about " + estimate(seconds) + " left"
}

// estimate formats a time without the precision that an estimate lacks.
func estimate(seconds int64) string {
	length := time.Duration(min(seconds, 1<<32)) * time.Second
	if length >= time.Minute {
		length = length.Round(time.Minute)
	}
	return strings.TrimSuffix(show.Time(length), " 0s")
}

// NodeState describes what the reconciler does with a node. It is empty for a node that needs nothing.
func NodeState(n admin.NodeStatus) string {
	var state string
	switch {
	case n.State == admin.NodeMaintenance:
		return n.State
	case n.State == admin.NodeDraining:
		state = n.State
	case n.Repaired:
		return "failed, replaced"
	case n.Failed:
		state = "failed"
	case n.RepairInSeconds > 0:
		return "repair in " + estimate(n.RepairInSeconds)
	}
	if state != "" && n.BytesLeft > 0 {
		state += " (" + Left(n.BytesLeft, n.SecondsLeft) + ")"
	}
	return state
}

// PlannedState describes a node of a plan, such as "active" or "down, repair in 12m".
func PlannedState(n reconciler.Node) string {
	state := NodeState(admin.NodeStatus{
		State: n.State, Failed: n.Failed, RepairInSeconds: n.RepairInSeconds,
		BytesLeft: n.BytesLeft, SecondsLeft: n.SecondsLeft,
	})
	if n.Available {
		return cmp.Or(state, n.State)
	}
	return strings.TrimSuffix("down, "+state, ", ")
}

// PlanSummary returns sentences about the switch for automatic moves and the work of the reconciler.
func PlanSummary(p *admin.Plan) []string {
	automatic := "automatic moves are " + p.Automatic
	switch {
	case p.Automatic == reconciler.MovesUndecided:
		automatic = "automatic moves are off until an operator turns them on, after the upgrade of all nodes"
	case p.Configured:
		automatic += ", by the setting reconciler.automatic_moves"
	}
	work := "nothing is being moved"
	switch {
	case p.Running+p.Waiting > 0:
		work = fmt.Sprintf("%s running and %s waiting: %s", show.Counted(p.Running, "move is", "moves are"),
			show.Counted(p.Waiting, "is", "are"), Left(p.BytesLeft, p.SecondsLeft))
	case p.Balancing:
		work = "balancing goes on when the nodes are steady and have reported their sizes"
	}
	lines := []string{automatic, work}
	if p.Held > 0 {
		lines = append(lines, show.Counted(p.Held, "move is held: it", "moves are held: they")+
			" would start if automatic moves were on")
	}
	return lines
}

// PlannedDiskState returns the state of a disk in a plan.
func PlannedDiskState(disk reconciler.Disk) string {
	if disk.Cordoned {
		return admin.DirCordoned
	}
	return admin.DirOnline
}

// DirState returns the cell for the state of a data directory.
func DirState(p *show.Printer, state string) show.Cell {
	switch state {
	case admin.DirOnline:
		return show.Marked(state, nil)
	case admin.DirFull, admin.DirFailed:
		return show.Marked(state, p.Bad)
	}
	return show.Marked(state, p.Odd)
}

// MoveChange says what a move changes, such as "replica from node 1 to node 4".
func MoveChange(m reconciler.Move) string {
	what, from, to := "replica", nodesOnlyIn(m.From, m.To), nodesOnlyIn(m.To, m.From)
	if m.Kind == placement.Witness.String() {
		what = m.Kind
	}
	switch {
	case m.Kind == reconciler.ShardMove:
		return fmt.Sprintf("replica on node %s from %s to %s", nodesOnlyIn(m.To, nil), m.FromDir, m.ToDir)
	case from != "" && to != "":
		return what + " from node " + from + " to node " + to
	case to != "":
		return "new " + what + " on node " + to
	case from != "":
		return "drop the " + what + " on node " + from
	case len(m.From) > 0 && m.From[0] != m.To[0]:
		return fmt.Sprintf("leader from node %d to node %d", m.From[0], m.To[0])
	}
	return "back to node " + nodesOnlyIn(m.To, nil)
}

func nodesOnlyIn(these, others []int32) string {
	isShared := func(id int32) bool { return slices.Contains(others, id) }
	return show.IDs(slices.DeleteFunc(slices.Clone(these), isShared), ",")
}

var reasons = map[string]string{
	image.ByHand.String():     "an operator asked for it",
	image.ForRepair.String():  "a lost copy or vote is replaced",
	image.ForDrain.String():   "a node is being removed",
	image.ForRacks.String():   "one rack holds its majority",
	image.ForDisk.String():    "a disk is too full",
	image.ForBalance.String(): "the load is uneven",
	image.ForGrowth.String():  "it has too few replicas",

	image.ForLeaderRacks.String(): "its topic prefers racks for its leaders",
}

// MoveReason says why a move is made.
func MoveReason(m reconciler.Move) string { return cmp.Or(reasons[m.Reason], m.Reason) }
