//test:race

package coordinator

import (
	"context"
	"fmt"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/coordinator/groups/offsets"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/vfs"
)

// stage is a coordinator over a real log, with a core that commits when it is told to.
type stage struct {
	t      *testing.T
	broker *requesttest.Broker
	core   *requesttest.Core
	number int
	group  string // that is asked
}

func newStage(t *testing.T) *stage {
	b := requesttest.New(t, vfs.NewMem())
	b.CreateTopic(image.OffsetsTopic, 1, nil)
	return &stage{t: t, group: "g", broker: b, core: b.Cores[image.OffsetsTopic+"-0"]}
}

func (s *stage) coordinator() kit.Address { return s.coordinatorIn(s.broker.System) }

func (s *stage) coordinatorIn(system *kit.System) kit.Address {
	s.number++
	return system.Spawn("coordinator-0."+string(rune('a'+s.number)), Spec(Options{
		Replica: s.broker.Replica(image.OffsetsTopic, 0),
		Settings: &groupactor.Settings{
			Classic: classic.Settings{MinSession: time.Second, MaxSession: time.Hour, MaxSize: 10},
			Image:   s.broker.Env.Image, Retention: func() time.Duration { return time.Hour }, MaxMetadataBytes: 10,
		},
		CleanupInterval: time.Hour, Low: s.broker.LacksSpace, Loaded: func() {},
	}))
}

var place = offsets.TopicPartition{Topic: "orders", Partition: 1}

func (s *stage) ask(to kit.Address, body any) coordinatorkit.Answered {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	answered, err := kit.Ask[coordinatorkit.Answered](ctx, s.broker.System, to, func(replyTo kit.Address) any {
		return groupactor.Ask{Group: s.group, Body: body, ReplyTo: replyTo}
	})
	if err != nil {
		s.t.Fatal(err)
	}
	return answered
}

// commit returns the outcome of a commit once the log has been read.
func (s *stage) commit(to kit.Address, offset int64) (code protocol.Code) {
	s.t.Helper()
	item := groupactor.CommitItem{TopicPartition: place, Offset: records.Offset{Offset: offset, LeaderEpoch: -1}, Retention: -1}
	requesttest.Eventually(s.t, func() bool {
		answered := s.ask(to, groupactor.Commit{Generation: -1, Items: []groupactor.CommitItem{item}})
		if code = answered.Code; code == protocol.None {
			code = answered.Result.([]protocol.Code)[0]
		}
		return code != protocol.CoordinatorLoadInProgress
	})
	return code
}

func (s *stage) committed(to kit.Address) (offset int64) {
	s.t.Helper()
	fetch := groupactor.Fetch{Partitions: []offsets.TopicPartition{place}}
	requesttest.Eventually(s.t, func() bool {
		answered := s.ask(to, fetch)
		if answered.Code != protocol.None {
			return false
		}
		found, is := answered.Result.([]groupactor.Fetched)
		if !is {
			found = groupactor.Absent(fetch)
		}
		offset = found[0].Offset.Offset
		return true
	})
	return offset
}

func TestNextCoordinatorReadsWhatWasCommitted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		first := s.coordinator()
		for offset := range int64(3) {
			if code := s.commit(first, offset); code != protocol.None {
				t.Fatalf("got %s, want the offset committed", code)
			}
		}
		if got := s.committed(s.coordinator()); got != 2 {
			t.Errorf("got offset %d, want the last one, 2", got)
		}
	})
}

// A commit whose outcome is not known is refused, and so is everything after it by the same coordinator: what
// it has in memory may not be what the log will say.
func TestCoordinatorStopsWhenAnOutcomeIsNotKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		first := s.coordinator()
		if code := s.commit(first, 1); code != protocol.None {
			t.Fatalf("got %s, want the offset committed", code)
		}
		lost := group.ErrLostLeadership
		s.core.Refuse.Store(&lost)
		if code := s.commit(first, 2); code != protocol.NotCoordinator {
			t.Errorf("got %s for a commit that was lost, want NOT_COORDINATOR", code)
		}
		s.core.Refuse.Store(nil)
		select {
		case <-first.Done():
		case <-time.After(20 * time.Second):
			t.Fatal("the coordinator goes on, want it stopped")
		}
		if got := s.committed(s.coordinator()); got != 1 {
			t.Errorf("got offset %d, want what was committed, 1", got)
		}
	})
}

// TestNextCoordinatorKnowsWhatWasUnderWay: a coordinator that fails leaves writes behind that are committed
// when the next one is there already.
func TestNextCoordinatorKnowsWhatWasUnderWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		first := s.coordinator()
		if code := s.commit(first, 1); code != protocol.None {
			t.Fatalf("got %s, want the offset committed", code)
		}
		s.core.Hold.Store(true)
		s.send(first, 2)
		if err := s.broker.System.StopAndWait(t.Context(), first); err != nil {
			t.Fatal(err)
		}
		before := s.core.Proposals.Load()
		second := s.coordinator()
		requesttest.Eventually(t, func() bool { return s.core.Proposals.Load() > before })
		s.broker.Replica(image.OffsetsTopic, 0).Core.Tell(requesttest.Resume{})
		if got := s.committed(second); got != 2 {
			t.Errorf("got offset %d, want the one that was under way, 2", got)
		}
	})
}

// send commits an offset and waits until the log has been asked for it.
func (s *stage) send(to kit.Address, offset int64) <-chan coordinatorkit.Answered {
	s.t.Helper()
	before := s.core.Proposals.Load()
	answers := make(chan coordinatorkit.Answered, 1)
	s.number++
	caller := s.broker.System.Spawn(fmt.Sprintf("committer-%d", s.number), kit.Spec{
		New: func() kit.Actor { return collector(answers) },
	})
	item := groupactor.CommitItem{TopicPartition: place, Offset: records.Offset{Offset: offset, LeaderEpoch: -1}, Retention: -1}
	to.Call(caller, 0, func(replyTo kit.Address) kit.Request {
		commit := groupactor.Commit{Generation: -1, Items: []groupactor.CommitItem{item}}
		return groupactor.Ask{Group: "g", Body: commit, ReplyTo: replyTo}
	})
	requesttest.Eventually(s.t, func() bool { return s.core.Proposals.Load() > before })
	return answers
}

// TestCoordinatorStopsWhenAnAnswerIsLost: the group would wait for it for ever.
func TestCoordinatorStopsWhenAnAnswerIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		clock := kittest.NewClock()
		system := kit.NewSystem(kit.SystemConfig{Name: "beside", Clock: clock})
		t.Cleanup(system.Shutdown)
		first := s.coordinatorIn(system)
		if code := s.commit(first, 1); code != protocol.None {
			t.Fatalf("got %s, want the offset committed", code)
		}
		s.core.Hold.Store(true) // and never told to go on
		answers := s.send(first, 2)
		requesttest.Eventually(t, func() bool {
			clock.Advance(time.Second)
			select {
			case <-first.Done():
				return true
			default:
				return false
			}
		})
		if answered := <-answers; answered.Code != protocol.NotCoordinator {
			t.Errorf("got %s, want NOT_COORDINATOR", answered.Code)
		}
	})
}

// TestGroupsWithNamesThatNoKeyCanHoldAreRefused: their offsets would be written under another name, and be
// lost with the coordinator.
func TestGroupsWithNamesThatNoKeyCanHoldAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		first := s.coordinator()
		s.committed(first)
		s.group = strings.Repeat("g", math.MaxInt16)
		if code := s.commit(first, 1); code != protocol.None {
			t.Errorf("got %s for the longest name that there may be", code)
		}
		if got := s.committed(s.coordinator()); got != 1 {
			t.Errorf("got offset %d from the next coordinator, want 1", got)
		}
		s.group += "g"
		if code := s.commit(first, 1); code != protocol.InvalidGroupID {
			t.Errorf("got %s for a name that is too long, want INVALID_GROUP_ID", code)
		}
	})
}

func TestNothingIsWrittenWithoutRoomOnTheDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		first := s.coordinator()
		s.broker.DiskLow.Store(true)
		if code := s.commit(first, 1); code != protocol.CoordinatorNotAvailable {
			t.Errorf("got %s, want COORDINATOR_NOT_AVAILABLE", code)
		}
		s.broker.DiskLow.Store(false)
		if code := s.commit(first, 1); code != protocol.None {
			t.Errorf("got %s with room again, want the offset committed", code)
		}
	})
}

// A busy log refuses writes for the moment; the coordinator goes on.
func TestCoordinatorGoesOnWhenTheLogIsBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		first := s.coordinator()
		s.committed(first) // it has read the log
		busy := group.ErrBusy
		s.core.Refuse.Store(&busy)
		if code := s.commit(first, 1); code != protocol.CoordinatorNotAvailable {
			t.Errorf("got %s, want COORDINATOR_NOT_AVAILABLE", code)
		}
		s.core.Refuse.Store(nil)
		if code := s.commit(first, 2); code != protocol.None || s.committed(first) != 2 {
			t.Errorf("got %s, offset %d, want 2 committed", code, s.committed(first))
		}
	})
}

// TestOffsetsWaitForTheConfirmation: a coordinator that was frozen may not know that there is another one.
// What it has in memory is told when its partition's group has confirmed that it leads, and what came
// meanwhile shares the next question. That the group is not known is no exception.
func TestOffsetsWaitForTheConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		first := s.coordinator()
		if code := s.commit(first, 1); code != protocol.None {
			t.Fatalf("got %s, want the offset committed", code)
		}
		before := s.core.Proposals.Load()
		s.core.Hold.Store(true)
		const callers = 10
		answers := make(chan coordinatorkit.Answered, callers)
		for i := range callers {
			caller := s.broker.System.Spawn(fmt.Sprintf("caller-%d", i), kit.Spec{
				New: func() kit.Actor { return collector(answers) },
			})
			name := "g"
			if i%2 == 1 {
				name = "nobody knows it"
			}
			fetch := groupactor.Fetch{Partitions: []offsets.TopicPartition{place}}
			first.Tell(groupactor.Ask{Group: name, Body: fetch, ReplyTo: caller})
		}
		requesttest.Eventually(t, func() bool { return s.core.Proposals.Load() > before })
		if len(answers) > 0 {
			t.Fatalf("got %d answers before the confirmation, want none", len(answers))
		}
		s.broker.Replica(image.OffsetsTopic, 0).Core.Tell(requesttest.Resume{})
		for range callers {
			if answered := <-answers; answered.Code != protocol.None {
				t.Errorf("got %s, want the offsets", answered.Code)
			}
		}
		if asked := s.core.Proposals.Load() - before; asked > 2 {
			t.Errorf("got %d questions for %d requests, want 2: one alone, one shared", asked, callers)
		}
		s.core.Refuse.Store(new(error(group.ErrNotLeader{Leader: 2, Term: 9})))
		if answered := s.ask(first, groupactor.Fetch{Partitions: []offsets.TopicPartition{place}}); answered.Code != protocol.NotCoordinator {
			t.Errorf("got %s of a coordinator that leads no more, want NOT_COORDINATOR", answered.Code)
		}
		s.core.Refuse.Store(new(group.ErrLostLeadership))
		if answered := s.ask(first, groupactor.Fetch{Partitions: []offsets.TopicPartition{place}}); answered.Code != protocol.NotCoordinator {
			t.Errorf("got %s of a coordinator that lost its leadership, want NOT_COORDINATOR", answered.Code)
		}
	})
}

// collector hands on what it is answered.
type collector chan coordinatorkit.Answered

func (c collector) Receive(context *kit.Context) {
	if answered, is := context.Message().(coordinatorkit.Answered); is {
		c <- answered
	}
}

// TestLostConfirmationHoldsUpNobodyForLong: whoever waits for an answer that does not come is told to try
// again, and who comes later gets a question of his own.
func TestLostConfirmationHoldsUpNobodyForLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		clock := kittest.NewClock()
		system := kit.NewSystem(kit.SystemConfig{Name: "beside", Clock: clock})
		t.Cleanup(system.Shutdown)
		first := s.coordinatorIn(system)
		if code := s.commit(first, 1); code != protocol.None {
			t.Fatalf("got %s, want the offset committed", code)
		}
		answers := make(chan coordinatorkit.Answered, 1)
		caller := s.broker.System.Spawn("caller", kit.Spec{New: func() kit.Actor { return collector(answers) }})
		before := s.core.Proposals.Load()
		s.core.Hold.Store(true) // and never told to go on: the answer is lost
		first.Tell(groupactor.Ask{Group: "g", Body: groupactor.Fetch{Partitions: []offsets.TopicPartition{place}}, ReplyTo: caller})
		requesttest.Eventually(t, func() bool { return s.core.Proposals.Load() > before })
		s.core.Hold.Store(false)
		clock.Advance(confirmTimeout)
		if got := s.committed(first); got != 1 {
			t.Errorf("got offset %d, want 1", got)
		}
		if answered := <-answers; answered.Code != protocol.CoordinatorNotAvailable {
			t.Errorf("got %s for the one who waited, want COORDINATOR_NOT_AVAILABLE", answered.Code)
		}
	})
}
