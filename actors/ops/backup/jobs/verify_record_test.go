package jobs

import (
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/request"
)

// A scheduled verification reads one byte of most segments, and may end after one that has read them whole.
func TestAVerificationKeepsTheDamageThatAnotherHasFoundMeanwhile(t *testing.T) {
	repaired, damaged := fault{"repaired", "an old problem"}, fault{"damaged", "a new problem"}
	before := &findings{Problems: []string{repaired.Problem}, Segments: objectSet{}.with([]fault{repaired})}
	stored := &findings{
		Problems: []string{repaired.Problem, damaged.Problem}, Segments: before.Segments.with([]fault{damaged}),
	}
	r := &restore{Node: &Node{Env: &request.Env{Now: time.Now}}, report: &Report{Backup: &Summary{}}}
	(&verifier{restore: r, before: before, isNewest: true}).describe(stored)
	if !slices.Equal(stored.Problems, []string{damaged.Problem}) ||
		!slices.Equal(stored.Segments, objectSet{hashOf(damaged.Object)}) {
		t.Errorf("got %q and the segments %v, want only the new problem", stored.Problems, stored.Segments)
	}
}
