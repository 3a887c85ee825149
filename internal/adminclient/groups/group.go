package groups

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
)

// Group types, as ListGroups reports them. Older brokers report none.
const (
	classicType  = "classic"
	consumerType = "consumer"
	shareType    = "share"
	streamsType  = "streams"
)

// Group is the description of a group. Unknown values are nil.
type Group struct {
	Name           string      `json:"name"`
	Type           string      `json:"type"`
	State          string      `json:"state"`
	Assignor       string      `json:"assignor,omitempty"`
	Coordinator    int32       `json:"coordinator"`
	Lag            *int64      `json:"lag"`
	LagAtLeast     bool        `json:"lag_at_least,omitempty"` // Lag lacks some partitions
	TimeLag        *float64    `json:"lag_seconds"`
	TimeLagAtLeast bool        `json:"lag_seconds_at_least,omitempty"` // not all partitions could be looked at
	Members        []Member    `json:"members"`
	Positions      []*Position `json:"partitions"`
	NothingToRead  bool        `json:"nothing_to_read,omitempty"` // It is true of each partition with lag.
	Reasons        []Reason    `json:"reasons"`                   // why the group does not advance
	Unchecked      []string    `json:"unchecked,omitempty"`       // why there may be further reasons
	unknown        int         // partitions that the lag lacks

	subscribed []string // the topics of the members, until measureLag has made positions for them
	membersErr error    // why the members and their subscriptions are unknown
	offsetsErr error    // why the committed offsets are unknown
	topicsErr  error    // why the partitions of one of its topics are unknown
}

// Member is a client in a group.
type Member struct {
	ID         string             `json:"id"`
	Instance   string             `json:"instance,omitempty"`
	Client     string             `json:"client"`
	Host       string             `json:"host"`
	Partitions map[string][]int32 `json:"partitions"` // by topic
	subscribed []string
}

// Position holds a group's committed offset and lag in one partition, and the member that it is assigned to.
type Position struct {
	Topic     string   `json:"topic"`
	Partition int32    `json:"partition"`
	Offset    *int64   `json:"position"` // of the next record that the group reads
	Start     *int64   `json:"start"`
	End       *int64   `json:"end"`
	Lag       *int64   `json:"lag"`
	TimeLag   *float64 `json:"lag_seconds"` // age of the next record
	Member    string   `json:"member,omitempty"`
	// NothingToRead says that the lag is only transaction markers, and aborted or compacted records.
	NothingToRead bool `json:"nothing_to_read,omitempty"`

	failed     bool // it is unknown whether the group has an offset here
	leaderless bool
	first      int64 // the offset of the next record, if measureTimeLag has found it
}

// Name returns the instance id of a static member, and otherwise the member id.
func (m Member) Name() string { return cmp.Or(m.Instance, m.ID) }

// sortedAssignment converts an assignment to sorted partition numbers by topic.
func sortedAssignment(set kadm.TopicsSet) map[string][]int32 {
	partitions := make(map[string][]int32, len(set))
	for topic, numbers := range set {
		for number := range numbers {
			partitions[topic] = append(partitions[topic], number)
		}
		slices.Sort(partitions[topic])
	}
	return partitions
}

// topics returns the topics that the group has positions in or subscribes to, sorted.
func (g *Group) topics() []string {
	names := slices.Clone(g.subscribed)
	for i, one := range g.Positions {
		if i == 0 || one.Topic != g.Positions[i-1].Topic {
			names = append(names, one.Topic)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// incomplete reports whether the group may have lag that is not counted.
func (g *Group) incomplete() bool {
	return g.unknown > 0 || cmp.Or(g.membersErr, g.offsetsErr, g.topicsErr) != nil
}

// sum adds up the partitions. A sum that lacks some of them is a lower bound, or unknown if it would be 0.
func (g *Group) sum() {
	for _, one := range g.Positions {
		if one.Lag == nil {
			g.unknown++
			continue
		}
		g.Lag = new(*one.Lag + valueOr(g.Lag, 0))
		switch {
		case one.TimeLag != nil:
			g.TimeLag = new(max(*one.TimeLag, valueOr(g.TimeLag, 0)))
		default:
			g.TimeLagAtLeast = true
		}
	}
	g.Lag, g.LagAtLeast = lowerBound(g.Lag, g.incomplete())
	g.NothingToRead = valueOr(g.Lag, 0) > 0 && !g.LagAtLeast &&
		!slices.ContainsFunc(g.Positions, (*Position).hasUnread)
	g.TimeLag, g.TimeLagAtLeast = lowerBound(g.TimeLag, g.TimeLagAtLeast || g.incomplete())
}

func lowerBound[T int64 | float64](sum *T, incomplete bool) (value *T, atLeast bool) {
	if incomplete && valueOr(sum, 0) == 0 {
		return nil, false
	}
	return sum, incomplete
}

func valueOr[T any](known *T, otherwise T) T {
	if known == nil {
		return otherwise
	}
	return *known
}
