package replicamanager

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/wal"
)

// witnessed creates topic "a" of one partition on brokers 2 and 3, with its witness on this node.
func (w *world) witnessed() image.Partition {
	w.Helper()
	command := topicOf("a", topic(1), 2, 3)
	command.GetCreateTopic().Partitions[0].Witness = new(self)
	w.change(command)
	return w.partition(topic(1))
}

// seatOf returns the command that changes the witness of topic "a".
func seatOf(change *metadatapb.Seat) *metadatapb.Command {
	id := topic(1)
	return &metadatapb.Command{Kind: &metadatapb.Command_SeatWitnesses{
		SeatWitnesses: &metadatapb.SeatWitnesses{Id: id[:], Seats: []*metadatapb.Seat{change}},
	}}
}

func left(p image.Partition) *metadatapb.Command {
	return seatOf(&metadatapb.Seat{Left: raftIDs(p.Dismissed)})
}

// upgrade registers all brokers as those that know what witnesses are.
func (w *world) upgrade() { w.registerCurrent(4, 0) }

// useEpochs registers brokers and raises the metadata format, so that assignments have epochs.
func (w *world) useEpochs(brokers int32) { w.registerCurrent(max(brokers, 4), image.PlacementFormat) }

func (w *world) registerCurrent(brokers, format int32) {
	for id := int32(1); id <= brokers; id++ {
		command := register(id, byte(id))
		command.Format = format
		for name, r := range features.Registered() {
			command.GetRegisterBroker().Features = append(command.GetRegisterBroker().Features,
				&metadatapb.FeatureRange{Name: name, Min: int32(r.Min), Max: int32(r.Max)})
		}
		w.apply(command)
	}
}

// rebuild stops the manager and has another one begin.
func (w *world) rebuild() {
	w.Helper()
	w.system.Stop(w.manager)
	kittest.Expect[kit.Terminated](w, w.broker, time.Second)
	w.manager = w.broker.Spawn(w.T, "partitions", Spec(w.options))
	w.begin(true)
}

// witness checks who runs as the witness of a partition here.
func (w *world) witness(p image.Partition, want image.ReplicaID) raftactor.Spec {
	w.Helper()
	spec := w.raft.specs[p.Group]
	if spec.Replica != uint64(want) {
		w.Fatalf("replica %x runs, want the witness %x", spec.Replica, want)
	}
	return spec
}

func TestWitnessThatIsAnInitialVoterKnowsTheOthers(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	p := w.witnessed()
	if spec := w.witness(p, p.Witness); !slices.Equal(spec.Voters, raftIDs(p.Founders)) {
		t.Errorf("got the voters %x, want %x", spec.Voters, p.Founders)
	}
	if w.table.Lookup("a", 0) != nil {
		t.Error("clients find a replica here")
	}
	w.change(seatOf(&metadatapb.Seat{Broker: new(int32(4))}))
	w.witness(p, p.Witness) // until the group has let it go
	w.change(left(w.partition(topic(1))), seatOf(&metadatapb.Seat{Broker: new(self)}))
	p = w.partition(topic(1))
	if spec := w.witness(p, p.Witness); spec.Voters != nil || !slices.Equal(w.raft.removed, []wal.GroupID{p.Group}) {
		t.Errorf("got %+v after %d were forgotten, want one that joins with nothing", spec, w.raft.removed)
	}
}

// TestNodeHasOneReplicaOfAGroupAtATime, whatever kind it is: they share a log.
func TestNodeHasOneReplicaOfAGroupAtATime(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	p := w.witnessed()
	w.change(reassign(topic(1), 2, 3, self))
	w.witness(p, p.Witness)
	w.change(left(w.partition(topic(1))))
	mine, _ := w.partition(topic(1)).ReplicaOn(self)
	w.witness(p, mine)
	w.change(reassign(topic(1), 2, 3)) // the other way round
	w.change(w.complete(topic(1)))
	if _, runs := w.raft.specs[p.Group]; runs {
		t.Fatal("a replica runs that the image does not know")
	}
	w.change(seatOf(&metadatapb.Seat{Broker: new(self)}))
	w.witness(p, w.partition(topic(1)).Witness)
	if want := []wal.GroupID{p.Group, p.Group}; !slices.Equal(w.raft.removed, want) {
		t.Errorf("got groups %d forgotten, want %d", w.raft.removed, want)
	}
}

// TestWitnessOutlivesItsManager and keeps its log: it must not forget whom it has voted for.
func TestWitnessOutlivesItsManager(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	p := w.witnessed()
	w.rebuild()
	w.witness(p, p.Witness)
	if len(w.raft.removed) > 0 {
		t.Fatalf("groups %d were forgotten", w.raft.removed)
	}
	w.apply(seatOf(&metadatapb.Seat{Dismiss: true}))
	w.apply(left(w.partition(topic(1))))
	w.rebuild()
	if spec, runs := w.raft.specs[p.Group]; runs {
		t.Errorf("%x runs, which left while there was no manager", spec.Replica)
	}
}

// TestWitnessComesBackWithTheHostOfItsGroup, which has failed and taken all groups with it.
func TestWitnessComesBackWithTheHostOfItsGroup(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	p := w.witnessed()
	clear(w.raft.specs)
	w.options.Raft = w.system.Spawn("raft-2", kit.Spec{New: func() kit.Actor { return w.raft }})
	w.partitions.Raft = w.options.Raft
	w.rebuild()
	w.witness(p, p.Witness)
	if len(w.raft.removed) > 0 {
		t.Errorf("groups %d were forgotten", w.raft.removed)
	}
}

// TestWitnessTakesThePlaceOfAReplicaThatNobodyDeleted: the manager failed when it was about to.
func TestWitnessTakesThePlaceOfAReplicaThatNobodyDeleted(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	w.apply(topicOf("a", topic(1), 2, 3))
	id := w.partition(topic(1)).Group
	nobody := kit.AddressFor("nobody", func(any) {})
	w.options.Raft.Tell(raftactor.Start{Spec: raftactor.Spec{Group: id, Name: "a-0", Replica: 99}, ReplyTo: nobody})
	w.change(seatOf(&metadatapb.Seat{Broker: new(self)}))
	p := w.partition(topic(1))
	w.witness(p, p.Witness)
	removed := raftactor.GroupStatus{Group: id, Replica: 99}
	w.manager.Tell(raftactor.Described{Groups: []raftactor.GroupStatus{removed}}) // is told late
	w.witness(p, p.Witness)
	if len(w.raft.removed) > 0 {
		t.Errorf("the log has forgotten groups %d, and maybe a vote of the witness", w.raft.removed)
	}
}

// TestRecoveredGroupGetsAnotherWitness: the one before knows the log of a group that is gone.
func TestRecoveredGroupGetsAnotherWitness(t *testing.T) {
	w := newWorld(t)
	w.upgrade()
	w.begin(true)
	before := w.witnessed()
	anew := reassign(topic(1), 3, 4)
	anew.GetReassignPartitions().Partitions[0].Succession = &metadatapb.Succession{
		Group: uint64(before.Group), Found: true, Heirs: raftIDs(before.Replicas[1:]),
	}
	w.change(anew)
	if _, runs := w.raft.specs[before.Group]; runs || !slices.Equal(w.raft.removed, []wal.GroupID{before.Group}) {
		t.Fatalf("got %d forgotten, want the witness of the former group gone", w.raft.removed)
	}
	w.change(w.complete(topic(1)))
	if p := w.partition(topic(1)); !p.NeedsWitness() {
		t.Fatalf("got %+v, want that it lacks a witness", p)
	}
	w.change(seatOf(&metadatapb.Seat{Broker: new(self)}))
	p := w.partition(topic(1))
	if spec := w.witness(p, p.Witness); spec.Voters != nil || p.Group == before.Group {
		t.Errorf("got %+v, want one that joins", spec)
	}
}

func TestWitnessOfALostDiskIsAnotherOne(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	before := w.witnessed()
	w.apply(register(self, 99))
	w.options.Directory = [16]byte{15: 99}
	w.raft.specs = map[wal.GroupID]raftactor.Spec{}
	w.table.DropWitness(topic(1), 0)
	w.rebuild()
	p := w.partition(topic(1))
	if spec := w.witness(p, p.Witness); spec.Voters != nil || p.Witness == before.Witness {
		t.Errorf("got %+v, want another one that joins", spec)
	}
}

// seats returns what the controller was asked for.
func (w *world) seats() controller.AssignWitnesses {
	w.Helper()
	w.clock.Advance(witnessCheckDelay)
	request, is := kittest.Expect[metadata.Submit](w, w.metadata, time.Second).Request.(controller.AssignWitnesses)
	if !is || request.ID != topic(1) {
		w.Fatalf("got %+v", request)
	}
	return request
}

func TestLeaderReportsWitnessesThatHaveLeft(t *testing.T) {
	w := newWorld(t)
	w.upgrade()
	w.begin(true)
	w.change(topicOf("a", topic(1), 1, 2))
	p := w.partition(topic(1))
	w.clock.Advance(time.Minute)
	w.metadata.ExpectNone(t) // nobody leads
	w.lead(topic(1), p.Replicas[0], 5, true)
	w.members(topic(1), 5, p.Replicas...)
	w.change(seatOf(&metadatapb.Seat{Broker: new(int32(3))}))
	w.members(topic(1), 5, w.partition(topic(1)).Voters()...)
	w.change(seatOf(&metadatapb.Seat{Broker: new(int32(4))}))
	w.metadata.All()
	p = w.partition(topic(1))
	w.members(topic(1), 5, append(slices.Clone(p.Replicas), p.Dismissed...)...)
	w.clock.Advance(DefaultBalanceInterval)
	w.metadata.ExpectNone(t) // it is a member still
	w.members(topic(1), 5, p.Voters()...)
	w.clock.Advance(DefaultBalanceInterval)
	got := w.seats().Left
	if len(got) != 1 || !slices.Equal(got[0].Replicas, p.Dismissed) || got[0].Failed {
		t.Errorf("got %+v, want that %x has left", got, p.Dismissed)
	}
}

// TestWitnessThatFailedForGoodIsReplaced at once, and the next one after a while: it may fail for the same
// reason.
func TestWitnessThatFailedForGoodIsReplaced(t *testing.T) {
	for _, rebuilt := range []bool{false, true} {
		w := newWorld(t)
		w.upgrade()
		w.begin(true)
		p := w.witnessed()
		w.clock.Advance(time.Minute)
		w.metadata.All()
		offline := raftactor.Offline{Group: p.Group, Err: fmt.Errorf("for a test")}
		if rebuilt { // and the manager did not hear of it
			w.raft.offline = p.Group
			w.rebuild()
			w.metadata.All()
		} else {
			w.raft.specs[p.Group].Events.Tell(offline)
		}
		got := w.seats().Left
		if len(got) != 1 || !got[0].Failed || !slices.Equal(got[0].Replicas, []image.ReplicaID{p.Witness}) {
			t.Errorf("got %+v, want that %x has failed", got, p.Witness)
		}
		w.change(seatOf(&metadatapb.Seat{Dismiss: true}), left(image.Partition{Dismissed: []image.ReplicaID{p.Witness}}),
			seatOf(&metadatapb.Seat{Broker: new(self)}))
		w.clock.Advance(time.Minute)
		w.metadata.All()
		w.raft.specs[p.Group].Events.Tell(offline)
		w.clock.Advance(time.Minute)
		w.metadata.ExpectNone(t)
		w.clock.Advance(replaceAfter)
		again := w.seats().Left
		if next := w.partition(topic(1)).Witness; len(again) != 1 || !slices.Equal(again[0].Replicas, []image.ReplicaID{next}) {
			t.Errorf("got %+v later, want that %x has failed", again, next)
		}
	}
}

// TestWitnessIsAskedWhatBecomesOfItsGroup: it knows how far the log went.
func TestWitnessIsAskedWhatBecomesOfItsGroup(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	p := w.witnessed()
	w.manager.Tell(ForceRemove{Broker: 2, Silence: time.Second, ReplyTo: w.caller.Address, Token: 7})
	name := fmt.Sprintf("a-0-witness-%d", p.Group)
	if _, asked := last[group.DescribeReplica](w, name); !asked {
		t.Errorf("it was not; told were %v", w.raft.told)
	}
}
