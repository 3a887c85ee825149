package broker

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/local/localactor"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/storage/janitor"
)

// partOwner is an actor that runs one part of the root actor. Its children only record their messages.
type partOwner struct {
	t       *testing.T
	self    kit.Address
	clock   *kittest.Clock
	receive func(*kit.Context)
	seen    []string
}

func newPartOwner(t *testing.T) *partOwner {
	system, clock := kittest.NewInline(t)
	o := &partOwner{t: t, clock: clock, receive: func(*kit.Context) {}}
	o.self = system.Spawn("owner", kit.Spec{New: func() kit.Actor {
		return kit.Func(func(c *kit.Context) {
			if run, is := c.Message().(func(*kit.Context)); is {
				run(c)
			} else {
				o.receive(c)
			}
		})
	}})
	return o
}

func (o *partOwner) do(run func(*kit.Context)) { o.self.Tell(run) }

func (o *partOwner) childSpec() kit.Spec {
	return kit.Spec{New: func() kit.Actor {
		return kit.Func(func(c *kit.Context) {
			if _, stops := c.Message().(kit.Stopping); !stops {
				o.seen = append(o.seen, fmt.Sprintf("%s %T", c.Self().Name(), c.Message()))
			}
		})
	}}
}

// spawn starts the rows as children, and forgets their starts.
func (o *partOwner) spawn(table children) children {
	for _, child := range table {
		child.spec = o.childSpec
	}
	o.do(func(c *kit.Context) { _ = table.spawn(c) }) // Only a trySpec fails.
	o.seen = nil
	return table
}

// expect compares the messages of the children since the last call, in any order.
func (o *partOwner) expect(want ...string) {
	o.t.Helper()
	if slices.Sort(o.seen); !slices.Equal(o.seen, want) {
		o.t.Errorf("got %q, want %q", o.seen, want)
	}
	o.seen = nil
}

func TestEachStepOfAShutdownFollowsTheReplyToTheLast(t *testing.T) {
	o := newPartOwner(t)
	table := o.spawn(children{
		{name: nameRaft}, {name: nameGroups}, {name: nameLocal}, {name: nameDisks},
		{name: "a", kafka: true, drainAs: "a"}, {name: "b", kafka: true, drainAs: "b"},
	})
	s := controlledShutdown{state: draining, within: time.Minute, janitors: o.self.Child(nameDisks)}
	isDue := false
	o.receive = func(c *kit.Context) { isDue = s.receive(c, table) }
	for _, step := range []struct {
		reply any
		want  []string
	}{
		{maintenanceBegun{errors.New("no controller")}, []string{"raft raftactor.Resign"}},
		{raftactor.Resigned{}, []string{"a listener.Drain", "b listener.Drain", "groups kit.Stopped"}},
		{listener.Drained{Name: "b"}, nil},
		{listener.Drained{Name: "a"}, []string{"a kit.Stopped", "b kit.Stopped", "local localactor.Drain"}},
		{localactor.Drained{}, []string{"disks janitor.CheckpointNow"}},
	} {
		o.self.Tell(step.reply)
		if o.expect(step.want...); isDue {
			t.Errorf("the children stop after %T", step.reply)
		}
	}
	if o.self.Tell(janitor.CheckpointsMade{}); !isDue {
		t.Error("the children do not stop after the checkpoints")
	}
}

func TestAShutdownNeverReturnsToDraining(t *testing.T) {
	o, s, isDue := newPartOwner(t), controlledShutdown{state: draining}, false
	o.spawn(children{{name: nameRaft}})
	o.receive = func(c *kit.Context) { isDue = s.receive(c, nil) }
	if o.self.Tell(shutdownExpired{}); !isDue {
		t.Error("the deadline does not end the drain")
	}
	s.reach(childrenStop)
	s.reach(clientsFinish)
	o.self.Tell(maintenanceBegun{})
	o.self.Tell(shutdownExpired{})
	if o.expect(); s.state != childrenStop || isDue {
		t.Errorf("got the state %d, and a second end of the drain: %t", s.state, isDue)
	}
}

func TestTheOwnerOfRaftGroupsIsNotRebuiltOnAFailedHost(t *testing.T) {
	o := newPartOwner(t)
	table := o.spawn(children{{name: nameRaft}, {name: nameMetadata, restart: withRaft}, {name: nameLocal}})
	check := func(err error) {
		if err != nil {
			t.Error(err)
		}
	}
	o.receive = func(c *kit.Context) {
		switch m := c.Message().(type) {
		case kit.Terminated:
			check(table.named(m.Who.Name()).scheduleRestart(c))
		case rebuild:
			check(table.onRebuild(c, m, true))
		}
	}
	o.do(func(c *kit.Context) { check(table.onFailed(c, kit.ChildFailed{Who: c.Self().Child(nameRaft)})) })
	o.clock.Advance(time.Second)
	o.expect("metadata kit.Stopped")
	o.do(func(c *kit.Context) { c.Stop(c.Self().Child(nameRaft)) })
	o.clock.Advance(time.Second)
	o.expect("metadata kit.Started", "raft kit.Started", "raft kit.Stopped")
	o.receive = func(*kit.Context) {}
}

func TestAMissingTopicIsSubmittedOnceUntilItsRetry(t *testing.T) {
	o, topics := newPartOwner(t), topicCreation{declared: []TopicSpec{{Name: "orders", Partitions: 1}}}
	o.spawn(children{{name: nameMetadata}})
	var notReady, fatal error
	o.receive = func(c *kit.Context) { fatal = topics.receive(c, func(err error) { notReady = err }) }
	for range 2 {
		o.do(func(c *kit.Context) {
			if topics.ensure(c, image.New(), 1, nil) {
				t.Error("an empty image has the topic")
			}
		})
	}
	o.expect("metadata metadata.Submit")
	o.self.Tell(metadata.Submitted{Err: &protocol.Error{Code: protocol.NotController}})
	o.clock.Advance(topicRetryInterval)
	if o.expect("metadata metadata.Submit"); notReady == nil || fatal != nil {
		t.Errorf("without a controller: got the reason %v and the error %v", notReady, fatal)
	}
	if o.self.Tell(metadata.Submitted{Err: &protocol.Error{Code: protocol.InvalidConfig}}); fatal == nil || canPass(fatal) {
		t.Errorf("an invalid config: got %v, want a final error", fatal)
	}
}

func TestCallersAreAnsweredOnce(t *testing.T) {
	answers, replies := 0, make(chan endpointDescribed, 2)
	caller := kit.AddressFor("caller", func(any) { answers++ })
	cs := callers{waiting: []Await{{ReplyTo: caller}}, dialing: []describeEndpoint{{reply: replies}}}
	for range 2 {
		cs.answer(Ready{})
		cs.refuseDialing(errNotServing)
	}
	if answers != 1 || len(replies) != 1 {
		t.Errorf("got %d answers and %d refusals, want one of each", answers, len(replies))
	}
}

func TestAttemptsLogAnObstacleOnceAMinuteUntilTheyAreOverdue(t *testing.T) {
	s, begin := attempts{options: Options{StartRetryPeriod: 2 * time.Minute}, series: new(atomic.Int32)}, time.Unix(1, 0)
	for _, failure := range []struct {
		after             time.Duration
		obstacle          string
		isNews, isOverdue bool
	}{
		{0, "locked", true, false},
		{time.Second, "locked", false, false},
		{2 * time.Second, "port in use", true, false},
		{2 * time.Minute, "port in use", true, true},
	} {
		now := begin.Add(failure.after)
		isOverdue, isNews := s.isOverdue(now), s.noteObstacle(now, errors.New(failure.obstacle))
		if isNews != failure.isNews || isOverdue != failure.isOverdue {
			t.Errorf("got %t and %t, want %+v", isNews, isOverdue, failure)
		}
	}
	if first, second := s.noteOpened(), s.noteOpened(); first || !second {
		t.Errorf("got %t and %t, want only the second opening to be a retry", first, second)
	}
}
