package streams

import (
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// transfer is an active task that is to go from one process to another one, which lacks its state.
type transfer struct {
	task     records.Task
	from, to *member
}

// staged returns an intermediate assignment on the way to wanted: a running stateful task stays with its
// owner until the next owner has warmed up.
func (g *Group) staged(wanted map[string]records.Roles) map[string]records.Roles {
	if g.settings.Warmups == 0 {
		return wanted
	}
	var waiting []transfer
	for _, id := range slices.Sorted(maps.Keys(wanted)) {
		to := g.Members.Get(id)
		for _, t := range wanted[id].Active {
			if from := g.Members.Get(g.active.Get(t)); from != nil && g.needsWarmup(t, from, to) {
				waiting = append(waiting, transfer{t, from, to})
			}
		}
	}
	// Warm-ups that are in progress keep their slots.
	slices.SortStableFunc(waiting, func(a, b transfer) int { return begun(b) - begun(a) })
	for number, one := range waiting {
		only := records.Tasks{one.task}
		for id, has := range wanted {
			if process := g.Members.Get(id).process; process == one.from.process || process == one.to.process {
				has.Standby = has.Standby.Minus(only)
				wanted[id] = has
			}
		}
		from, to := wanted[one.from.ID], wanted[one.to.ID]
		from.Active, to.Active = from.Active.Plus(only), to.Active.Minus(only)
		if number < g.settings.Warmups {
			to.Warmup = to.Warmup.Plus(only)
		}
		wanted[one.from.ID], wanted[one.to.ID] = from, to
	}
	return wanted
}

func begun(one transfer) int {
	if one.to.Assigned.Replicas().Has(one.task) {
		return 1
	}
	return 0
}

// needsWarmup reports whether a task must wait for a warm-up: it is stateful, it is running and not being
// revoked, and the process of its next owner has no caught-up replica. It is false if the next owner's client
// does not report task offsets.
func (g *Group) needsWarmup(t records.Task, from, to *member) bool {
	if !g.stateful(t.Subtopology) || !from.Assigned.Active.Has(t) || from.process == to.process {
		return false
	}
	return !g.Reports(to.ID).noOffsets && !g.hasCaughtUpReplica(to.process, t)
}

func (g *Group) stateful(subtopology string) bool {
	for i := range g.topology.Subtopologies {
		if s := &g.topology.Subtopologies[i]; s.SubtopologyID == subtopology {
			return len(s.StateChangelogTopics) > 0
		}
	}
	return false
}

// hasCaughtUpReplica reports whether a process has a replica of a task within the acceptable recovery lag.
func (g *Group) hasCaughtUpReplica(process string, t records.Task) bool {
	return slices.ContainsFunc(g.replicas.Get(t), func(id string) bool {
		return g.Members.Get(id).process == process && g.Reports(id).upToDate(t, g.settings.AcceptableLag)
	})
}

// warmedUp reports whether a member has a warm-up task that has caught up, so that the active task can move.
func (g *Group) warmedUp(m *member) bool {
	if g.GroupEpoch > g.TargetEpoch {
		return false // The pending target assignment will take it into account.
	}
	return slices.ContainsFunc(m.Assigned.Warmup, func(t records.Task) bool {
		return g.Target.Get(m.ID).Warmup.Has(t) && g.Reports(m.ID).upToDate(t, g.settings.AcceptableLag)
	})
}
