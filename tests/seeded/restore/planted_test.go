//go:build simbugs

package restore

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/kit/planted"
)

// plantedSeeds bounds the search for a bug. A few seeds usually suffice, so the order in which
// goroutines run does not decide the verdict.
const plantedSeeds = 300

func TestPlantedBugsAreFound(t *testing.T) {
	for _, bug := range []struct {
		name    string
		enabled *bool
		symptom string
	}{
		{"purged tombstones are missed", &planted.MissPurgedTombstones, "a deleted key is back"},
		{"needed chunks are removed", &planted.RemoveNeededChunks, "verify failed on a healthy bucket"},
	} {
		t.Run(bug.name, func(t *testing.T) {
			*bug.enabled = true
			defer func() { *bug.enabled = false }()
			for seed := *firstSeed; seed < *firstSeed+plantedSeeds; seed++ {
				if _, err := play(t, seed); err != nil && strings.Contains(err.Error(), bug.symptom) {
					t.Logf("seed %d: %v", seed, err)
					return
				}
			}
			t.Errorf("none of %d seeds has failed with %q", plantedSeeds, bug.symptom)
		})
	}
}
