package controller_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

func TestPartitionsOutliveLostBrokers(t *testing.T) {
	for _, one := range []struct {
		name   string
		on     []int32
		before func(*world) // the broker is given up
		dead   []int32
		kept   string // by the partition that got another group
		want   string
	}{
		{"the only replica", []int32{2}, nil, []int32{2}, "[{a 0 []}]", "[1] [] []"},
		{"one of two", []int32{1, 2}, nil, []int32{2}, "[{a 0 [1]}]", "[1 3] [3] []"},
		{"one of three", []int32{1, 2, 3}, nil, []int32{2}, "[]", "[1 4 3 2] [4] [2]"},
		{"the second of three", []int32{1, 2, 3}, func(w *world) { w.lose(2) }, []int32{2, 3},
			"[]", "[1 4 5 3 2] [4 5] [3 2]"}, // the first one has been replaced
		{"two of three, of which one may come back", []int32{1, 2, 3}, nil, []int32{3, 2}, "[]", "[1 4 3 2] [4] [2]"},
		{"one that was drained before", []int32{1, 2}, func(w *world) {
			w.do(reassign("a", 0, 1, 4))
		}, []int32{2}, "[]", "[1 4 2] [4] [2]"},
		{"one that was to come", []int32{1}, func(w *world) {
			w.do(reassign("a", 0, 2))
		}, []int32{2}, "[{a 0 [1]}]", "[1] [] []"},
	} {
		t.Run(one.name, func(t *testing.T) {
			w := newWorld(t, 5, nil)
			w.do(onBrokers("a", one.on...))
			if one.before != nil {
				one.before(w)
			}
			before := w.tail.Topic("a").Partitions[0]
			if got := fmt.Sprint(w.lose(one.dead...)); got != one.kept {
				t.Errorf("got other groups for %s, want %s", got, one.kept)
			}
			w.expect("a", 0, one.want)
			after := w.tail.Topic("a").Partitions[0]
			if anew := after.Group != before.Group; anew != (one.kept != "[]") || anew != (after.FirstTerm() > 1) {
				t.Errorf("group %d, which begins in term %d, after group %d", after.Group, after.FirstTerm(), before.Group)
			}
			if again := w.lose(one.dead...); again != nil {
				t.Errorf("asked again: %v", again)
			}
			if after.Reassigning() {
				w.complete("a", 0)
			}
			w.do(controller.UnregisterBroker{ID: one.dead[len(one.dead)-1]})
		})
	}
}

// TestReassignmentAwayFromALostBrokerIsNotCalledOffToIt: what is lost is no place to go back to.
func TestReassignmentAwayFromALostBrokerIsNotCalledOffToIt(t *testing.T) {
	w := newWorld(t, 4, nil)
	w.do(onBrokers("a", 1, 2, 3))
	w.lose(2)
	w.do(reassign("a", 0))
	w.expect("a", 0, "[1 3 4 2] [] [4 2]")
}

// quorumCheck asks about the partition while some brokers are dead.
func (w *world) quorumCheck(dead ...int32) controller.QuorumCheck {
	alive := func(id int32) bool { return !slices.Contains(dead, id) }
	p := w.tail.Topic("a").Partitions[0]
	return controller.QuorumCheck{
		Image: w.tail, Partition: p, States: members(p, alive), Alive: alive, ForceRemoved: controller.NoBroker,
	}
}

func TestOnlyACertainLossNeedsNobodysWord(t *testing.T) {
	newDisk := func(id int32) func(*world) {
		return func(w *world) {
			w.do(controller.RegisterBroker{ID: id, Features: features.Registered(), Directory: [16]byte{90, byte(id)}, Empty: true})
		}
	}
	for _, one := range []struct {
		name        string
		on          []int32
		disks       []int32 // brokers that get new ones
		dead        []int32
		forceRemove int32
		gone        bool
		want        string
	}{
		{"one of two is away", []int32{1, 2}, nil, []int32{2}, controller.NoBroker, false, "waits for [2]"},
		{"one of two has a new disk", []int32{1, 2}, []int32{2}, nil, controller.NoBroker, false, "founded by [1]"},
		{"two of three have new disks", []int32{1, 2, 3}, []int32{2, 3}, nil, controller.NoBroker, false, "needs somebody's word"},
		{"somebody says that this is all there is", []int32{1, 2, 3}, []int32{2, 3}, nil, 3, false, "founded by [1]"},
		{"one of two does not answer and is to leave", []int32{1, 2}, nil, []int32{2}, 2, false, "founded by [1] without [2]"},
		{"two of three do not answer, one is to leave", []int32{1, 2, 3}, nil, []int32{2, 3}, 2, true, "waits for [3]"},
		{"the only one is silent for a moment", []int32{2}, nil, []int32{2}, 2, false, "waits for [2]"},
		{"the only one is silent for long", []int32{2}, nil, []int32{2}, 2, true, "founded by [] without [2]"},
		{"the only one answers", []int32{2}, nil, nil, 2, true, "stays"},
	} {
		t.Run(one.name, func(t *testing.T) {
			w := newWorld(t, 4, nil)
			w.do(onBrokers("a", one.on...))
			before := w.tail.Topic("a").Partitions[0]
			for _, id := range one.disks {
				newDisk(id)(w)
			}
			i := w.quorumCheck(one.dead...)
			i.ForceRemoved, i.Gone = one.forceRemove, one.gone
			for n := range i.States { // the group has not got round to anything
				i.States[n].Memberships = []group.Membership{{Voters: numbers(before.Replicas)}}
				if !slices.Contains(before.Replicas, image.ReplicaID(i.States[n].Replica)) {
					i.States[n].Memberships = nil
				}
			}
			if got := describe(i.PlanRecovery()); got != one.want {
				t.Errorf("got %s, want %s", got, one.want)
			}
		})
	}
}

func numbers(replicas []image.ReplicaID) (ids []uint64) {
	for _, replica := range replicas {
		ids = append(ids, uint64(replica))
	}
	return ids
}

func describe(s controller.RecoveryPlan) string {
	switch {
	case len(s.Waits) > 0:
		return fmt.Sprint("waits for ", s.Waits)
	case s.NeedsOperator:
		return "needs somebody's word"
	case !s.NewGroup:
		return "stays"
	}
	text := fmt.Sprint("founded by ", image.BrokersOf(s.Seeds))
	if len(s.Unreachable) > 0 {
		text += fmt.Sprint(" without ", s.Unreachable)
	}
	return text
}

// TestStaleReconfigurationsDoNothing asks the members, and lets something happen before the controller hears what follows.
func TestStaleReconfigurationsDoNothing(t *testing.T) {
	for name, between := range map[string]func(*world, controller.ForceReconfigure){
		"another node was faster":                    func(w *world, r controller.ForceReconfigure) { w.do(r) },
		"the seed has lost its disk":                 func(w *world, _ controller.ForceReconfigure) { w.do(registration(1, 91)) },
		"the one that was silent speaks":             func(w *world, _ controller.ForceReconfigure) { w.planner = w.planner.In(controller.Cluster{}) },
		"the partition has moved away from the seed": func(w *world, _ controller.ForceReconfigure) { w.do(reassign("a", 0, 3, 4)); w.complete("a", 0) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 4, nil)
			w.do(onBrokers("a", 1, 2))
			w.planner = w.planner.In(controller.Cluster{Alive: func(id int32) bool { return id != 2 }})
			i := w.quorumCheck(2)
			i.ForceRemoved = 2
			s := i.PlanRecovery().Reconfiguration
			request := controller.ForceReconfigure{ID: w.tail.Topic("a").ID, Version: w.tail.Version(), Partitions: []controller.Reconfiguration{s}}
			between(w, request)
			before := w.tail
			if event := w.do(request).(image.PartitionsReassigned); len(event.Partitions) > 0 || w.tail != before {
				t.Errorf("got %+v", event)
			}
		})
	}
}

// TestRecoveryGoesOnWithoutABrokerOnAnotherDirectory: it runs, and what its replicas knew is away all the same.
func TestRecoveryGoesOnWithoutABrokerOnAnotherDirectory(t *testing.T) {
	for _, on := range []struct {
		directory byte
		changes   int
	}{{77, 1}, {2, 0}} {
		w := newWorld(t, 4, nil)
		w.do(onBrokers("a", 1, 2))
		i := w.quorumCheck(2)
		i.ForceRemoved, i.Gone = 2, true
		request := controller.ForceReconfigure{
			ID: w.tail.Topic("a").ID, Version: w.tail.Version(), Partitions: []controller.Reconfiguration{i.PlanRecovery().Reconfiguration},
		}
		w.planner = w.planner.In(controller.Cluster{Directory: func(id int32) (string, bool) {
			directory := w.tail.Broker(id).Directory
			if on.directory == 77 {
				directory[0]++
			}
			return image.TopicID(directory).String(), true
		}})
		if event := w.do(request).(image.PartitionsReassigned); len(event.Partitions) != on.changes {
			t.Errorf("got %+v on directory %d, want %d changes", event, on.directory, on.changes)
		}
	}
}

func registration(id int32, directory byte) controller.RegisterBroker {
	return controller.RegisterBroker{
		ID: id, Directory: [16]byte{directory}, Empty: true, Features: features.Registered(),
	}
}

func TestFewerReplicasHaveToBeAllowed(t *testing.T) {
	w := newWorld(t, 3, nil)
	w.do(onBrokers("a", 1, 2, 3))
	w.do(onBrokers("b", 1, 2, 3))
	w.do(onBrokers("c", 1))
	_, err := w.planner.Plan(w.tail, controller.Drain{Broker: 3})
	want := "Without broker 3 there are not enough running brokers for all replicas: 2 partitions would have one replica " +
		"less each, those of the topics a, b. Nothing is lost by that, but it has to be allowed. The flag is --fewer-replicas."
	if protocol.CodeOf(err) != protocol.InvalidReplicationFactor || *protocol.MessageOf(err) != want {
		t.Errorf("got %v", err)
	}
	w.carryOut(controller.Drain{Broker: 3, FewerReplicas: true})
	w.expect("a", 0, "[1 2] [] []")
}

// TestAWitnessIsWaitedForLikeAnyVoter: it is on a broker that runs, and may only be slow to answer.
func TestAWitnessIsWaitedForLikeAnyVoter(t *testing.T) {
	w := newWorld(t, 3, nil)
	w.do(onBrokers("a", 1, 2))
	i := w.quorumCheck(2)
	i.ForceRemoved, i.Gone = 2, true
	witness := group.WitnessID(uint64(image.NewReplicaID(3, 1)))
	i.States[0].Memberships[0].Voters = append(i.States[0].Memberships[0].Voters, witness)
	if got := i.PlanRecovery(); got.NewGroup || !slices.Equal(got.Waits, []int32{3}) {
		t.Errorf("got %s, want the witness to be asked first", describe(got))
	}
}

// TestReplicaInThePlaceOfAWitnessIsNotWaitedFor: the witness stays until a leader lets it go, and there is none before
// the partition goes on.
func TestReplicaInThePlaceOfAWitnessIsNotWaitedFor(t *testing.T) {
	w := newWorld(t, 3, nil)
	w.do(onBrokers("a", 1, 2))
	initialVoters := w.tail.Topic("a").Partitions[0].Founders
	w.do(registration(2, 92))
	w.do(registration(3, 93))
	w.do(reassign("a", 0, 1, 3))
	i := w.quorumCheck()
	i.States, i.ForceRemoved = nil, 2
	for _, id := range numbers(i.Partition.Replicas) {
		switch image.ReplicaID(id).Broker() {
		case 1:
			i.States = append(i.States, group.ReplicaState{
				Replica: id, Memberships: []group.Membership{{Voters: numbers(initialVoters)}}, Last: 9, HasFormerLog: true,
			})
		case 2:
			i.States = append(i.States, group.ReplicaState{Replica: id})
		}
	}
	witness, available := i.Partition.WitnessOn(3)
	if _, replica := i.Partition.ReplicaOn(3); !available || !replica {
		t.Fatalf("got %+v, want a replica and a dismissed witness on broker 3", i.Partition)
	}
	i.States = append(i.States, group.ReplicaState{Replica: uint64(witness), Witness: true})
	if got, want := describe(i.PlanRecovery()), "founded by [1]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// TestWitnessOfABrokerThatIsGivenUpIsNotWaitedFor: of two replicas one was given up before, and their witness is on the
// broker that is given up now.
func TestWitnessOfABrokerThatIsGivenUpIsNotWaitedFor(t *testing.T) {
	w := newWorld(t, 4, nil)
	w.do(onBrokers("a", 1, 2))
	p := w.tail.Topic("a").Partitions[0]
	witness := image.ReplicaID(group.WitnessID(uint64(image.NewReplicaID(3, 1))))
	p.Witness, p.Removing, p.Lost = witness, p.Replicas[1:], p.Replicas[1:]
	says := group.ReplicaState{Replica: uint64(p.Replicas[0]), LastTerm: 2, Last: 9, HasFormerLog: true, Memberships: []group.Membership{{
		Index: 1, Voters: []uint64{uint64(p.Replicas[0]), uint64(p.Replicas[1]), uint64(witness)},
	}}}
	for _, one := range []struct {
		removed int32
		gone    bool
		alive   []int32
		want    string
	}{
		{3, true, []int32{1}, "founded by [1] without [2]"},
		{3, false, []int32{1}, "waits for [3]"},
		{3, true, []int32{1, 3}, "waits for [3]"},
		{2, true, []int32{1}, "waits for [3]"},
	} {
		i := controller.QuorumCheck{
			Image: w.tail, Partition: p, States: []group.ReplicaState{says}, ForceRemoved: one.removed, Gone: one.gone,
			Alive: func(id int32) bool { return slices.Contains(one.alive, id) },
		}
		if got := describe(i.PlanRecovery()); got != one.want {
			t.Errorf("got %q, want %q of %+v", got, one.want, one)
		}
	}
}
