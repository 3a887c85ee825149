package kit_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

const hangAfter = 4 * time.Second

// supervised is a parent that restarts one child, in virtual time, and a list of what has happened.
type supervised struct {
	t      *testing.T
	system *kit.System
	child  kit.Address
	out    kit.Address // notes the messages that it gets
	wake   chan struct{}

	mu     sync.Mutex
	events []string
}

func supervise(t *testing.T, child func(*supervised) kit.Spec, steps func(*supervised)) {
	synctest.Test(t, func(t *testing.T) {
		s := &supervised{t: t, system: kit.NewSystem(kit.SystemConfig{HangAfter: hangAfter}), wake: make(chan struct{})}
		defer s.system.Shutdown()
		s.out = kit.AddressFor("out", func(message any) {
			if m, is := message.(refused); is && kit.IsGone(m.err) {
				message = fmt.Sprint("refused ", m.token)
			}
			s.note(fmt.Sprint(message))
		})
		s.child = s.system.Spawn("parent", spec(func(c *kit.Context) {
			switch m := c.Message().(type) {
			case kit.ChildFailed:
				s.note(m.Reason.(*kit.HangError).Doing)
			case kit.Terminated:
				s.note("restart")
				c.Spawn("child", child(s))
			case kit.Started:
				c.Spawn("child", child(s))
			}
		})).Child("child")
		synctest.Wait()
		steps(s)
	})
}

func (s *supervised) note(event string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.events = append(s.events, event)
}

// expect lets time pass, and compares the events of that time in any order.
func (s *supervised) expect(within time.Duration, want ...string) {
	s.t.Helper()
	time.Sleep(within)
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	slices.Sort(want)
	if slices.Sort(s.events); !slices.Equal(s.events, want) {
		s.t.Errorf("got %q, want %q", s.events, want)
	}
	s.events = nil
}

// hanging returns an actor that calls hang for request 1, and serves all others.
func hanging(policy kit.HangPolicy, hang func(*supervised, *kit.Context)) func(*supervised) kit.Spec {
	return func(s *supervised) kit.Spec {
		child := spec(func(c *kit.Context) {
			switch m := c.Message().(type) {
			case kit.Started:
				c.OnReplace(func() { s.out.Tell("freed") })
			case kit.Stopping:
				s.out.Tell("stopping")
			case request:
				if m.token == 1 {
					hang(s, c)
				}
				serve(m)
			}
		})
		child.Hang = policy
		return child
	}
}

func (s *supervised) ask(tokens ...int) {
	for _, token := range tokens {
		s.child.Tell(request{token: token, replyTo: s.out})
	}
}

func sleep(s *supervised, _ *kit.Context) { <-s.wake }

func TestAFencedTurnThatWakesHasNoEffect(t *testing.T) {
	effects := map[string]func(s *supervised, c *kit.Context, timer kit.Timer){
		"reply":      func(*supervised, *kit.Context, kit.Timer) {},
		"send":       func(s *supervised, _ *kit.Context, _ kit.Timer) { s.ask(9) },
		"write":      func(s *supervised, c *kit.Context, _ kit.Timer) { c.Guard(func() { s.note("written") }) },
		"stop":       func(s *supervised, c *kit.Context, _ kit.Timer) { c.Stop(s.child) },
		"timer":      func(s *supervised, c *kit.Context, _ kit.Timer) { c.After(1, request{replyTo: s.out}) },
		"stop timer": func(_ *supervised, _ *kit.Context, timer kit.Timer) { timer.Stop() },
		"panic":      func(*supervised, *kit.Context, kit.Timer) { panic("late") },
		"spawn": func(s *supervised, c *kit.Context, _ kit.Timer) {
			c.Spawn("late", spec(func(*kit.Context) { s.note("spawned") }))
		},
	}
	for name, effect := range effects {
		hang := func(s *supervised, c *kit.Context) {
			timer := c.After(time.Hour, "never")
			<-s.wake
			effect(s, c, timer)
		}
		t.Run("replace/"+name, func(t *testing.T) {
			supervise(t, hanging(kit.HangPolicy{Then: kit.Replace}, hang), func(s *supervised) {
				s.ask(1, 2)
				s.expect(hangAfter * 9 / 10)
				s.expect(time.Second, "refused 1", "refused 2", "handling kit_test.request", "freed", "restart")
				s.ask(3)
				s.expect(time.Minute, "{3}")
				if turns, fenced := s.system.LongTurns(), s.system.FencedTurns(); len(turns) != 0 || fenced != 1 {
					s.t.Errorf("got the long turns %v and %d fenced ones, want none and 1", turns, fenced)
				}
				close(s.wake)
				s.expect(time.Millisecond)
				s.ask(4) // The goroutine that was fenced runs this turn.
				s.expect(time.Minute, "{4}")
			})
		})
		t.Run("fence/"+name, func(t *testing.T) {
			supervise(t, hanging(kit.HangPolicy{Then: kit.Fence}, hang), func(s *supervised) {
				s.ask(1, 2)
				s.expect(hangAfter+time.Second, "refused 1", "refused 2", "handling kit_test.request")
				s.ask(3)
				s.expect(time.Hour, "refused 3")
				if turns := s.system.LongTurns(); len(turns) != 1 || !turns[0].Hung || turns[0].Path != "parent/child" {
					s.t.Errorf("got %v, want the hung child", turns)
				}
				close(s.wake)
				s.expect(time.Second, "stopping", "restart")
				if failures := s.system.TakeFailures(); len(failures) != 1 || !failures[0].Hung {
					s.t.Errorf("got %v, want one hang", failures)
				}
			})
		})
	}
}

func TestATurnThatIsNotFencedIsReportedAndContinues(t *testing.T) {
	guarded := func(s *supervised, c *kit.Context) { c.Guard(func() { <-s.wake }) }
	for name, child := range map[string]func(*supervised) kit.Spec{
		"report":    hanging(kit.HangPolicy{Then: kit.Report}, sleep),
		"guarded":   hanging(kit.HangPolicy{Then: kit.Replace}, guarded),
		"slow disk": hanging(kit.HangPolicy{Then: kit.Replace, Disk: true}, sleep),
	} {
		t.Run(name, func(t *testing.T) {
			supervise(t, child, func(s *supervised) {
				s.system.SetDiskSlow(true)
				s.ask(1, 2)
				s.expect(time.Minute + time.Second)
				if turns := s.system.LongTurns(); len(turns) != 1 || !turns[0].Hung || turns[0].For < time.Minute {
					s.t.Errorf("got %v, want the hung child", turns)
				}
				close(s.wake)
				s.expect(time.Second, "{1}", "{2}")
				if turns := s.system.LongTurns(); len(turns) != 0 {
					s.t.Errorf("got %v after the turn has ended", turns)
				}
			})
		})
	}
}

func TestTheLimitIsForEachMessage(t *testing.T) {
	policy := kit.HangPolicy{After: 10 * time.Second, Then: kit.Replace}
	supervise(t, hanging(policy, func(*supervised, *kit.Context) { time.Sleep(9 * time.Second) }), func(s *supervised) {
		s.ask(1, 1, 1)
		s.expect(time.Minute, "{1}", "{1}", "{1}")
	})
}

func TestOnlyTheRestOfAHungBatchIsRefused(t *testing.T) {
	supervise(t, func(s *supervised) kit.Spec {
		child := spec(func(c *kit.Context) {
			if batch, is := c.Message().(kit.Batch); is {
				for m := range batch.All() {
					switch m.(request).token {
					case 0:
						s.ask(1, 2, 3)
					case 2:
						<-s.wake
					case 3:
						s.note("handled after the fence")
					}
					serve(m.(request))
				}
			}
		})
		child.Mailbox, child.Hang.Then = kit.Batched(10), kit.Replace
		return child
	}, func(s *supervised) {
		s.ask(0)
		s.expect(time.Minute, "{0}", "{1}", "refused 2", "refused 3", "handling kit_test.request", "restart")
		close(s.wake)
		s.expect(time.Minute)
	})
}

// waiter waits at the position of its last message, unless that is 0.
type waiter struct{ position int }

func (w *waiter) Receive(c *kit.Context) { w.position, _ = c.Message().(int) }

func (w *waiter) Waiting() (string, uint64) {
	if w.position == 0 {
		return "", 0
	}
	return "an answer", uint64(w.position)
}

func TestAWaitThatDoesNotAdvanceIsAHang(t *testing.T) {
	supervise(t, func(*supervised) kit.Spec {
		return kit.Spec{New: func() kit.Actor { return new(waiter) }, Hang: kit.HangPolicy{Then: kit.Report}}
	}, func(s *supervised) {
		for _, position := range []int{1, 2, 3, 4, 0} {
			s.child.Tell(position)
			s.expect(hangAfter * 3 / 4)
		}
		s.expect(time.Minute)
		s.child.Tell(5)
		s.expect(hangAfter, "waiting for an answer", "restart")

		s.system.SetDiskSlow(true)
		s.child.Tell(6)
		s.expect(time.Minute)
		s.system.SetDiskSlow(false)
		s.expect(hangAfter, "waiting for an answer", "restart")
	})
}
