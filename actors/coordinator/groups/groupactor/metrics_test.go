package groupactor

import (
	"fmt"
	"maps"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/kit"
)

// gathered returns the figures of a registry by name and values of labels.
func gathered(t *testing.T, registry *prometheus.Registry) map[string]float64 {
	t.Helper()
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]float64{}
	for _, family := range families {
		for _, one := range family.GetMetric() {
			var labels []string
			for _, label := range one.GetLabel() {
				labels = append(labels, label.GetValue())
			}
			name := fmt.Sprintf("%s{%s}", family.GetName(), strings.Join(labels, ","))
			found[name] = one.GetGauge().GetValue() + one.GetCounter().GetValue()
		}
	}
	return found
}

// TestGroupsAreCountedByWhatTheyPublish lets groups come, change and go. A manager that is built anew
// counts on.
func TestGroupsAreCountedByWhatTheyPublish(t *testing.T) {
	registry := prometheus.NewRegistry()
	NewMetrics(registry).rebalanced("consumer")
	m := NewMetrics(registry)
	var one, two, silent atomic.Pointer[Summary]
	one.Store(&Summary{Group: "a", Type: "classic", State: "Stable", Members: 2})
	two.Store(&Summary{Group: "b", Type: "consumer", State: "Empty"})
	m.ActivateGroup(&one, kit.Address{}, nil)
	m.ActivateGroup(&two, kit.Address{}, nil)
	m.ActivateGroup(&silent, kit.Address{}, nil)
	two.Store(&Summary{Group: "b", Type: "consumer", State: "Stable", Members: 3})
	m.rebalanced("consumer")
	want := map[string]float64{
		"chronik_groups{classic,Stable}": 1, "chronik_groups{consumer,Stable}": 1,
		"chronik_group_members{classic}": 2, "chronik_group_members{consumer}": 3,
		"chronik_group_rebalances_total{consumer}": 2,
	}
	if got := gathered(t, registry); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	m.RemoveGroup(&one)
	m.RemoveGroup(&silent)
	delete(want, "chronik_groups{classic,Stable}")
	want["chronik_group_members{classic}"] = 0
	if got := gathered(t, registry); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestIdleGroupsAreCountedButNotVisitedAsActive(t *testing.T) {
	m, listing := NewMetrics(prometheus.NewRegistry()), new(atomic.Pointer[Summary])
	listing.Store(&Summary{Group: "g"})
	idle := &Idle{}
	activate := func() { m.ActivateGroup(listing, kit.Address{}, idle) }
	retire := func() { m.AddIdleGroup(listing, kit.Address{}, idle) }
	remove := func() { m.RemoveGroup(listing); m.RemoveIdleGroup(idle) }
	for i, step := range []struct {
		do           func()
		active, idle int
	}{
		{retire, 0, 1}, {retire, 0, 1}, {activate, 1, 0}, {retire, 0, 1}, {remove, 0, 0}, {remove, 0, 0},
		{activate, 1, 0}, {remove, 0, 0}, {retire, 0, 1}, {func() { m.RemoveGroupsOf(kit.Address{}) }, 0, 0},
	} {
		step.do()
		active, all := 0, 0
		m.EachActive(func(*Summary, *Source) { active++ })
		m.Each(func(*Summary, *Source) { all++ })
		if active != step.active || m.IdleGroups() != step.idle || all != active+step.idle {
			t.Errorf("step %d: got %d active and %d idle groups of %d", i, active, m.IdleGroups(), all)
		}
	}
}
