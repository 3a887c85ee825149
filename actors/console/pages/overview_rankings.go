package pages

import (
	"cmp"
	"math"
	"slices"

	"github.com/chronik-go/chronik/actors/console/history"
)

// rankedRows is how many rows each ranking of the overview has.
const rankedRows = 5

func topRows[T any](rows []T) []T { return rows[:min(len(rows), rankedRows)] }

// lagRanking has the groups that are furthest behind.
type lagRanking struct {
	List    list[laggingGroup]
	Total   float64 // This is the sum of the lags that are known.
	Groups  int
	Unknown int  // This many groups have an unknown lag.
	Partial bool // Total is only a lower bound.
}

type laggingGroup struct {
	Name string
	history.GroupSummary
}

func (v *pageRequest) rankGroups(summary *history.Summary) lagRanking {
	ranking := lagRanking{Groups: len(summary.Groups)}
	var rows []laggingGroup
	for name, group := range summary.Groups {
		if math.IsNaN(group.Lag) {
			ranking.Unknown++
		} else if group.Lag > 0 {
			ranking.Total += group.Lag
			rows = append(rows, laggingGroup{name, group})
		}
	}
	ranking.Partial = ranking.Unknown > 0 || len(summary.Notes) > 0
	slices.SortFunc(rows, func(a, b laggingGroup) int {
		return cmp.Or(cmp.Compare(b.Lag, a.Lag), cmp.Compare(a.Name, b.Name))
	})
	ranking.List = tableOf(v, "groups", topRows(rows),
		textColumn("name", "Group", func(g laggingGroup) string { return g.Name }),
		numberColumn("lag", "Lag", func(g laggingGroup) float64 { return g.Lag }).byDefault(),
		numberColumn("trend", "Trend", func(g laggingGroup) float64 { return g.Trend }).left(),
	)
	return ranking
}

// Outlook says whether the group is catching up.
func (g laggingGroup) Outlook() stateLabel {
	switch {
	case math.IsNaN(g.Trend):
		return stateLabel{"not known yet", "dim"}
	case g.Consumed == 0 && g.Trend > 0:
		return stateLabel{"not consuming, +" + rateText(g.Trend) + "/s", "bad"}
	case g.Consumed == 0:
		return stateLabel{"not consuming", "odd"}
	case g.Trend > 0:
		return stateLabel{"falling behind, +" + rateText(g.Trend) + "/s", "odd"}
	case g.CatchUp > 0:
		return stateLabel{"catching up, " + lengthText(math.Ceil(g.CatchUp.Seconds())) + " left", "good"}
	}
	return stateLabel{"steady", "dim"}
}

// topicRanking has the topics with the most bytes in and out.
type topicRanking struct {
	List    list[busyTopic]
	Partial bool // The throughput of some topics is unknown.
}

type busyTopic struct {
	Name string
	history.Rates
}

// rankTopics ranks those topics of the summary that are keys of topics.
func (v *pageRequest) rankTopics(summary *history.Summary, topics map[string]int) (ranking topicRanking) {
	var rows []busyTopic
	for name := range topics {
		topic, sampled := summary.Topics[name]
		if bytes := topic.BytesIn + topic.BytesOut; !sampled || math.IsNaN(bytes) {
			ranking.Partial = true
		} else if bytes > 0 {
			rows = append(rows, busyTopic{name, topic.Rates})
		}
	}
	slices.SortFunc(rows, func(a, b busyTopic) int {
		return cmp.Or(cmp.Compare(b.BytesIn+b.BytesOut, a.BytesIn+a.BytesOut), cmp.Compare(a.Name, b.Name))
	})
	ranking.List = tableOf(v, "topics", topRows(rows),
		textColumn("name", "Topic", func(t busyTopic) string { return t.Name }),
		numberColumn("records-in", "Records in/s", func(t busyTopic) float64 { return t.RecordsIn }),
		numberColumn("bytes-in", "Bytes in/s", func(t busyTopic) float64 { return t.BytesIn }),
		numberColumn("bytes-out", "Bytes out/s", func(t busyTopic) float64 { return t.BytesOut }),
	)
	return ranking
}

type skewedPartition struct{ history.Skew }

// Percent returns the partition's share of its topic.
func (s skewedPartition) Percent() float64 { return math.Round(100 * s.Share) }

// Factor returns the ratio of the partition's value to the mean of its topic's partitions.
func (s skewedPartition) Factor() float64 { return s.Share * float64(s.Partitions) }

// BySize reports whether the skew is in the stored bytes rather than in the incoming ones.
func (s skewedPartition) BySize() bool { return s.Metric == history.Size }

func (v *pageRequest) rankSkew(summary *history.Summary) list[skewedPartition] {
	var rows []skewedPartition
	for _, skew := range topRows(summary.Skewed) {
		rows = append(rows, skewedPartition{skew})
	}
	return tableOf(v, "skew", rows,
		textColumn("name", "Partition", func(s skewedPartition) string { return s.Topic }),
		numberColumn("share", "Share of its topic", skewedPartition.Percent).left(),
		numberColumn("factor", "Times the mean", skewedPartition.Factor),
	)
}
