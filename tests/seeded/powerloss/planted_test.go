//go:build simbugs

package powerloss

import (
	"errors"
	"testing"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestPlantedBugInAMoveIsFound is not parallel, since the switch is global.
func TestPlantedBugInAMoveIsFound(t *testing.T) {
	planted.MoveWithoutEntries = true
	defer func() { planted.MoveWithoutEntries = false }()
	for seed, runs := *firstSeed, 0; runs < liarSeeds; seed++ {
		if !hasDisks(seed) {
			continue
		}
		runs++
		if b := simulate(t, seed, func(disk vfs.FS) vfs.FS { return disk }); errors.Is(b.err, errLost) {
			t.Logf("found: %v", b.err)
			return
		}
	}
	t.Fatalf("no lost ack was found within %d seeds, although moves leave entries behind", liarSeeds)
}
