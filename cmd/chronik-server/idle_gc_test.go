package main

import "testing"

func TestEachBurstIsCollectedOnceItIsOver(t *testing.T) {
	const mib = 1 << 20
	var watch idleDetector
	for i, shouldCollect := range []struct {
		allocated uint64 // since the look before
		want      bool
	}{
		{2 * mib, false}, // the start
		{0, false},       // is not worth a collection
		{50 * mib, false},
		{50 * mib, false},
		{mib / 2, true}, // over
		{mib / 2, false},
		{20 * mib, false},
		{0, true},
		{0, false},
	} {
		if got := watch.shouldCollect(watch.seen+shouldCollect.allocated, 10*mib); got != shouldCollect.want {
			t.Errorf("look %d: got %v, want %v", i, got, shouldCollect.want)
		}
	}
}

func TestALargeHeapIsNotCollectedForLittleGarbage(t *testing.T) {
	for garbage, want := range map[uint64]bool{20 << 20: false, 60 << 20: true} {
		watch := idleDetector{seen: garbage}
		if got := watch.shouldCollect(garbage, 200<<20); got != want {
			t.Errorf("%d bytes of garbage: got %v, want %v", garbage, got, want)
		}
	}
}
