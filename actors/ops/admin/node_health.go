package admin

import (
	"errors"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/raftactor/health"
)

// maxHarmlessLapses is how often a node may be unhealthy before its probation is a problem.
const maxHarmlessLapses = 2

var errUnfit = errors.New("the node is unhealthy")

// CheckFit returns an error if the clients of a node should use another one. A full disk is left to
// janitor.Space, which knows sooner. The error names no actor, since /readyz is public and paths have topics.
func CheckFit(node *health.Node) error {
	// A disk that is known to be slow completes its writes, however long each one takes.
	isSlow := slices.ContainsFunc(node.Causes, func(c health.Cause) bool { return c.Kind == health.DiskSlow })
	for _, cause := range node.Causes {
		hangs := cause.Kind == health.DiskHangs && !isSlow
		if hangs || cause.Grade >= health.Impaired && cause.Kind != health.DiskFull {
			return fmt.Errorf("%w (%s); cluster status says more", errUnfit, cause.Kind)
		}
	}
	return nil
}

// SetReady stores the result of Options.Ready.
func (s *Status) SetReady(err error) {
	if s.Ready, s.NotReady, s.unfit = err == nil, "", errors.Is(err, errUnfit); err != nil {
		s.NotReady = err.Error()
	}
}

func isWarning(cause health.Cause) bool {
	return cause.Kind == health.Paused || cause.Kind == health.Restarted
}

// tolerance says why a cause does not have its usual effect, if it does not.
func tolerance(cause health.Cause) string {
	switch {
	case cause.Tolerated == "":
		return ""
	case cause.Grade >= health.Impaired:
		return "it does not exit, because " + cause.Tolerated
	}
	return "it keeps its leaderships and does not exit, because " + cause.Tolerated
}

func (d *diagnosis) findUnhealthyNodes() {
	hasSpace := !d.status.Disk.Full && len(d.status.fullDisks()) == 0
	for _, node := range d.status.Health {
		for _, cause := range node.Causes {
			hasSpaceAgain := cause.Kind == health.DiskFull && node.ID == d.status.NodeID && hasSpace
			if !isWarning(cause) && !hasSpaceAgain {
				d.addCause(node.ID, cause)
			}
		}
	}
}

func (d *diagnosis) addCause(node int32, cause health.Cause) {
	isLink := cause.Kind == health.LinkBroken || cause.Kind == health.CutOff
	if outages := naming(d.outages, node); isLink && len(outages) > 0 {
		d.explain(outages, Alarm{Text: fmt.Sprintf("node %d %s", node, cause.Text), Cost: Degraded})
		return
	}
	alarm := d.addForNode(events.Kind(cause.Kind), node, cause.Text)
	if alarm.Cost == "" { // A newer version may know more causes.
		alarm.Cost, alarm.Advice = Degraded, "read its log"
	}
	if reason := tolerance(cause); reason != "" {
		alarm.Consequences = append(alarm.Consequences, reason)
	}
	if cause.Kind == health.DiskSlow {
		alarm.AllowsRestart = cause.Tolerated != ""
	} else if cause.Grade == health.Stalled || cause.Tolerated != "" || cause.Kind == health.DiskFull {
		alarm.Cost = d.costOfStall(node)
	}
	if cause.Grade == health.Stalled {
		d.outages = append(d.outages, alarm)
	}
}

// costOfStall returns the cost of a node that acknowledges no records.
func (d *diagnosis) costOfStall(node int32) Cost {
	if slices.ContainsFunc(d.status.Nodes, func(n NodeStatus) bool { return n.ID == node && n.Leaders > 0 }) {
		return Outage
	}
	return Degraded
}

// isOnProbation ignores a node without peers, whose probation has no effect.
func (s *Status) isOnProbation(node health.Node) bool {
	return node.Grade == health.OnProbation && node.Reach == health.Linked && len(s.Health) > 1
}

// observedAlarms returns what a node may not know of itself, such as that it was frozen.
func (s *Status) observedAlarms() (alarms []Alarm) {
	for _, node := range s.Health {
		isUp := func(link LinkStatus) bool { return link.Node == node.ID && link.State == LinkUp }
		if node.CannotDial && slices.ContainsFunc(s.Links, isUp) {
			alarms = append(alarms, AlarmOf(events.LinkBroken, node.ID).For(
				fmt.Sprintf("node %d answers node %d, but cannot connect to it", node.ID, s.NodeID))...)
		}
		mayLead := node.Grade == health.Healthy && node.Reach == health.Linked && node.Probation > 0
		if (s.isOnProbation(node) || mayLead) && node.Lapses > maxHarmlessLapses {
			consequence := "it gets no leaderships during its probation"
			if mayLead {
				consequence = "it may lead during its probation, because too few other nodes are healthy"
			}
			alarm := AlarmOf(events.Probation, node.ID)
			alarm.Consequences = []string{consequence}
			alarms = append(alarms,
				alarm.For(fmt.Sprintf("node %d has been unhealthy or frozen again and again", node.ID))...)
		}
	}
	return alarms
}

// MissesNews reports whether a node's own view of leaders and replicas may be outdated.
func MissesNews(node health.Node) bool {
	return node.Grade == health.Stalled || node.Grade == health.PartlyLinked
}

// MissesNews reports the same of the node of the status.
func (s *Status) MissesNews() bool { return len(s.Health) > 0 && MissesNews(s.Health[0]) }

func (s *Status) healthWarnings() (warnings []string) {
	for _, node := range s.Health {
		for _, cause := range node.Causes {
			if isWarning(cause) {
				warning := Alarm{Text: fmt.Sprintf("node %d %s", node.ID, cause.Text), Advice: tolerance(cause)}
				warnings = append(warnings, warning.String())
			}
		}
		if s.isOnProbation(node) && node.Lapses <= maxHarmlessLapses {
			warnings = append(warnings, fmt.Sprintf(
				"node %d has recovered from a fault, and gets its leaderships back after a probation", node.ID))
		}
	}
	return warnings
}
