package events

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// MaxLimit is the most events that a query returns.
const MaxLimit = 5000

// Query selects events. Its zero fields select all.
type Query struct {
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
	Topic string    `json:"topic,omitempty"`
	Group string    `json:"group,omitempty"`
	Node  *int32    `json:"node,omitempty"`
	Kinds []Kind    `json:"kinds,omitempty"`
	Limit int       `json:"limit,omitempty"` // of the newest events; at most MaxLimit
}

// Report answers a Query.
type Report struct {
	Events []Event `json:"events"` // the oldest first
	// Gaps has a clause for each reason why events may be missing.
	Gaps []string `json:"gaps,omitempty"`
	// HasOlder says that Query.Limit has left out older events.
	HasOlder bool `json:"has_older,omitempty"`
}

// Check returns an error if the query could select nothing by mistake.
func (q *Query) Check() error {
	for _, kind := range q.Kinds {
		if kind.Define().Kind == "" {
			return fmt.Errorf("there is no kind %.100q; docs/reference/events.md lists them", kind)
		}
	}
	switch {
	case q.Node != nil && *q.Node < 0:
		return fmt.Errorf("%d is no id of a node", *q.Node)
	case strings.ContainsAny(q.Topic, "*?[,"):
		return fmt.Errorf("%.100q is no name of a topic; events are selected by one name", q.Topic)
	case !q.Until.IsZero() && q.Until.Before(q.Since):
		return fmt.Errorf("the end is before the beginning, which is %s", q.Since.Format(time.RFC3339))
	}
	return nil
}

// KindsOf returns the kinds with some names, which may be separated by commas too.
func KindsOf(names ...string) (kinds []Kind) {
	for name := range strings.FieldsSeq(strings.ReplaceAll(strings.Join(names, " "), ",", " ")) {
		kinds = append(kinds, Kind(strings.ToLower(name)))
	}
	return kinds
}

// Matches reports whether the query selects an event. An event with a truncated list may be about any name.
func (q *Query) Matches(e *Event) bool {
	has := func(names []string, name string) bool {
		return name == "" || slices.Contains(names, clip(name, maxNameBytes)) || e.Truncated && len(names) > 0
	}
	return !e.Time.Before(q.Since) && (q.Until.IsZero() || !e.Time.After(q.Until)) &&
		(len(q.Kinds) == 0 || slices.Contains(q.Kinds, e.Kind)) &&
		(q.Node == nil || slices.Contains(e.Nodes, *q.Node)) &&
		has(e.Groups, q.Group) && (has(e.Topics, q.Topic) || e.Phase != "" && mentions(e.Text+" "+e.Cause, q.Topic))
}

// mentions reports whether a text has the name of a topic, or of one of its partitions, as a word.
func mentions(text, topic string) bool {
	words := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" ,:;()", r) })
	return slices.ContainsFunc(words, func(word string) bool {
		return word == topic || strings.TrimRight(word, "0123456789") == topic+"-"
	})
}

// MaxEvents returns the limit that is in effect.
func (q *Query) MaxEvents() int {
	if q.Limit <= 0 {
		return MaxLimit
	}
	return min(q.Limit, MaxLimit)
}

// Keep orders the events of a report, and drops the older ones beyond a limit.
func (r *Report) Keep(limit int) {
	slices.SortStableFunc(r.Events, func(a, b Event) int { return a.Time.Compare(b.Time) })
	if excess := len(r.Events) - limit; excess > 0 {
		r.Events, r.HasOlder = r.Events[excess:], true
	}
}

// sameTime is by how much the times may differ at which several nodes notice the same thing.
const sameTime = 15 * time.Second

// Merge makes one timeline of the events that the nodes have. The copies of an event become one, and so do
// the accounts that several nodes give of the same thing.
func Merge(all []Event) (merged []Event) {
	slices.SortStableFunc(all, func(a, b Event) int {
		return cmp.Or(a.Time.Compare(b.Time), slices.Compare(a.SeenBy, b.SeenBy))
	})
	earlier := map[string][]int{} // indexes in merged
	for _, e := range all {
		identity, isShared := e.identity(), e.Kind.Define().IsSeenByAll()
		candidates := slices.DeleteFunc(earlier[identity], func(at int) bool {
			return e.Time.Sub(merged[at].Time) > sameTime
		})
		same := slices.IndexFunc(candidates, func(at int) bool {
			if e.Kind.Define().Traits&OfTopics != 0 && !sharesName(merged[at].Topics, e.Topics) {
				return false
			}
			if isShared {
				return !slices.ContainsFunc(e.SeenBy, func(node int32) bool {
					return slices.Contains(merged[at].SeenBy, node)
				})
			}
			return merged[at].Time.Equal(e.Time) && slices.Equal(merged[at].SeenBy, e.SeenBy)
		})
		if same < 0 {
			earlier[identity], merged = append(candidates, len(merged)), append(merged, e.bounded())
			continue
		}
		first := &merged[candidates[same]]
		earlier[identity], first.Count = candidates, max(first.Count, e.Count)
		first.addSubjects(&e)
	}
	return merged
}
