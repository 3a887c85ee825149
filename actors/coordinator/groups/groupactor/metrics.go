package groupactor

import (
	"strings"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/kit"
)

// Metrics are the metrics of all groups that this node coordinates. Operators rely on the names. A nil
// *Metrics records nothing. Groups and members are counted on request, from what the groups publish.
type Metrics struct {
	rebalances *prometheus.CounterVec
	groups     *groupCollector
}

// NewMetrics returns the metrics of a node.
func NewMetrics(registerer prometheus.Registerer) *Metrics {
	return &Metrics{
		rebalances: kit.Registered(registerer, prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "chronik_group_rebalances_total",
			Help: "Rebalances of the groups coordinated here, by protocol.",
		}, []string{"protocol"})),
		groups: kit.Registered(registerer, &groupCollector{
			groups: prometheus.NewDesc("chronik_groups", "Groups coordinated here, by protocol and state.",
				[]string{"protocol", "state"}, nil),
			members: prometheus.NewDesc("chronik_group_members",
				"Members of the groups coordinated here, by protocol.", []string{"protocol"}, nil),
		}),
	}
}

func (m *Metrics) rebalanced(protocol string) {
	if m != nil {
		m.rebalances.WithLabelValues(protocol).Inc()
	}
}

// AddGroup includes a group, with the address of its actor, in the metrics.
func (m *Metrics) AddGroup(listing *atomic.Pointer[Summary], group kit.Address) {
	if m != nil {
		m.groups.listings.Store(listing, &Source{Actor: group})
	}
}

// AddIdleGroup includes a group without an actor in the metrics. It replaces the entry of the same listing.
func (m *Metrics) AddIdleGroup(listing *atomic.Pointer[Summary], coordinator kit.Address, idle *Idle) {
	if m == nil {
		return
	}
	source := &Source{Actor: coordinator}
	source.idle.Store(idle)
	if former, replaced := m.groups.listings.Swap(listing, source); replaced {
		former.(*Source).idle.Store(idle)
	}
}

// Source says where the offsets of a group are.
type Source struct {
	Actor kit.Address // of the group, which answers ReadOffsets; for an idle group, of its coordinator
	idle  atomic.Pointer[Idle]
}

// Idle returns the group as data, or nil while it has its actor. It is set before a retired actor stops.
func (s *Source) Idle() *Idle { return s.idle.Load() }

// RemoveGroup removes a group from the metrics.
func (m *Metrics) RemoveGroup(listing *atomic.Pointer[Summary]) {
	if m != nil {
		m.groups.listings.Delete(listing)
	}
}

// RemoveGroupsOf removes all groups of a coordinator from the metrics.
func (m *Metrics) RemoveGroupsOf(coordinator kit.Address) {
	if m == nil {
		return
	}
	prefix := coordinator.ID() + "/"
	for listing, source := range m.groups.listings.Range {
		if actor := source.(*Source).Actor; actor == coordinator || strings.HasPrefix(actor.ID(), prefix) {
			m.groups.listings.Delete(listing)
		}
	}
}

// Each calls fn with the summary and source of each group that this node coordinates, in no particular order.
func (m *Metrics) Each(fn func(*Summary, *Source)) {
	if m == nil {
		return
	}
	m.groups.listings.Range(func(listing, source any) bool {
		if one := listing.(*atomic.Pointer[Summary]).Load(); one != nil {
			fn(one, source.(*Source))
		}
		return true
	})
}

// IdleGroups counts the groups without an actor.
func (m *Metrics) IdleGroups() (count int) {
	m.Each(func(_ *Summary, source *Source) {
		if source.Idle() != nil {
			count++
		}
	})
	return count
}

// groupCollector counts groups and members. It is collected on other goroutines while groups come and go.
type groupCollector struct {
	listings        sync.Map // *atomic.Pointer[Summary] → *Source
	groups, members *prometheus.Desc
}

// Describe implements prometheus.Collector.
func (s *groupCollector) Describe(to chan<- *prometheus.Desc) {
	to <- s.groups
	to <- s.members
}

// Collect implements prometheus.Collector.
func (s *groupCollector) Collect(to chan<- prometheus.Metric) {
	type kind struct{ protocol, state string }
	groups, members := map[kind]int{}, map[string]int{"classic": 0, "consumer": 0}
	s.listings.Range(func(listing, _ any) bool {
		if one := listing.(*atomic.Pointer[Summary]).Load(); one != nil {
			groups[kind{one.Type, one.State}]++
			members[one.Type] += one.Members
		}
		return true
	})
	for k, count := range groups {
		to <- prometheus.MustNewConstMetric(s.groups, prometheus.GaugeValue, float64(count), k.protocol, k.state)
	}
	for protocol, count := range members {
		to <- prometheus.MustNewConstMetric(s.members, prometheus.GaugeValue, float64(count), protocol)
	}
}
