package main

import (
	"testing"
	"time"
)

// TestPaceIsTightWhileTheLiveHeapGrows goes through a start, slow growth, rest, and a flood of requests.
func TestPaceIsTightWhileTheLiveHeapGrows(t *testing.T) {
	const mib = 1 << 20
	set := -1
	p := &gcPacer{percent: 75, ballast: 64 * mib, set: func(percent int) { set = percent }}
	now := time.Unix(0, 0)
	for _, step := range []struct {
		what  string
		live  int64 // MiB
		after time.Duration
		want  int
	}{
		{"start", 0, 0, 12}, // 8 MiB of garbage, above 64 of ballast
		{"partitions are created", 6, time.Minute, 11},
		{"more of them", 30, time.Minute, 8},
		{"more of them", 64, time.Minute, 9}, // 13 MiB
		{"more of them", 100, time.Minute, 12},
		{"rest", 101, time.Minute, 12},
		{"rest", 101, time.Minute, 12},
		{"rest", 101, time.Minute, 12},
		{"rest", 101, time.Minute, 75},
		{"less than there was", 90, time.Minute, 75},
		{"a little more", 110, time.Minute, 75},
		{"much more", 130, time.Minute, 13},
		{"at once again: these are requests", 160, 10 * time.Millisecond, 75},
		{"and again", 190, 10 * time.Millisecond, 75},
		{"thousands of partitions at once", 230, time.Second, 75},
	} {
		now = now.Add(step.after)
		p.collected(step.live*mib, step.live*mib, now)
		if set != step.want {
			t.Errorf("%s, %d MiB live: got %d %%, want %d", step.what, step.live, set, step.want)
		}
	}
}

func TestRecordsInMemoryEarnNoGarbage(t *testing.T) {
	const mib = 1 << 20
	set := -1
	p := &gcPacer{percent: 100, ballast: 64 * mib, set: func(percent int) { set = percent }}
	p.collected(0, 0, time.Unix(1, 0))
	for scannable, want := range map[int64]int{4: 40, 10: 50, 30: 100} {
		if p.collected(96*mib, scannable*mib, time.Unix(2, 0)); set != want {
			t.Errorf("with %d MiB to scan: got %d %% of 160 MiB, want %d %%", scannable, set, want)
		}
	}
}

// TestPaceNeverExceedsTheConfiguration: who asked for less garbage gets no more of it.
func TestPaceNeverExceedsTheConfiguration(t *testing.T) {
	set := -1
	p := &gcPacer{percent: 5, set: func(percent int) { set = percent }}
	p.collected(0, 0, time.Unix(1, 0))
	if set != 5 {
		t.Errorf("without ballast: got %d %%, want 5", set)
	}
}

func TestAPercentageThatIsSetAlsoCountsRecords(t *testing.T) {
	const mib = 1 << 20
	set := -1
	p := &gcPacer{percent: 100, isSet: true, ballast: 64 * mib, set: func(percent int) { set = percent }}
	p.collected(0, 0, time.Unix(1, 0))
	if p.collected(96*mib, 4*mib, time.Unix(2, 0)); set != 100 {
		t.Errorf("got %d %%, want 100", set)
	}
}
