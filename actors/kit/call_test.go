package kit_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
)

// task is a request that tells each of its receivers what to do with it.
type task struct {
	steps   []taskStep
	replyTo kit.Address
	id      int
}

type taskStep int

const (
	answer taskStep = iota
	answerTwice
	answerAndPanic
	keep
	forward
	forwardAndPanic
	keepAndPanic
	hangAndAnswer
	keepAndStop
	taskSteps
)

type taskDone struct {
	id  int
	err error
}

func (e task) Refuse(err error) { e.replyTo.Tell(taskDone{e.id, err}) }

// office has workers that fail in every way, and a parent that rebuilds them.
type office struct {
	mu       sync.Mutex
	seen     map[int]bool // by an actor
	answered map[int]bool // by an actor that was not fenced
	outcomes map[int][]error
}

const workers, taskHang = 4, time.Second

func (o *office) note(set map[int]bool, id int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	set[id] = true
}

func (o *office) handle(c *kit.Context, e task) {
	o.note(o.seen, e.id)
	step := e.steps[0]
	switch e.steps = e.steps[1:]; step {
	case answer, answerTwice, answerAndPanic:
		o.note(o.answered, e.id)
		if e.replyTo.Tell(taskDone{id: e.id}); step == answerTwice {
			e.Refuse(errors.New("a second answer"))
		}
	case forward, forwardAndPanic:
		c.Parent().Child(fmt.Sprint("worker-", (e.id+len(e.steps))%workers)).Forward(e, e.replyTo)
	case hangAndAnswer:
		time.Sleep(3 * taskHang)
		e.Refuse(errors.New("an answer of a fenced actor"))
	case keepAndStop:
		c.Stop(c.Self())
	}
	if step == answerAndPanic || step == forwardAndPanic || step == keepAndPanic {
		panic("a worker fails")
	}
}

func (o *office) spawn(c *kit.Context, name string) {
	worker := kit.Spec{Hang: kit.HangPolicy{Then: kit.Replace}, New: func() kit.Actor {
		return kit.Func(func(c *kit.Context) {
			switch m := c.Message().(type) {
			case task:
				o.handle(c, m)
			case kit.Batch:
				for one := range m.All() {
					o.handle(c, one.(task))
				}
			}
		})
	}}
	if name[len(name)-1]%2 == 0 {
		worker.Mailbox = kit.Batched(3)
	}
	if name == "worker-3" {
		worker.Hang.Then = kit.Fence
	}
	c.Spawn(name, worker)
}

func (o *office) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		for i := range workers {
			o.spawn(c, fmt.Sprint("worker-", i))
		}
	case kit.Terminated:
		o.spawn(c, m.Who.Name())
	}
}

func TestEachCallHasExactlyOneOutcome(t *testing.T) {
	const tasks = 60
	for seed := range uint64(300) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			o := &office{seen: map[int]bool{}, answered: map[int]bool{}, outcomes: map[int][]error{}}
			system := kit.NewSystem(kit.SystemConfig{HangAfter: taskHang})
			parent := system.Spawn("office", kit.Spec{New: func() kit.Actor { return o }})
			caller := kit.AddressFor("caller", func(message any) {
				o.mu.Lock()
				defer o.mu.Unlock()
				done := message.(taskDone)
				o.outcomes[done.id] = append(o.outcomes[done.id], done.err)
			})
			for id := range tasks {
				e := task{id: id}
				for range 3 {
					e.steps = append(e.steps, max(taskStep(random.IntN(int(taskSteps)+4))-4, answer))
				}
				e.steps = append(e.steps, answer)
				timeout := time.Duration(random.IntN(3)) * taskHang
				parent.Child(fmt.Sprint("worker-", random.IntN(workers))).Call(caller, timeout,
					func(replyTo kit.Address) kit.Request { e.replyTo = replyTo; return e })
				time.Sleep(time.Duration(max(random.IntN(1000)-600, 0)) * time.Millisecond)
			}
			time.Sleep(tasks * 3 * taskHang)
			system.Shutdown()
			o.mu.Lock()
			defer o.mu.Unlock()
			for id := range tasks {
				switch got := o.outcomes[id]; {
				case len(got) != 1:
					t.Errorf("seed %d: request %d has the outcomes %v", seed, id, got)
				case got[0] == nil && !o.answered[id], errors.Is(got[0], kit.ErrStopped) && o.seen[id],
					got[0] != nil && !kit.IsGone(got[0]) && !errors.Is(got[0], context.DeadlineExceeded):
					t.Errorf("seed %d: request %d has the outcome %v; seen: %t", seed, id, got[0], o.seen[id])
				}
			}
		})
	}
}

func keeper() kit.Spec {
	return spec(func(c *kit.Context) {
		switch m := c.Message().(type) {
		case func():
			m()
		case string:
			panic(m)
		}
	})
}

func callTask(to, caller kit.Address, id int, timeout time.Duration) (replyTo kit.Address) {
	to.Call(caller, timeout, func(to kit.Address) kit.Request { replyTo = to; return task{id: id, replyTo: to} })
	return replyTo
}

func TestAForwardedCallFailsWithItsNewOwnerOnly(t *testing.T) {
	system, _ := kittest.NewInline(t)
	caller, first, second := kittest.NewProbe(system, "caller"), system.Spawn("a", keeper()), system.Spawn("b", keeper())
	replyTo := callTask(first, caller.Address, 1, 0)
	first.Tell(func() { second.Forward(task{id: 1, replyTo: replyTo}, replyTo) })
	first.Tell("fails")
	caller.ExpectNone(t)
	second.Tell("fails")
	got := kittest.Expect[taskDone](t, caller, time.Second)
	if !errors.Is(got.err, kit.ErrOutcomeUnknown) || errors.Is(got.err, kit.ErrStopped) {
		t.Errorf("got %v, want only an unknown outcome", got.err)
	}
	callTask(second, caller.Address, 2, 0)
	if got := kittest.Expect[taskDone](t, caller, time.Second); !errors.Is(got.err, kit.ErrStopped) {
		t.Errorf("got %v for a request that nobody has seen", got.err)
	}
}

func TestOneTimerServesTheDeadlinesOfAllCalls(t *testing.T) {
	system, clock := kittest.NewInline(t)
	caller, owner := kittest.NewProbe(system, "caller"), system.Spawn("owner", keeper())
	for id, seconds := range []time.Duration{3, 1, 2, 4} {
		if replyTo := callTask(owner, caller.Address, id, seconds*time.Second); id == 2 {
			replyTo.CancelCall()
		}
	}
	for second, want := range []int{1, -1, 0, 3} {
		if clock.Advance(time.Second - 1); clock.Waiting() != 1 {
			t.Errorf("got %d timers before second %d, want 1", clock.Waiting(), second+1)
		}
		caller.ExpectNone(t)
		if clock.Advance(1); want >= 0 {
			got := kittest.Expect[taskDone](t, caller, time.Second)
			if got.id != want || !errors.Is(got.err, context.DeadlineExceeded) {
				t.Errorf("second %d: got %+v, want the timeout of request %d", second+1, got, want)
			}
		}
	}
	if caller.ExpectNone(t); clock.Waiting() != 0 {
		t.Errorf("got %d timers without a call", clock.Waiting())
	}
}

type heldFile struct{ closed *int }

func (f heldFile) Discard() { *f.closed++ }

func TestALateReplyIsDiscarded(t *testing.T) {
	system, clock := kittest.NewInline(t)
	caller, closed := kittest.NewProbe(system, "caller"), 0
	replyTo := callTask(system.Spawn("owner", keeper()), caller.Address, 1, time.Second)
	clock.Advance(time.Second)
	if replyTo.Tell(heldFile{&closed}); closed != 1 || len(caller.All()) != 1 {
		t.Errorf("the file is closed %d times, or has reached the caller", closed)
	}
}

func TestAFollowerAsksEachSuccessorOnce(t *testing.T) {
	system, clock := kittest.NewInline(t)
	parent, asked, terminated := kittest.NewProbe(system, "parent"), 0, 0
	source := spec(func(c *kit.Context) {
		if c.Message() == "subscribe" {
			asked++
		}
	})
	follower := system.Spawn("follower", spec(func(c *kit.Context) {
		switch c.Message().(type) {
		case kit.Started:
			c.Follow(parent.Address.Child("source"), "subscribe")
		case kit.Terminated:
			terminated++
		}
	}))
	for want := 1; want <= 3; want++ {
		clock.Advance(time.Second)
		incarnation := parent.Spawn(t, "source", source)
		if clock.Advance(time.Second); asked != want || clock.Waiting() != 0 {
			t.Fatalf("got %d subscriptions and %d timers, want %d and none", asked, clock.Waiting(), want)
		}
		system.Stop(incarnation)
	}
	if system.Stop(follower); terminated != 0 || clock.Waiting() != 0 {
		t.Errorf("got %d Terminated and %d timers, want none", terminated, clock.Waiting())
	}
}
