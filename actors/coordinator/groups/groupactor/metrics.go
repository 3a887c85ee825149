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
		m.groups.store(listing, &Source{Actor: group})
	}
}

// AddIdleGroup includes a group without an actor in the metrics. It replaces the entry of the same listing.
func (m *Metrics) AddIdleGroup(listing *atomic.Pointer[Summary], coordinator kit.Address, idle *Idle) {
	if m == nil {
		return
	}
	source := &Source{Actor: coordinator}
	source.idle.Store(idle)
	if former := m.groups.store(listing, source); former != nil {
		former.idle.Store(idle)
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
		m.groups.remove(listing)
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
			m.groups.remove(listing)
		}
	}
}

// Each calls fn with the summary and source of each group that this node coordinates, in no particular order.
func (m *Metrics) Each(fn func(*Summary, *Source)) {
	if m != nil {
		each(&m.groups.listings, fn)
	}
}

// EachActive is Each for the groups that have an actor. Its cost does not grow with the idle groups.
func (m *Metrics) EachActive(fn func(*Summary, *Source)) {
	if m != nil {
		each(&m.groups.active, fn)
	}
}

func each(listings *sync.Map, fn func(*Summary, *Source)) {
	for listing, source := range listings.Range {
		if summary := listing.(*atomic.Pointer[Summary]).Load(); summary != nil {
			fn(summary, source.(*Source))
		}
	}
}

// IdleGroups returns the number of groups without an actor.
func (m *Metrics) IdleGroups() int {
	if m == nil {
		return 0
	}
	return int(m.groups.idle.Load())
}

// groupCollector counts groups and members. It is collected on other goroutines while groups come and go.
type groupCollector struct {
	listings        sync.Map     // *atomic.Pointer[Summary] → *Source
	active          sync.Map     // those of them that are not idle
	idle            atomic.Int64 // the number of the others
	groups, members *prometheus.Desc
}

// store sets the source of a listing, and returns the former one or nil.
func (s *groupCollector) store(listing any, source *Source) *Source {
	if source.Idle() != nil {
		s.idle.Add(1)
		s.active.Delete(listing)
	} else {
		s.active.Store(listing, source)
	}
	former, _ := s.listings.Swap(listing, source)
	return s.uncount(former)
}

func (s *groupCollector) remove(listing any) {
	s.active.Delete(listing)
	former, _ := s.listings.LoadAndDelete(listing)
	s.uncount(former)
}

func (s *groupCollector) uncount(former any) *Source {
	source, _ := former.(*Source)
	if source != nil && source.Idle() != nil {
		s.idle.Add(-1)
	}
	return source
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
