//go:build linux

package main

import (
	"maps"
	"strings"
	"testing"
	"time"
)

// steadySamples are those of a node that takes 100 MiB a second and deletes from the third second on.
func steadySamples(change func(*sample)) (all []sample) {
	for i := range int64(6) {
		s := sample{
			elapsed: time.Duration(i) * time.Second, produced: i * 100 * mib, deleted: max(i-2, 0) * 100 * mib,
			disk: (550 - 50*i) * mib, sorts: true, sorted: float64(i * 5 * mib),
			used: usage{cpu: time.Duration(i) * time.Second / 2, written: i * 150 * mib, peak: mib},
		}
		change(&s)
		all = append(all, s)
	}
	return all
}

func TestSteadyStateCountsFromTheFirstDeletion(t *testing.T) {
	got, err := steadyFigures(steadySamples(func(*sample) {}), time.Second)
	want := figures{
		"throughput": 100, "broker CPU": 5, diskBytes: 1.5, sortedShare: 5, peakDiskUse: 2,
		"median disk use per live byte": 1.75, "peak RSS": 1, "time measured": 2,
	}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}

func TestRunWithoutSteadyStateFails(t *testing.T) {
	for _, c := range []struct {
		want   string
		change func(*sample)
	}{
		{"deleted nothing", func(s *sample) { s.deleted = 0 }},
		{"deleted nothing", func(s *sample) { s.deleted = mib }},
		{"nothing was produced", func(s *sample) { s.produced = 500 * mib }},
		{"nothing was sorted", func(s *sample) { s.sorted = 1 }},
	} {
		_, err := steadyFigures(steadySamples(c.change), 0)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}
