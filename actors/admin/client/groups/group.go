package groups

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
)

// Group types, as ListGroups reports them. Older brokers report none.
const (
	classicType  = "classic"
	consumerType = "consumer"
	shareType    = "share"
)

// group is the description of a group. Unknown values are nil.
type group struct {
	Name        string      `json:"name"`
	Type        string      `json:"type"`
	State       string      `json:"state"`
	Assignor    string      `json:"assignor,omitempty"`
	Coordinator int32       `json:"coordinator"`
	Lag         *int64      `json:"lag"`
	Behind      *float64    `json:"lag_seconds"`
	AtLeast     bool        `json:"lag_seconds_at_least,omitempty"` // not all partitions could be looked at
	Members     []member    `json:"members"`
	Positions   []*position `json:"partitions"`
	unknown     int         // partitions that the lag lacks
}

// member is a client in a group.
type member struct {
	ID         string             `json:"id"`
	Instance   string             `json:"instance,omitempty"`
	Client     string             `json:"client"`
	Host       string             `json:"host"`
	Partitions map[string][]int32 `json:"partitions"` // by topic
}

// position holds a group's committed offset and lag in one partition, and the member that it is assigned to.
type position struct {
	Topic     string   `json:"topic"`
	Partition int32    `json:"partition"`
	Offset    *int64   `json:"position"` // of the next record that the group reads
	Start     *int64   `json:"start"`
	End       *int64   `json:"end"`
	Lag       *int64   `json:"lag"`
	Behind    *float64 `json:"lag_seconds"` // age of the next record
	Member    string   `json:"member,omitempty"`
}

func sortByName(groups []*group) {
	slices.SortFunc(groups, func(a, b *group) int { return cmp.Compare(a.Name, b.Name) })
}

// name is what people call a member by.
func (m *member) name() string {
	if m.Instance != "" {
		return m.Instance
	}
	return m.ID
}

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

// Ranges formats sorted partition numbers as ranges: 0-3,7.
func Ranges(sorted []int32) string {
	var parts []string
	for first := 0; first < len(sorted); {
		last := first
		for last+1 < len(sorted) && sorted[last+1] == sorted[last]+1 {
			last++
		}
		part := fmt.Sprint(sorted[first])
		if last > first {
			part = fmt.Sprintf("%d-%d", sorted[first], sorted[last])
		}
		parts, first = append(parts, part), last+1
	}
	return strings.Join(parts, ",")
}

// topics returns the topics that the group has a position in or reads.
func (g *group) topics() []string {
	var names []string
	for _, one := range g.Positions {
		names = append(names, one.Topic)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// sum adds up the partitions.
func (g *group) sum() {
	for _, one := range g.Positions {
		if one.Lag == nil {
			g.unknown++
			continue
		}
		g.Lag = new(*one.Lag + valueOr(g.Lag, 0))
		switch {
		case one.Behind != nil:
			g.Behind = new(max(*one.Behind, valueOr(g.Behind, 0)))
		default:
			g.AtLeast = true
		}
	}
	g.AtLeast = g.AtLeast && g.Behind != nil
}

func valueOr[T any](known *T, otherwise T) T {
	if known == nil {
		return otherwise
	}
	return *known
}
