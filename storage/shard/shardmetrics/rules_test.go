package shardmetrics

import (
	"maps"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/vfs"
)

func TestEveryMetricOfAShardCanBeCombined(t *testing.T) {
	system, _ := kittest.NewInline(t)
	owner, registry := kittest.NewProbe(system, "node"), prometheus.NewRegistry()
	owner.Spawn(t, "storage", storage.Spec(storage.Config{
		FS: vfs.NewMem(), Dir: "/data", NodeID: 1, Metrics: registry,
	}))
	kittest.Expect[storage.Opened](t, owner, kittest.Deadline)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	described := make(chan *prometheus.Desc, 1000)
	if registry.Describe(described); len(described) != len(families) {
		t.Errorf("%d metrics have no value at the start, so the node would not export them",
			len(described)-len(families))
	}
	unusedRules, unusedNames := maps.Clone(rules), maps.Clone(perDir)
	for _, family := range families {
		switch name, kind := family.GetName(), family.GetType(); {
		case len(family.GetMetric()[0].GetLabel()) > 0:
			t.Errorf("%s has labels, which the collector drops", name)
		case kind == dto.MetricType_GAUGE && rules[name] == nil:
			t.Errorf("the gauge %s has no entry in rules", name)
		case kind == dto.MetricType_GAUGE:
			delete(unusedRules, name)
		case kind == dto.MetricType_COUNTER || kind == dto.MetricType_HISTOGRAM:
			delete(unusedNames, name)
			delete(unusedRules, name)
		default:
			t.Errorf("%s is a %v, which the collector cannot combine", name, kind)
		}
	}
	if len(unusedRules)+len(unusedNames) > 0 {
		t.Errorf("no shard has the metrics %v and %v", unusedRules, unusedNames)
	}
}
