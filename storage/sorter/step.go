package sorter

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

var errNoInodes = errors.New("the disk has no inodes to spare")

// stage is a part of a step. Each begins when the flush of the one before has ended, since they may write to
// the same log.
type stage int

const (
	servingRequests stage = iota
	runningPass
	runningSweep
	stepDone
)

// currentStep is the state of the step that is under way.
type currentStep struct {
	stage     stage
	begun     time.Time
	limit     int64 // bytes for each stage
	bytes     int64 // so far
	throttled bool
}

// onStep runs one step of each pass and of the sweep, unless the rate asks for a pause.
func (s *sorter) onStep(c *kit.Context) {
	s.steps++
	if !s.hasStep() {
		s.stepping = false
		s.onLook(c)
		return
	}
	begun, limit, rate := c.Now(), int64(stepBytes), s.pacer.Status().Rate
	urgent := s.pass.urgent && len(s.pass.tasks) > 0 || s.sweep != nil && s.sweep.urgent
	throttled := rate > 0 && !urgent
	if pause := s.pacer.Pause(begun); throttled && pause > 0 {
		if s.sweeping() && s.sweep.token == 0 {
			s.sweep.advanced = begun.Add(pause) // The pause does not count against its patience.
		}
		c.After(min(pause, s.interval()), step{}) // The work may become urgent meanwhile.
		return
	}
	if throttled {
		limit = min(limit, max(1, rate/8))
	}
	s.step = currentStep{begun: begun, limit: limit, throttled: throttled}
	s.continueStep(c)
}

// continueStep runs the remaining stages up to a flush that has to be waited for, and then asks for the next
// step.
func (s *sorter) continueStep(c *kit.Context) {
	now := &s.step
	for ; s.flush == nil && now.stage < stepDone; now.stage++ {
		switch now.stage {
		case servingRequests:
			now.bytes += s.runStep(c, &s.requests, now.limit)
		case runningPass:
			now.bytes += s.runStep(c, &s.pass, now.limit)
		case runningSweep:
			now.bytes += s.stepSweep(c, now.limit)
		}
	}
	if s.flush != nil {
		return
	}
	if now.throttled {
		s.pacer.Spend(now.begun, now.bytes)
	} else {
		s.pacer.Count(now.bytes)
	}
	s.maybePoll(c)
	c.Self().Tell(step{})
}

// runStep runs a step of a pass, and returns the bytes that count against the rate.
func (s *sorter) runStep(c *kit.Context, p *pass, limit int64) int64 {
	files := 0
	if len(p.tasks) > 0 {
		if room := s.room(); !p.forSpace {
			limit = min(limit, room)
		}
		if files = s.fileRoom(p.forSpace || p == &s.requests); files == 0 {
			s.warn(c, errNoInodes, "cannot copy batches from the write-ahead log into their segment")
			s.giveUp(p)
		} else if !p.forSpace && (limit <= 0 || p == &s.pass && s.sharedDiskIsFull()) {
			s.giveUp(p)
		}
	}
	done := p.step(s.config.Shared, limit, files)
	if done.bytes+done.preloaded > 0 && p == &s.pass {
		s.copied, s.pollPause = c.Now(), 0
	}
	s.metrics.sorted.Add(float64(done.bytes))
	if done.flush != nil {
		s.beginFlush(c, done.flush)
	}
	return done.bytes + done.preloaded/preloadSpeedup
}

// giveUp ends a pass that has no room. Its logs still get the checkpoints that free space.
func (s *sorter) giveUp(p *pass) {
	s.requestCheckpoints(s.stillReleasing(p.groups()))
	if p == &s.requests {
		for _, group := range p.groups() {
			s.deferred[group] = true
		}
	}
	p.tasks = nil
}

func (s *sorter) requestCheckpoints(groups []wal.GroupID) {
	for _, group := range groups {
		s.config.Janitor.Tell(janitor.Wanted{Group: group})
	}
}

// report handles the failures of a task. A later pass tries again.
func (s *sorter) report(c *kit.Context, t *task) {
	if vfs.IsNoSpace(t.failed) && !vfs.IsNoDescriptor(t.failed) {
		s.config.WAL.Tell(walactor.MakeRoom{})
	}
	if t.failed != nil && !errors.Is(t.failed, partitionlog.ErrClosed) &&
		!errors.Is(t.failed, partitionlog.ErrRestoring) {
		s.warn(c, t.failed, "cannot copy batches from the write-ahead log into their segment")
	}
}
