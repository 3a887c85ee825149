package sorter

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	nameFlush = "flush"
	// parallelFlushes is how many logs of a step are fsynced at a time. Each needs up to three fsyncs, which
	// mostly wait behind the writes of the WAL, and a disk serves several at the cost of one.
	parallelFlushes = 8
)

var errFlushPanicked = errors.New("the flush has panicked")

// flush makes the copies of one step durable. Several goroutines may call run; all else belongs to the
// sorter.
type flush struct {
	tasks    []*task
	finished []*task      // those of tasks that have no further step
	taken    atomic.Int64 // how many tasks the calls of run have asked for
	children int          // that have not terminated
}

// run commits tasks until none is left to take.
func (f *flush) run() {
	for i := f.taken.Add(1) - 1; i < int64(len(f.tasks)); i = f.taken.Add(1) - 1 {
		t := f.tasks[i]
		copyErr := t.failed
		t.failed = errFlushPanicked
		checkpoint, err := t.sort.Commit()
		// If the offsets were sorted before, the request for that checkpoint was lost.
		t.failed, t.needsCheckpoint = errors.Join(copyErr, err), checkpoint || len(t.offsets) > 0
	}
}

// checkpoints returns the groups that need one after the flush.
func (f *flush) checkpoints() (groups []wal.GroupID) {
	for _, t := range f.tasks {
		if t.needsCheckpoint {
			groups = append(groups, t.group)
		}
	}
	return groups
}

// close gives up the copies that are not committed. No call of run may be under way.
func (f *flush) close() {
	for _, t := range f.tasks {
		t.sort.Close()
	}
}

// beginFlush commits the copies of a step together with some children. A child gets its work with its spec
// and ends after it, so no message can be lost, and the sorter does whatever a failed child has not taken.
func (s *sorter) beginFlush(c *kit.Context, f *flush) {
	s.flush = f
	child := kit.Spec{Log: &s.config.Log, Hang: hangPolicy, New: func() kit.Actor {
		return kit.Func(func(c *kit.Context) {
			if _, started := c.Message().(kit.Started); started {
				f.run()
				c.Stop(c.Self())
			}
		})
	}}
	for ; f.children < min(len(f.tasks), parallelFlushes)-1; f.children++ {
		c.Spawn(fmt.Sprintf("%s-%d", nameFlush, f.children+1), child)
	}
	if f.run(); f.children == 0 {
		s.endFlush(c)
	}
}

// onTerminated lets the step go on after the last child.
func (s *sorter) onTerminated(c *kit.Context) {
	if s.flush.children--; s.flush.children == 0 {
		s.endFlush(c)
		s.continueStep(c)
	}
}

func (s *sorter) endFlush(c *kit.Context) {
	f := s.flush
	s.flush = nil
	s.requestCheckpoints(f.checkpoints())
	for _, t := range f.finished {
		s.report(c, t)
	}
}
