package raftactor

import (
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/wal"
)

// TestAMachineIsRebuiltOnlyOnceItWasOpen: a rebuilt machine trusts its files. If a unit that failed before it
// had opened them counted as rebuilt, nobody would cut what a crash has left in them, or stop a node that lacks
// them.
func TestAMachineIsRebuiltOnlyOnceItWasOpen(t *testing.T) {
	for name, c := range map[string]struct {
		begin func(*world)
		want  []bool
	}{
		"fails before it has loaded": {func(w *world) {
			w.crashAtLoad(3)
		}, []bool{false, true}},
		"fails while it opens": {func(w *world) {
			w.failFirstOpen(3)
		}, []bool{false, false, true}},
		"is stopped after that": {func(w *world) {
			w.failFirstOpen(3)
			w.stop(3, false)
			w.start(3)
		}, []bool{false, false, true}},
	} {
		t.Run(name, func(t *testing.T) {
			w := plainWorld(t)
			c.begin(w)
			w.Advance(time.Minute)
			w.must(3, "a")
			w.cores[3].Tell(crashMessage())
			w.Advance(time.Minute)
			w.must(3, "b")
			if !slices.Equal(w.opens[3], c.want) {
				t.Fatalf("got rebuild flags %v, want %v", w.opens[3], c.want)
			}
		})
	}
}

// crashAtLoad starts a group whose first unit fails at once.
func (w *world) crashAtLoad(id wal.GroupID) {
	w.inside.wrap = func(spec kit.Spec) kit.Spec {
		w.inside.wrap = nil
		spec.New = func() kit.Actor {
			return kit.Func(func(c *kit.Context) {
				if _, starts := c.Message().(kit.Started); starts {
					panic("failure at the start")
				}
			})
		}
		return spec
	}
	w.start(id)
}

// failFirstOpen starts a group whose machine cannot be opened the first time.
func (w *world) failFirstOpen(id wal.GroupID) {
	w.fail = func(at string) {
		if at == "open" && len(w.opens[id]) == 1 {
			panic("failure at open")
		}
	}
	w.start(id)
}
