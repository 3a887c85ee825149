package admin

import (
	"regexp"
	"slices"
	"strings"
)

// Alarm is one cause of trouble with all that follows from it. Its texts are clauses that begin in lower
// case and have no full stop.
type Alarm struct {
	// Key identifies the cause, such as "unreachable/3". It stays the same while the consequences change.
	Key          string   `json:"key"`
	Text         string   `json:"text"`
	Consequences []string `json:"consequences,omitempty"`
	Advice       string   `json:"advice,omitempty"`
	Nodes        []int32  `json:"nodes,omitempty"` // the nodes to look at, if they are known
}

// String returns the whole alarm as one sentence.
func (a Alarm) String() string {
	parts := append([]string{a.Text}, a.Consequences...)
	if a.Advice != "" {
		parts = append(parts, a.Advice)
	}
	return strings.Join(parts, "; ")
}

// reportedKey is the key prefix of alarms that a component reports as a finished sentence. All other alarms
// are derived from the fields of the statuses.
const reportedKey = "reported/"

// MergeAlarms returns one alarm for each cause that the statuses of one or more nodes show. Nil statuses are
// skipped. A reassignment in progress is no alarm, and neither is a failed node that has been replaced.
func MergeAlarms(statuses ...*Status) []Alarm {
	d := diagnosis{statuses: slices.DeleteFunc(slices.Clone(statuses), func(s *Status) bool { return s == nil })}
	if len(d.statuses) == 0 {
		return nil
	}
	d.findUnreadyNodes()
	d.findUnreachableNodes()
	d.findLearners()
	d.explainController()
	d.explainPartitions()
	d.explainObstacles()
	for _, s := range d.statuses {
		for _, text := range s.reportedProblems() {
			d.add(Alarm{Key: reportedKey + text, Text: text})
		}
	}
	alarms := make([]Alarm, len(d.alarms))
	for i, one := range d.alarms {
		alarms[i] = *one
	}
	return alarms
}

// findProblems returns one sentence for each alarm of the status. The result is never nil.
func (s *Status) findProblems() []string {
	found := []string{}
	for _, one := range MergeAlarms(s) {
		found = append(found, one.String())
	}
	return found
}

// derivedProblem matches the sentences that versions without alarms derive from the fields of their status.
var derivedProblem = regexp.MustCompile(`^(the metadata has no leader|the link to node \d+ |` +
	`node \d+ (takes no records|does not serve|is expected but|cannot be reached from|has no vote)|` +
	`\d+ (partitions have no leader|partitions are under-replicated|replicas on node \d+ were given up))`)

// reportedProblems returns the problems that a diagnosis cannot derive. A status that was decoded from JSON
// has them among its alarms or, if the node runs a version without alarms, among its problems.
func (s *Status) reportedProblems() (found []string) {
	switch {
	case len(s.Alarms) > 0:
		for _, one := range s.Alarms {
			if strings.HasPrefix(one.Key, reportedKey) {
				found = append(found, one.Text)
			}
		}
		return found
	case len(s.Problems) > 0:
		found = slices.DeleteFunc(slices.Clone(s.Problems), derivedProblem.MatchString)
		for _, obstacle := range s.Obstacles {
			found = slices.DeleteFunc(found, func(text string) bool { return text == obstacle.Text })
		}
		return found
	}
	return slices.Concat(s.DamageProblems, s.bucketProblems(), s.DriftProblems, s.AccessProblems,
		s.Registry.problems())
}
