package topics

import (
	"strings"

	"github.com/chronik-go/chronik/internal/adminclient/groups"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// reader is a consumer group that has read from a topic.
type reader struct {
	Group string `json:"group"`
	State string `json:"state"` // as the cluster calls it: Stable, Empty
}

// topicConsumers lists the groups that consume some topics, as far as the user is authorized to know.
type topicConsumers struct {
	of     map[string][]reader // by topic
	hidden error               // why nothing is known
	gaps   reasons             // why there may be others
}

// consumersOf returns, for each topic, the groups that have offsets in it, subscribe to it or are assigned
// its partitions. It finds only the groups that the user may describe.
func consumersOf(s *ops.Session) (*topicConsumers, error) {
	all, err := groups.ListConsumers(s)
	found := &topicConsumers{of: map[string][]reader{}, hidden: err}
	if all.Unlisted != nil {
		found.gaps.add(reason{before: "Not all groups are known: " + all.Unlisted.Error()}, "")
	}
	for _, one := range all.Groups {
		if one.Err != nil {
			why := reason{"Groups that may read too, and could not be asked: ", ": " + one.Err.Error()}
			found.gaps.add(why, one.Group)
		}
		for _, topic := range one.Topics {
			found.of[topic] = append(found.of[topic], reader{one.Group, one.State})
		}
	}
	return found, s.Context.Err()
}

// in returns the groups of a topic for JSON output, or nil if they are unknown. If atLeast is set, the list
// may be incomplete.
func (r *topicConsumers) in(topic string) (readers []reader, atLeast bool) {
	if r.hidden != nil {
		return nil, false
	}
	return append([]reader{}, r.of[topic]...), len(r.gaps.order) > 0
}

// names writes the groups of a topic on one line, with a word for those that are at work: "billing (in use),
// audit". It is empty only if nobody reads the topic.
func (r *topicConsumers) names(topic string) string {
	if r.hidden != nil {
		return unknown
	}
	texts := make([]string, len(r.of[topic]))
	for i, one := range r.of[topic] {
		texts[i] = one.Group
		if one.State != "" && one.State != "Empty" && one.State != "Dead" {
			texts[i] += " (in use)"
		}
	}
	if len(r.gaps.order) > 0 {
		texts = append(texts, "maybe others")
	}
	return strings.Join(texts, ", ")
}

// noteGaps says why groups may be missing.
func (r *topicConsumers) noteGaps(s *ops.Session) {
	if r.hidden != nil {
		s.Note("Who reads is unknown: %v", ops.Explain(r.hidden))
	}
	for _, line := range r.gaps.lines() {
		s.Note("%s", line)
	}
}
