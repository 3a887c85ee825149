package history

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// A partition is skewed if it has skewFactor times the mean of its topic's other partitions, and enough
// traffic or data to matter.
const (
	skewFactor  = 3
	minSkewRate = 1 << 10 // bytes per second
	minSkewSize = 1 << 20
)

// mergeSummary adds up the reports. The notes are those about nodes without a report.
func (r Reader) mergeSummary(i *image.Image, reports []*report, notes []string) Summary {
	s := Summary{
		Topics: make(map[string]TopicSummary, i.TopicCount()), Groups: map[string]GroupSummary{}, Notes: notes,
	}
	cluster, oldest := r.MayDescribe(acl.Cluster), longestHistory(reports)
	r.mergeTopics(&s, i, reports, cluster)
	for _, one := range reports {
		if cluster {
			s.Nodes = append(s.Nodes, one.Current.Node)
		}
		if one.Current.Coverage < 1 && cmp.Or(one.Since, oldest.Latest) > oldest.Since+maxDelay {
			s.Notes = append(s.Notes, fmt.Sprintf("The rates lack node %d for a part of the last minute.", one.node))
		}
		if one.Current.GroupsLoading {
			s.Notes = append(s.Notes, fmt.Sprintf("Node %d is loading groups, whose lag is missing.", one.node))
		}
		if omitted := one.Current.GroupsOmitted; omitted > 0 {
			s.Notes = append(s.Notes, fmt.Sprintf("The lag lacks the %d idle groups of node %d.", omitted, one.node))
		}
		for _, group := range one.Current.Groups {
			old, twice := s.Groups[group.ID]
			if (!twice || math.IsNaN(old.Lag)) && r.MayDescribe(acl.Group(group.ID)) {
				s.Groups[group.ID] = r.summarizeGroup(group)
			}
		}
	}
	return s
}

// longestHistory returns the report of the node that has sampled for the longest time, or nil without any.
func longestHistory(reports []*report) (oldest *report) {
	for _, one := range reports {
		if oldest == nil || cmp.Or(one.Since, math.MaxInt64) < cmp.Or(oldest.Since, math.MaxInt64) {
			oldest = one
		}
	}
	return oldest
}

// summarizeGroup leaves out the topics that the user may not describe, as OffsetFetch does.
func (r Reader) summarizeGroup(group groupState) GroupSummary {
	s := GroupSummary{Consumed: group.Consumed, Trend: group.Trend, TopicLag: map[string]float64{}}
	if math.IsNaN(group.Lag) {
		s.Lag = unknown
	}
	for _, one := range group.Topics {
		if r.mayDescribeTopic(one.Topic) {
			s.Lag, s.TopicLag[one.Topic] = s.Lag+one.Lag, one.Lag
		} else {
			s.Consumed, s.Trend = unknown, unknown
		}
	}
	s.CatchUp = timeToUseUp(s.Lag, -s.Trend)
	return s
}

func (r Reader) mergeTopics(s *Summary, i *image.Image, reports []*report, withSizes bool) {
	var best float64
	for _, one := range reports {
		best = max(best, one.Current.Coverage)
	}
	sums := make(map[string]topicShare, i.TopicCount())
	for _, one := range reports {
		for _, share := range one.Current.Topics {
			sums[share.Key] = sums[share.Key].plus(share, one.Current.Coverage/best)
		}
	}
	allAnswered := len(reports) == len(i.Brokers())
	for topic := range i.Topics() {
		if !r.mayDescribeTopic(topic.Name) {
			continue
		}
		sum, sampled := sums[keyOf(topic.ID)]
		whole := sum.Led == len(topic.Partitions)
		if !sampled || best == 0 || !whole && !allAnswered {
			sum.Rates = Rates{unknown, unknown, unknown, unknown}
		}
		if !whole {
			sum.Records = unknown
		}
		if !whole || !withSizes {
			sum.Size = unknown
		}
		s.Topics[topic.Name] = TopicSummary{sum.Rates, sum.Size, sum.Records}
		if skew, skewed := skewOf(topic, sum); skewed && whole {
			s.Skewed = append(s.Skewed, skew)
		}
	}
	excess := func(s Skew) float64 { return s.Share * float64(s.Partitions) }
	slices.SortStableFunc(s.Skewed, func(a, b Skew) int { return cmp.Compare(excess(b), excess(a)) })
}

// plus adds the share of another node, whose rates have a weight as in mergeBucket.
func (t topicShare) plus(other topicShare, weight float64) topicShare {
	t.Led, t.Size, t.Records = t.Led+other.Led, t.Size+other.Size, t.Records+other.Records
	t.Largest.keepLarger(other.Largest)
	if weight > 0 {
		t.Rates.add(other.Rates, weight)
		t.Busiest.keepLarger(partitionValue{other.Busiest.Partition, weight * other.Busiest.Value})
	}
	return t
}

func (r *Rates) add(other Rates, weight float64) {
	r.BytesIn += weight * other.BytesIn
	r.BytesOut += weight * other.BytesOut
	r.RecordsIn += weight * other.RecordsIn
	r.RecordsOut += weight * other.RecordsOut
}

func skewOf(topic *image.Topic, sum topicShare) (Skew, bool) {
	count := len(topic.Partitions)
	check := func(metric Metric, top partitionValue, total, least float64) (Skew, bool) {
		return Skew{topic.Name, top.Partition, count, metric, top.Value, top.Value / total},
			top.Value >= max(least, skewFactor*(total-top.Value)/float64(count-1))
	}
	if count < 2 || topic.Internal() {
		return Skew{}, false
	}
	if skew, skewed := check(BytesIn, sum.Busiest, sum.Rates.BytesIn, minSkewRate); skewed {
		return skew, true
	}
	return check(Size, sum.Largest, sum.Size, minSkewSize)
}
