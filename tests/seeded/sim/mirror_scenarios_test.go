package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
)

// mirrorScenario runs a script, without other faults, once a standby of one node follows a source. The checks
// are those of TestMirrorSeeds.
func mirrorScenario(t *testing.T, sourceNodes int, script func(*sitePair)) {
	t.Helper()
	o := mirrorOptions(*firstSeed).withNodes(sourceNodes)
	o.standbyNodes, o.script = 1, func(w *world) {
		p := newSitePair(w)
		if p.form(); w.broken != nil {
			return
		}
		p.awaitProducers()
		p.follow(false)
		w.pass(5 * time.Second)
		script(p)
		p.checkConvergence()
	}
	r := simulate(t, o)
	r.again = fmt.Sprintf("again: go test ./tests/seeded/sim -run '^%s$' -seed %d -story", t.Name(), o.seed)
	tell(t, r)
}

// A leader of the source that is cut off from its cluster goes on answering the mirror for a moment, while
// its successor takes records.
func TestMirrorAgeAllowsForADeposedLeader(t *testing.T) {
	mirrorScenario(t, 3, func(p *sitePair) {
		for i := range 6 {
			p.source.nemesis.alone(p.source.leaderOf(i))
			for range 30 {
				p.checkStatus()
				p.world.pass(100 * time.Millisecond)
			}
			p.source.nemesis.unblock()
			p.world.pass(3 * time.Second)
		}
	})
}

// A node that restarts before its partitions fork does not know when they were last current. The former
// source still has to go on with a compacted topic, which has lacked nothing until the fork.
func TestCompactedTopicReturnsAfterARestartInItsPromotion(t *testing.T) {
	mirrorScenario(t, 1, func(p *sitePair) {
		p.following = false
		p.standby.change(api.Change{Action: api.Promote})
		p.standby.must("the metadata has the promotion", func() bool {
			return p.standby.image.Topic(compactedTopic).Copy.Is(image.Promoted)
		})
		p.standby.nemesis.crashAll()
		p.finishSwitch(true, nil)
		p.world.pass(time.Minute) // The new source compacts its first records.
		p.follow(true)
	})
}
