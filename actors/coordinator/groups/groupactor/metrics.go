package groupactor

import (
	"maps"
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
			active: map[*atomic.Pointer[Summary]]*Source{}, idle: map[*Idle]kit.Address{},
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

// ActivateGroup includes a group, with the address of its actor, in the metrics. It replaces idle, or nil.
func (m *Metrics) ActivateGroup(listing *atomic.Pointer[Summary], group kit.Address, idle *Idle) {
	m.locked(func(s *groupCollector) {
		s.active[listing] = &Source{Actor: group}
		delete(s.idle, idle)
	})
}

// AddIdleGroup includes a group without an actor in the metrics. It replaces the entry of a listing, which
// may be nil.
func (m *Metrics) AddIdleGroup(listing *atomic.Pointer[Summary], coordinator kit.Address, idle *Idle) {
	m.locked(func(s *groupCollector) {
		if source := s.active[listing]; source != nil {
			source.idle.Store(idle)
			delete(s.active, listing)
		}
		s.idle[idle] = coordinator
	})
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
	m.locked(func(s *groupCollector) { delete(s.active, listing) })
}

// RemoveIdleGroup removes a group without an actor from the metrics.
func (m *Metrics) RemoveIdleGroup(idle *Idle) {
	m.locked(func(s *groupCollector) { delete(s.idle, idle) })
}

// RemoveGroupsOf removes all groups of a coordinator from the metrics.
func (m *Metrics) RemoveGroupsOf(coordinator kit.Address) {
	m.locked(func(s *groupCollector) {
		prefix := coordinator.ID() + "/"
		maps.DeleteFunc(s.active, func(_ *atomic.Pointer[Summary], source *Source) bool {
			return strings.HasPrefix(source.Actor.ID(), prefix)
		})
		maps.DeleteFunc(s.idle, func(_ *Idle, owner kit.Address) bool { return owner == coordinator })
	})
}

// Each calls fn with the summary and source of each group that this node coordinates, in no particular order.
func (m *Metrics) Each(fn func(*Summary, *Source)) { m.each(true, fn) }

// EachActive is Each for the groups that have an actor. Its cost does not grow with the idle groups.
func (m *Metrics) EachActive(fn func(*Summary, *Source)) { m.each(false, fn) }

func (m *Metrics) each(withIdle bool, fn func(*Summary, *Source)) {
	var active map[*atomic.Pointer[Summary]]*Source
	var idle map[*Idle]kit.Address
	m.locked(func(s *groupCollector) {
		if active = maps.Clone(s.active); withIdle {
			idle = maps.Clone(s.idle)
		}
	})
	for listing, source := range active {
		if summary := listing.Load(); summary != nil {
			fn(summary, source)
		}
	}
	for group, coordinator := range idle {
		source := &Source{Actor: coordinator}
		source.idle.Store(group)
		fn(&group.Summary, source)
	}
}

// IdleGroups returns the number of groups without an actor.
func (m *Metrics) IdleGroups() (count int) {
	m.locked(func(s *groupCollector) { count = len(s.idle) })
	return count
}

// locked runs use with the lock of the groups, unless m is nil.
func (m *Metrics) locked(use func(*groupCollector)) {
	if m != nil {
		m.groups.mu.Lock()
		defer m.groups.mu.Unlock()
		use(m.groups)
	}
}

// groupCollector counts groups and members. It is collected on other goroutines while groups come and go.
type groupCollector struct {
	groups, members *prometheus.Desc

	mu     sync.Mutex
	active map[*atomic.Pointer[Summary]]*Source
	// idle has the coordinator of each idle group. An entry has no object of its own, since the garbage
	// collector would visit it.
	idle map[*Idle]kit.Address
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
	(&Metrics{groups: s}).Each(func(summary *Summary, _ *Source) {
		groups[kind{summary.Type, summary.State}]++
		members[summary.Type] += summary.Members
	})
	for k, count := range groups {
		to <- prometheus.MustNewConstMetric(s.groups, prometheus.GaugeValue, float64(count), k.protocol, k.state)
	}
	for protocol, count := range members {
		to <- prometheus.MustNewConstMetric(s.members, prometheus.GaugeValue, float64(count), protocol)
	}
}
