package chaos

import (
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// The shortest backoff of a parent is 5 ms, so only a loop without one reaches this limit.
const (
	maxRespawns   = 50
	respawnWindow = 100 * time.Millisecond
)

// respawns counts how often each actor of a broker has started in the current window.
type respawns struct {
	mu     sync.Mutex
	begun  time.Time
	starts map[string]int
}

// check runs in the turns of all actors, and fails the test if a parent restarts a child without a pause.
func (r *respawns) check(n *node, path string, message any) {
	if _, starts := message.(kit.Started); starts && r.reachesLimit(path) {
		n.world.t.Errorf("%s node %d has started %s %d times within %v",
			time.Now().Format(clock), n.id, path, maxRespawns, respawnWindow)
	}
}

// reachesLimit counts a start. The successors of a group or a share-partition differ in a number after a dot.
func (r *respawns) reachesLimit(path string) bool {
	if name, numbered := strings.CutSuffix(strings.TrimRight(path, "0123456789"), "."); numbered {
		path = name
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.begun) >= respawnWindow {
		r.begun, r.starts = time.Now(), map[string]int{}
	}
	r.starts[path]++
	return r.starts[path] == maxRespawns
}

func TestOnlyRestartsWithoutAPauseReachTheLimit(t *testing.T) {
	for pause, want := range map[time.Duration]bool{0: true, time.Millisecond: true, 5 * time.Millisecond: false} {
		synctest.Test(t, func(t *testing.T) {
			counts, reached := new(respawns), false
			for i := range 2 * maxRespawns {
				reached = counts.reachesLimit("broker/shares/share-mail-orders-0."+strings.Repeat("1", i+1)) || reached
				time.Sleep(pause)
			}
			if reached != want {
				t.Errorf("with a pause of %v: got %t, want %t", pause, reached, want)
			}
		})
	}
}
