package chaos

import (
	"cmp"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	turns "github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	// A turn, and a call to the file system, usually take less than usualWork. A long turn takes longWork,
	// which slowFactor makes longer than limits.hang_time. That of a Raft core is shorter: a core never blocks,
	// and its silence for an election timeout is meant to cause an election.
	usualWork, longWork, longCoreWork = 50 * time.Microsecond, 60 * time.Millisecond, 5 * time.Millisecond
	// slowStep is the time between two steps of a slow turn.
	slowStep = 100 * time.Millisecond
)

// slowdown is a cluster in which something is slowFactor times slower on all nodes.
type slowdown struct {
	*subject
	log    *testcluster.Log
	before map[string]leadership
}

func newSlowdown(t *testing.T, where site, prepare func(*node)) *slowdown {
	log := new(testcluster.Log)
	s := newSubject(t, where, prepare, func(n *node) { n.Log = zerolog.New(log).Level(zerolog.WarnLevel) })
	return &slowdown{subject: s, log: log, before: s.leaders()}
}

// expectNoHarm checks the cluster after it has become fast again.
func (s *slowdown) expectNoHarm() {
	at := time.Now()
	time.Sleep(aftermathTime)
	s.expectRecovery("the slowdown", at, serviceLimit)
	if hangs := s.log.Lines("hangs"); len(hangs) > 0 {
		s.t.Errorf("got %d hangs, want none: %.400s", len(hangs), hangs[0])
	}
	moved := s.leaders()
	maps.DeleteFunc(moved, func(group string, now leadership) bool { return cmp.Or(s.before[group], now) == now })
	if len(moved) > 0 || s.exits.Load() > 0 {
		s.t.Errorf("got %d exits and the new leaders %v, want none", s.exits.Load(), moved)
	}
	s.checkRecords()
}

// runSlow slows down all turns of a kind of actor. On each node, one of them is long.
func runSlow(t *testing.T, where site, surveyed []sighting) {
	kind, how := surveyed[0].kind, stimuli
	for _, seen := range surveyed {
		how = min(how, seen.stimulus)
	}
	s := newSlowdown(t, where, func(*node) {})
	isCore := strings.HasPrefix(kind, "raft.group@")
	var hadLongTurn sync.Map
	slow := func(n *node, path string, _ any) {
		if s.kindOf(n, path, byOperations) != kind {
			return
		}
		work := usualWork
		if _, had := hadLongTurn.LoadOrStore(n, true); !had && isCore {
			work = longCoreWork
		} else if !had {
			work = longWork
		}
		for left := slowFactor * work; left > 0; left -= slowStep {
			time.Sleep(min(left, slowStep))
			turns.Advance()
		}
	}
	s.watch.Store(&slow)
	switch how {
	case byFeatures:
		s.useFeatures(s.victim)
	case byWipe: // The actor runs only after a restart, which moves the leaders of that node.
		maps.DeleteFunc(s.before, func(_ string, led leadership) bool { return led.node == s.victim.id })
		s.wipes[s.victim] <- struct{}{}
		time.Sleep(restartDelay)
	}
	time.Sleep(requestsPace)
	for _, n := range s.world.nodes {
		if _, had := hadLongTurn.Load(n); had || how == byWipe {
			continue
		}
		for path := range n.alive().permanent() {
			if s.kindOf(n, path, how) == kind && !strings.HasPrefix(kind, "raft.group") { // Those panic at a poke.
				addressOf(n.Running(), path).Tell(poke{})
			}
		}
	}
	for late := after(stepTimeout); ; time.Sleep(slowStep) {
		if _, had := hadLongTurn.Load(s.victim); had {
			break
		}
		if late() {
			t.Fatal("no actor of the kind had a turn")
		}
	}
	time.Sleep(watchTime)
	s.watch.Store(nil)
	s.expectNoHarm()
}

// TestSlowDisksHarmNothing slows down each call to the file system, so only the code of the node advances.
func TestSlowDisksHarmNothing(t *testing.T) {
	t.Parallel()
	inBubble(t, func(t *testing.T) {
		var disks []*faultyDisk
		s := newSlowdown(t, onController, func(n *node) {
			disk := &faultyDisk{node: n}
			disks, n.Inject = append(disks, disk), func(op vfs.Op) error {
				if disk.slow.Load() {
					time.Sleep(slowFactor * usualWork)
				}
				return disk.inject(op)
			}
		})
		for _, slow := range []bool{true, false} {
			for _, disk := range disks {
				disk.slow.Store(slow)
			}
			time.Sleep(watchTime)
		}
		s.expectNoHarm()
	})
}
