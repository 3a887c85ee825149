//go:build simbugs

package restore

import (
	"errors"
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
				if _, err := playBank(t, seed); errors.Is(err, errInconsistent) {
					t.Logf("seed %d: %v", seed, err)
					return
				}
			}
			t.Errorf("none of %d seeds has restored an inconsistent state", plantedSeeds)
		})
	}
}
