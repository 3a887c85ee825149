package kit_test

import (
	"testing"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
)

func TestFaultPathsOfAnEmbeddedTree(t *testing.T) {
	for pattern, fires := range map[string]bool{
		"root": true, "alias": true, "app/root": true, "**/root": true, "app/alias": false, "app": false,
	} {
		host, faults := newHost(t), new(kit.Faults)
		kit.Instrument(host, faults, nil)
		if _, err := faults.Add(kit.Fault{Path: pattern, Do: kit.Stall, For: 1}); err != nil {
			t.Fatal(err)
		}
		tree := kit.Embedding{Name: "root", Live: func(func(error)) (kit.SystemConfig, func(*kit.System) kit.Spec) {
			return kit.SystemConfig{FaultRoot: "alias"}, func(*kit.System) kit.Spec { return spec(server) }
		}}
		pid, err := host.Root.SpawnNamed(tree.Props(), "app")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := host.Root.RequestFuture(pid, question{}, kittest.Deadline).Result(); err != nil {
			t.Fatal(err)
		}
		if got := faults.List()[0].Strikes > 0; got != fires {
			t.Errorf("%s: got fired = %v, want %v", pattern, got, fires)
		}
		if err := host.Root.StopFuture(pid).Wait(); err != nil {
			t.Fatal(err)
		}
	}
}
