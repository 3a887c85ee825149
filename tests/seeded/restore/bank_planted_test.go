//go:build simbugs

package restore

import (
	"errors"
	"regexp"
	"testing"

	"github.com/chronik-go/chronik/actors/kit/planted"
)

func TestPlantedBugsAreFoundByTheBank(t *testing.T) {
	for _, bug := range []struct {
		name    string
		enabled *bool
		three   bool // A single node writes all markers of a transaction with one fsync.
	}{
		{"commits are not held during the cut", &planted.CutWithoutHold, true},
		{"segments beyond the cut are adopted", &planted.AdoptNewerSegments, false},
	} {
		t.Run(bug.name, func(t *testing.T) {
			*bug.enabled = true
			defer func() { *bug.enabled = false }()
			for seed, played := *firstSeed, 0; played < plantedSeeds; seed++ {
				if beginsWithThree(seed) != bug.three {
					continue
				}
				played++
				if _, err := playBank(t, seed, (*bank).run); errors.Is(err, errInconsistent) {
					t.Logf("seed %d: %v", seed, err)
					return
				}
			}
			t.Errorf("none of %d seeds has restored an inconsistent state", plantedSeeds)
		})
	}
}

func TestPlantedBugsAreFoundByTheStandby(t *testing.T) {
	for _, bug := range []struct {
		name    string
		enabled *bool
		symptom string
	}{
		{"a truncation forgets open transactions", &planted.TruncateWithoutOpen, "inconsistent|consumer gets"},
		{"groups stay beyond a cut", &planted.KeepOffsetsAfterCut, "has never processed"},
		{"the former source is not watched", &planted.IgnoreFormerSource, errUnreported.Error()},
	} {
		t.Run(bug.name, func(t *testing.T) {
			*bug.enabled = true
			defer func() { *bug.enabled = false }()
			for seed := *firstSeed; seed < *firstSeed+plantedSeeds; seed++ {
				_, err := playBank(t, seed, (*bank).runMirrored)
				if err != nil && regexp.MustCompile(bug.symptom).MatchString(err.Error()) {
					t.Logf("seed %d: %v", seed, err)
					return
				}
			}
			t.Errorf("none of %d seeds has failed with %q", plantedSeeds, bug.symptom)
		})
	}
}
