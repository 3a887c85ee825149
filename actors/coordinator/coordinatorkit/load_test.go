package coordinatorkit

import "testing"

func TestLoadRepeatsAFailedBarrierOnceAndReadsNothingBeforeIt(t *testing.T) {
	var load Load
	barriers := 0
	barrier := func() { barriers++ }
	load.OnBarrier(nil, nil, true)
	if stalled := load.Resume(barrier); stalled || barriers != 1 {
		t.Errorf("got stalled = %t and %d barriers after a failure, want false and 1", stalled, barriers)
	}
	if load.Resume(barrier); barriers != 1 {
		t.Errorf("got %d barriers while one is pending, want 1", barriers)
	}
	if load.ReadOn(nil, nil, "topic", nil) {
		t.Error("got a complete load before the barrier, want an incomplete one")
	}
}

func TestLoadIsStalledAfterACheckWithoutProgress(t *testing.T) {
	load := Load{End: 10, next: 5, reading: true, advanced: true}
	if first, second := load.Resume(nil), load.Resume(nil); first || !second {
		t.Errorf("got stalled = %t and then %t, want false and then true", first, second)
	}
}
