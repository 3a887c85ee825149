package topics

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/internal/adminclient/access"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// reason is a sentence around the names of the topics, or groups, that it is about.
type reason struct{ before, after string }

// reasons say why things are unknown. One that is the same for several topics or groups is reported once.
type reasons struct {
	order  []reason
	topics map[reason][]string
}

func (r *reasons) add(why reason, topic string) {
	if r.topics == nil {
		r.topics = make(map[reason][]string)
	}
	if _, known := r.topics[why]; !known {
		r.order = append(r.order, why)
	}
	r.topics[why] = append(r.topics[why], topic)
}

// lines returns the sentences: "Records of orders, bills, refunds and 7 others are unknown: ...".
func (r *reasons) lines() []string {
	const named = 3
	lines := make([]string, len(r.order))
	for i, why := range r.order {
		names := r.topics[why]
		text := strings.Join(names[:min(len(names), named)], ", ")
		if len(names) > named {
			text += " and " + show.Counted(len(names)-named, "other", "others")
		}
		lines[i] = why.before + text + why.after
	}
	return lines
}

// noteUnknown says why the records, sizes or rates of topics are not known.
func (l *sample) noteUnknown(s *ops.Session, found []kadm.TopicDetail, described []Summary) {
	if l.hidden != nil && !isTenantRefusal(s, l.hidden) {
		s.Note("Sizes are unknown: %v", ops.Explain(l.hidden))
	}
	var all reasons
	for i := range described {
		one := &described[i]
		if one.Records == nil {
			all.add(reason{"Records of ", " are unknown: " + l.whyNoOffset(&found[i])}, one.Name)
		}
		if one.Bytes == nil && l.hidden == nil {
			all.add(reason{"Sizes of ", " are unknown: " + l.whyNoSize(&found[i])}, one.Name)
		}
		if one.Rate != nil && one.Rate.Bytes == nil && one.Bytes != nil {
			all.add(reason{"Bytes a second of ", " are unknown: old records went while that was measured"}, one.Name)
		}
	}
	for _, line := range all.lines() {
		s.Note("%s", line)
	}
}

// isTenantRefusal reports whether a member of a tenant was refused something of the cluster. That is meant
// to be so, and needs no note. A user who may not describe the cluster sees only its own tenants.
func isTenantRefusal(s *ops.Session, err error) bool {
	if !errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return false
	}
	own, err := new(access.ListTenants).Result(s)
	return err == nil && len(own) > 0
}

const leaderless = "a partition has no leader"

// whyNoOffset says why the first partition without offsets has none.
func (l *sample) whyNoOffset(topic *kadm.TopicDetail) string {
	for _, one := range topic.Partitions.Sorted() {
		for _, listed := range []kadm.ListedOffsets{l.starts, l.ends} {
			if offset(listed, topic.Topic, one.Partition) != nil {
				continue
			}
			answer, answered := listed.Lookup(topic.Topic, one.Partition)
			switch {
			case one.Leader < 0:
				return leaderless
			case answered && answer.Err != nil:
				return answer.Err.Error()
			}
			return l.whyNoResponse(one.Leader)
		}
	}
	return "the cluster does not say"
}

// whyNoSize says why the first partition without a size has none.
func (l *sample) whyNoSize(topic *kadm.TopicDetail) string {
	for _, one := range topic.Partitions.Sorted() {
		if l.size(one.Leader, topic.Topic, one.Partition) != nil {
			continue
		}
		if one.Leader < 0 {
			return leaderless
		}
		for _, folder := range l.sizes[one.Leader] {
			if folder.Err != nil {
				return fmt.Sprintf("node %d cannot read its disk: %v", one.Leader, folder.Err)
			}
		}
		return l.whyNoResponse(one.Leader)
	}
	return "the cluster does not say"
}

// whyNoResponse explains why a node has reported no value.
func (l *sample) whyNoResponse(node int32) string {
	at := slices.IndexFunc(l.shardErrors, func(one kadm.ShardError) bool { return one.Broker.NodeID == node })
	if at < 0 {
		return fmt.Sprintf("node %d does not say", node)
	}
	return fmt.Sprintf("node %d does not answer: %v", node, l.shardErrors[at].Err)
}

// usable records the brokers whose responses are missing, and reports whether the other responses can be
// used.
func (l *sample) usable(err error) bool {
	if some, is := errors.AsType[*kadm.ShardErrors](err); is {
		l.shardErrors = append(l.shardErrors, some.Errs...)
	}
	return partial(err)
}
