//go:build linux

package main

import (
	"maps"
	"testing"
	"time"

	stats "github.com/chronik-go/chronik/tests/bench"
)

// Each letter of a script is a second after the flood: the broker moves bytes (m), uses a core (c), reports
// due bytes (d), waits with work that is visible from outside (p), or shows nothing (.).
func TestWorkAfterAFloodCountsAndWaitingDoesNot(t *testing.T) {
	for _, c := range []struct {
		script     string
		busy, done time.Duration // in seconds
	}{
		{"......", 0, 3}, {"..m...", 1, 5}, {"mm.m....", 3, 6}, {"cddddm...", 6, 8}, {"ppppppcc...", 2, 10},
	} {
		w := backlog{earliest: 3 * time.Second, quiet: 2 * time.Second}
		var now progress
		for _, letter := range c.script {
			now.elapsed, now.due, now.pending = now.elapsed+time.Second, 0, letter == 'p'
			switch letter {
			case 'm':
				now.moved++
			case 'c':
				now.cpu += time.Second
			case 'd':
				now.due = 1
			}
			if w.observe(now) {
				break
			}
		}
		if w.busy != c.busy*time.Second || now.elapsed != c.done*time.Second {
			t.Errorf("%s: got %v of work, done after %v, want %d s and %d s", c.script, w.busy, now.elapsed,
				c.busy, c.done)
		}
	}
}

func TestAGrowingBacklogIsNotCountedAtTheRateOfItsFlood(t *testing.T) {
	got := sustainedRun{
		moved: stats.Throughput{Bytes: 1000 * mib, Seconds: 10}, after: 30 * time.Second,
		used: usage{cpu: 8 * time.Second, written: 2000 * mib},
	}.figures()
	want := figures{"throughput": 25, floodRate: 100, backlogTime: 30, "broker CPU": 8, diskBytes: 2}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestMetricsAreSummedOverTheirLabels(t *testing.T) {
	got, err := sumMetrics("# HELP a b\na 1e+03\nb{shard=\"0\",dir=\"x y\"} 2\nb{shard=\"1\"} 3\n")
	if want := (map[string]float64{"a": 1000, "b": 5}); err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}
