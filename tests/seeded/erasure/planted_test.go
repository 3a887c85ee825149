//go:build simbugs

package erasure

import (
	"testing"

	"github.com/chronik-go/chronik/actors/kit/planted"
)

func TestPlantedBugIsFound(t *testing.T) {
	planted.ReuseUnwipedSpares = true
	defer func() { planted.ReuseUnwipedSpares = false }()
	for seed := range uint64(fullSeeds) {
		if leaks := play(t, *firstSeed+seed); len(leaks) > 0 {
			t.Log(leaks)
			return
		}
	}
	t.Errorf("none of %d seeds has found a value in a spare file that was not wiped", fullSeeds)
}
