package chaos

import (
	"fmt"
	"math"
	"slices"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/chaos/process"
	"github.com/chronik-go/chronik/internal/chaos/schedule"
)

// moment is a point in the traffic of the program at which a fault can strike.
type moment string

const (
	none         moment = ""
	afterFetch   moment = "after a fetch has returned records"
	beforeWrite  moment = "before its write reaches the broker"
	afterWrite   moment = "after its write is stored"
	beforeCommit moment = "before its commit reaches the broker"
	afterCommit  moment = "after its commit is stored"
)

// armedTime is how long a fault waits for its moment or its request. It outlasts the five seconds between
// two automatic commits.
const armedTime = 6 * time.Second

// trap waits for the first instance that reaches a moment.
type trap struct {
	moment moment
	// atOnce kills the instance before the frame of that moment is passed on.
	atOnce bool
	caught chan victim // has room for one
}

// victim is an instance with its process, which is held until the fault ends.
type victim struct {
	*instance
	process *process.Process
}

// reach springs the trap if it waits for this moment. It returns the frame, or nil if the frame is lost.
func (i *instance) reach(now moment, frame []byte) []byte {
	trap := i.run.trap.Load()
	if trap == nil || trap.moment != now {
		return frame
	}
	held := i.Hold()
	if held == nil {
		return frame
	}
	if !i.run.trap.CompareAndSwap(trap, nil) {
		i.Release()
		return frame
	}
	if trap.atOnce {
		_, frame = held.Signal(syscall.SIGKILL), nil // It fails only if the process has ended.
	}
	trap.caught <- victim{i, held}
	return frame
}

// isPossible reports whether the program has requests for a moment. A member of a group will commit, although
// its first automatic commit may still be seconds away.
func (s step) isPossible(at moment) bool {
	traffic := s.schedule.Traffic
	switch at {
	case afterFetch:
		return traffic.Uses(kmsg.Fetch, kmsg.ShareFetch) && !s.feed.isExhausted.Load()
	case beforeWrite, afterWrite:
		return traffic.Uses(kmsg.Produce) || s.Expect != ""
	}
	return traffic.Uses(kmsg.OffsetCommit, kmsg.EndTxn, kmsg.ShareAcknowledge, kmsg.JoinGroup,
		kmsg.ConsumerGroupHeartbeat)
}

// catch returns the first instance that reaches a moment, a delay after that moment. With no delay, that
// instance is killed already. when describes the time of the return.
func (s step) catch(at moment, delay time.Duration) (caught victim, when string, err error) {
	if !s.isPossible(at) {
		return caught, "", schedule.ErrNoTarget
	}
	armed := &trap{moment: at, atOnce: delay == 0, caught: make(chan victim, 1)}
	s.trap.Store(armed)
	select {
	case caught = <-armed.caught:
	case <-time.After(armedTime):
	case <-s.ctx.Done():
	}
	if caught.instance == nil {
		if s.trap.CompareAndSwap(armed, nil) {
			return caught, "", schedule.ErrNoTarget
		}
		caught = <-armed.caught
	}
	if delay == 0 {
		return caught, string(at), nil
	}
	if time.Sleep(delay); caught.process.HasExited() {
		caught.Release()
		return caught, "", schedule.ErrNoTarget
	}
	return caught, fmt.Sprintf("%v %s", delay, at), nil
}

// duringWork chooses a time within the program's work on the records of one fetch. If the program commits on
// a timer, nothing shows how long that work takes, so each order of magnitude gets the same chance.
func (s step) duringWork() time.Duration {
	const least, most = 100 * time.Microsecond, 300 * time.Millisecond
	work, fraction := time.Duration(s.workTime.Load()), s.Fraction("moment")
	if work == 0 || work > time.Second || s.Number("measured", 1, 4) == 1 {
		millis := math.Pow(float64(most/time.Millisecond), fraction)
		return time.Duration(millis * float64(time.Millisecond)).Round(least)
	}
	return max(least, time.Duration(fraction*float64(work)).Round(least))
}

// catchAtWork returns an instance that is busy with records.
func (s step) catchAtWork() (victim, string, error) {
	if s.Feed == "" {
		return s.catch(afterWrite, s.duringWork())
	}
	return s.catch(afterFetch, s.duringWork())
}

// withExpiry has the sessions of an instance expire in the middle of its outage.
func (i *instance) withExpiry(f *fault) *fault {
	f.halfway = func() {
		members := i.takeMembers()
		i.run.tasks.Go(func() {
			if i.endSessions(members) {
				i.run.timeline.Add("the session of %s expires", i.name)
			}
		})
	}
	return f
}

func kill(at moment) func(step) (*fault, error) {
	return func(s step) (*fault, error) {
		var delay time.Duration
		if at == afterFetch {
			delay = s.duringWork()
		} else if (at == afterWrite || at == afterCommit) && s.Number("answered", 1, 2) == 1 {
			delay = s.Duration("delay", time.Millisecond, 10*time.Millisecond) // The program gets the response.
		}
		caught, when, err := s.catch(at, delay)
		if err != nil {
			return nil, err
		}
		caught.process.Kill()
		f := s.outage(caught.Release, "kill %s %s", caught.name, when)
		caught.confirmKill()
		return caught.withExpiry(f), nil
	}
}

func (s step) stopProgram() (*fault, error) {
	caught, when, err := s.catchAtWork()
	if err != nil {
		return nil, err
	}
	f := s.outage(caught.Release, "stop %s with SIGTERM %s", caught.name, when)
	caught.stop(caught.process)
	return caught.withExpiry(f), nil
}

func (s step) freezeProgram() (*fault, error) {
	caught, when, err := s.catchAtWork()
	if err != nil {
		return nil, err
	}
	thaw, err := freeze(caught.process, caught.Release)
	if err != nil {
		return nil, err
	}
	return caught.withExpiry(s.outage(thaw, "freeze %s %s", caught.name, when)), nil
}

// freeze suspends a held process. thaw resumes and releases it.
func freeze(held *process.Process, release func()) (thaw func(), err error) {
	if err := held.Signal(syscall.SIGSTOP); err != nil {
		release()
		return nil, err
	}
	return func() {
		_ = held.Signal(syscall.SIGCONT) // It fails only if the process has ended.
		release()
	}, nil
}

func (s step) cutProgram() (*fault, error) {
	caught, when, err := s.catchAtWork()
	if err != nil {
		return nil, err
	}
	heal := caught.link.Cut()
	undo := func() {
		heal()
		caught.Release()
	}
	return caught.withExpiry(s.outage(undo, "cut off %s %s", caught.name, when)), nil
}

func (s step) delayProgram() (*fault, error) {
	running := slices.DeleteFunc(slices.Clone(s.instances), (*instance).IsFinished)
	i, ok := schedule.Choose(s.Chooser, running, func(i *instance) string { return i.name })
	if !ok {
		return nil, schedule.ErrNoTarget
	}
	undo, delay := s.delay(&i.link)
	return s.outage(undo, "delay the network of %s by %v", i.name, delay), nil
}

// expelProgram causes a rebalance while an instance still works on its records, as a long pause does.
func (s step) expelProgram() (*fault, error) {
	if !s.schedule.Traffic.Uses(kmsg.JoinGroup, kmsg.ConsumerGroupHeartbeat, kmsg.ShareGroupHeartbeat,
		kmsg.StreamsGroupHeartbeat) {
		return nil, schedule.ErrNoTarget
	}
	caught, when, err := s.catchAtWork()
	if err != nil {
		return nil, err
	}
	defer caught.Release()
	if !caught.endSessions(caught.takeMembers()) {
		return nil, schedule.ErrNoTarget
	}
	return s.brief("remove %s from its group %s", caught.name, when), nil
}
