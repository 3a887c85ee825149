package chaos

import (
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/internal/progress"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	// A turn, and a call to the file system, usually take less than usualWork. The longest turns of an actor
	// that blocks take longWork, which slowFactor makes longer than limits.hang_time.
	usualWork, longWork = 50 * time.Microsecond, 60 * time.Millisecond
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
	now := s.leaders()
	maps.DeleteFunc(now, func(group string, _ leadership) bool { return s.before[group] == leadership{} })
	if !maps.Equal(now, s.before) || s.exits.Load() > 0 {
		s.t.Errorf("got %d exits and the leaders\n%v, want none and\n%v", s.exits.Load(), now, s.before)
	}
	s.checkRecords()
}

// runSlow slows down all turns of a kind of actor. On each node, one of them is long.
func runSlow(t *testing.T, where site, kind string) {
	s := newSlowdown(t, where, func(*node) {})
	var hadLongTurn sync.Map
	slow := func(n *node, path string, _ any) {
		if s.kindOf(n, path, byOperations) != kind {
			return
		}
		work := usualWork
		if _, had := hadLongTurn.LoadOrStore(n, true); !had && !strings.HasPrefix(kind, "-") {
			work = longWork
		}
		for left := slowFactor * work; left > 0; left -= slowStep {
			time.Sleep(min(left, slowStep))
			progress.Advance()
		}
	}
	s.watch.Store(&slow)
	for _, n := range s.world.nodes {
		for path := range n.alive().permanent() {
			addressOf(n.Running(), path).Tell(poke{})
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
