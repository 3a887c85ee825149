package topics

import (
	"errors"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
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

// consumersOf returns the groups that have committed offsets in topics. It finds only the groups that the
// user may describe.
func consumersOf(s *ops.Session, client *kadm.Client, topics []string) (*topicConsumers, error) {
	ctx := s.Context
	groups, err := client.ListGroups(ctx)
	if !partial(err) {
		return &topicConsumers{hidden: err}, ctx.Err()
	}
	found := &topicConsumers{of: map[string][]reader{}}
	if err != nil {
		found.gaps.add(reason{before: "Not all groups are known: " + err.Error()}, "")
	}
	var consumers, shares []string // the positions of share groups are asked for in another way
	for _, one := range groups.Sorted() {
		switch {
		case s.Lacks(acl.Describe, acl.Group(one.Group)):
			found.note(one, kerr.GroupAuthorizationFailed, nil, nil)
		case one.ProtocolType == "share":
			shares = append(shares, one.Group)
		default:
			consumers = append(consumers, one.Group)
		}
	}
	committed := client.FetchManyOffsets(ctx, consumers...)
	for _, name := range consumers {
		one := committed[name]
		reads := func(topic string) bool { return anyOffset(one.Fetched[topic]) }
		found.note(groups[name], one.Err, topics, reads)
	}
	if len(shares) > 0 { // none would mean all
		offsets, err := client.DescribeShareGroupOffsets(ctx, shares...)
		if err != nil {
			found.gaps.add(reason{before: "Not all share groups are known: " + err.Error()}, "")
		}
		for _, one := range offsets {
			reads := func(topic string) bool { return len(one.Offsets[topic]) > 0 }
			found.note(groups[one.Group], one.Err, topics, reads)
		}
	}
	for _, readers := range found.of {
		slices.SortFunc(readers, func(a, b reader) int { return strings.Compare(a.Group, b.Group) })
	}
	return found, ctx.Err()
}

// note adds a group to the topics that it reads, or to the gaps. One that was deleted meanwhile is neither.
func (r *topicConsumers) note(
	group kadm.ListedGroup, err error, topics []string, reads func(topic string) bool,
) {
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		r.gaps.add(reason{"Groups that may read too, and could not be asked: ", ": " + err.Error()}, group.Group)
	}
	for _, topic := range topics {
		if reads(topic) {
			r.of[topic] = append(r.of[topic], reader{group.Group, group.State})
		}
	}
}

func anyOffset(partitions map[int32]kadm.OffsetResponse) bool {
	for _, one := range partitions {
		if one.Err == nil && one.At >= 0 {
			return true
		}
	}
	return false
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
