package streams

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/coordinator/groups/sticky"
	"github.com/chronik-go/chronik/internal/evidence"
)

// advance applies a member's heartbeat, bumps the group epoch if necessary, and reconciles the member one
// step towards its target assignment. It returns the updated member.
//
// A member that has missed a response is not reconciled until it has learned its current epoch. The
// coordinator accepts only the current and the previous epoch, so a second lost response would get the member
// fenced.
func (g *Group) advance(now time.Time, from admitted, next *member, topology *records.Topology,
	r *kmsg.StreamsGroupHeartbeatRequest, p *plan,
) *member {
	if g.Size() == 0 {
		g.delayUntil, g.shutdown = now.Add(g.settings.Delay), ""
	}
	g.Update(from, next, !next.sameMetadata(from.Member))
	if topology != g.topology {
		g.topology = topology
		g.Write(records.StreamsTopologyKind, "", records.StreamsTopologyValue(topology))
	}
	g.recordOwned(r, next)
	joins := from.IsNew && from.Replaces == nil
	if joins {
		g.NoteCause(g.GroupEpoch, next.Identify(), evidence.Joined, nil)
	} else if !next.sameAssignorInput(from.Member) {
		g.NoteCause(g.GroupEpoch, next.Identify(), evidence.Rejoined, nil)
	}
	g.refresh(p, joins || !next.sameAssignorInput(from.Member) || g.warmedUp(next))
	g.undone = false
	g.maybeUpdateTarget(now, p)
	m := next
	if !from.Missed {
		m = g.reconcile(next, ownedBy(r))
	}
	if r.MemberEpoch == 0 {
		g.Reports(m.ID).acked = nil
	}
	g.UpdateAssignment(next, m, from.IsNew)
	return m
}

// refresh begins the next epoch if bump is set, or if the topics of the topology or the configs have changed.
func (g *Group) refresh(p *plan, bump bool) {
	validated := int32(-1)
	if p.tasks != nil {
		validated = g.topology.Epoch
	}
	configs := g.settings.configs()
	if !bump && p.hash == g.hash && validated == g.validated && maps.Equal(configs, g.configs) {
		return
	}
	g.GroupEpoch = max(g.GroupEpoch, membership.EmptyEpoch) + 1
	g.hash, g.validated, g.configs = p.hash, validated, configs
	g.writeEpoch()
}

func (g *Group) writeEpoch() {
	g.Write(records.StreamsEpochKind, "", records.StreamsEpochValue(&records.StreamsEpoch{
		Epoch: g.GroupEpoch, Hash: g.hash, Validated: g.validated, Configs: g.configs,
	}))
}

// configs are the configs that assignments depend on, by their names in the log.
func (s *Settings) configs() map[string]string {
	configs := map[string]string{"num.standby.replicas": strconv.Itoa(s.Standbys)}
	if len(s.Tags) > 0 {
		configs["rack.aware.assignment.tags"] = strings.Join(s.Tags, ",")
	}
	return configs
}

// assignmentDelay returns the time until the next target assignment may be computed.
func (g *Group) assignmentDelay(now time.Time) time.Duration {
	next := g.delayUntil
	if again := g.assignedAt.Add(g.settings.Interval); !g.assignedAt.IsZero() && again.After(next) {
		next = again
	}
	return max(0, next.Sub(now))
}

// maybeUpdateTarget computes the target assignment for the current group epoch if it is missing and due.
func (g *Group) maybeUpdateTarget(now time.Time, p *plan) {
	if g.GroupEpoch <= g.TargetEpoch || g.Size() == 0 || g.assignmentDelay(now) > 0 {
		return
	}
	target := map[string]records.Roles{} // stays empty while topics are missing
	if p.tasks != nil {
		target = g.staged(sticky.Assign(g.assignorInput(p)))
	}
	g.UpdateTarget(target)
	g.assignedAt = now
	g.Write(records.StreamsTargetEpochKind, "", records.StreamsTargetEpochValue(g.GroupEpoch, now.UnixMilli()))
}

// assignorInput returns the group as input for the sticky assignor.
func (g *Group) assignorInput(p *plan) sticky.Group {
	in := sticky.Group{Standbys: g.settings.Standbys, Tags: g.settings.Tags}
	for i := range g.topology.Subtopologies {
		s := &g.topology.Subtopologies[i]
		in.Parts = append(in.Parts, sticky.Part{
			Subtopology: s.SubtopologyID, Tasks: p.tasks[s.SubtopologyID], Stateful: len(s.StateChangelogTopics) > 0,
		})
	}
	for id, m := range g.Members.All() {
		one := sticky.Member{ID: id, Process: m.process, Tags: m.tags, Previous: g.Target.Get(id)}
		one.TaskOffsets = maps.Clone(g.Reports(id).offsets)
		for _, t := range m.Assigned.Replicas() {
			if one.TaskOffsets == nil {
				one.TaskOffsets = map[records.Task]int64{}
			}
			one.TaskOffsets[t] = max(one.TaskOffsets[t], 0)
		}
		in.Members = append(in.Members, one)
	}
	return in
}

// inOrder returns a topology with its subtopologies in the order of their ids.
func inOrder(t *records.Topology) *records.Topology {
	c := *t
	c.Subtopologies = slices.Clone(t.Subtopologies)
	slices.SortFunc(c.Subtopologies, func(a, b kmsg.StreamsGroupHeartbeatRequestTopologySubtopology) int {
		return strings.Compare(a.SubtopologyID, b.SubtopologyID)
	})
	return &c
}
