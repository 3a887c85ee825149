package replicamanager

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/wal"
)

// replicaState is what a replica says whose group has these voters.
func replicaState(replica image.ReplicaID, voters ...image.ReplicaID) group.ReplicaState {
	return group.ReplicaState{
		Replica: uint64(replica), LastTerm: 3, Last: 9, HasFormerLog: true,
		Memberships: []group.Membership{{Index: 1, Voters: raftIDs(voters)}},
	}
}

// say answers for the replica on this node, if it was asked since the last time.
func (w *world) say(id wal.GroupID, s group.ReplicaState) {
	w.Helper()
	asked, is := last[group.DescribeReplica](w, "a-0")
	if !is {
		w.Fatal("the replica here was not asked")
	}
	w.raft.told["a-0"] = nil
	asked.ReplyTo.Tell(group.ReplicaDescribed{Token: asked.Token, Group: id, State: s})
}

// stateRequest returns the question that a node was asked.
func (w *world) stateRequest(node int32) link.Call {
	w.Helper()
	for _, message := range w.links[node].All() {
		if call, is := message.(link.Call); is && isStateRequest(call.Body) {
			return call
		}
	}
	w.Fatalf("node %d was not asked", node)
	return link.Call{}
}

// reconfiguration returns what the controller was asked for.
func (w *world) reconfiguration() (metadata.Submit, controller.Reconfiguration) {
	w.Helper()
	submit := kittest.Expect[metadata.Submit](w, w.metadata, time.Second)
	request, is := submit.Request.(controller.ForceReconfigure)
	if !is || len(request.Partitions) != 1 {
		w.Fatalf("got %+v", submit.Request)
	}
	return submit, request.Partitions[0]
}

// TestTheOtherOneOfTwoGoesOnWhenADiskIsReplaced: the other replica has everything, and alone it is no majority.
func TestTheOtherOneOfTwoGoesOnWhenADiskIsReplaced(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	w.change(topicOf("a", topic(1), 1, 2))
	before := w.partition(topic(1))
	w.metadata.All()
	w.change(register(2, 99))
	w.clock.Advance(quorumCheckDelay)
	call := w.stateRequest(2)
	groups, err := decodeStateRequest(call.Body)
	if err != nil || !slices.Equal(groups, []wal.GroupID{before.Group}) {
		t.Fatalf("asked about %v, %v", groups, err)
	}
	fresh, _ := w.partition(topic(1)).ReplicaOn(2)
	w.say(before.Group, replicaState(before.Replicas[0], before.Replicas...))
	w.metadata.ExpectNone(t)
	knowsNothing := []groupState{{before.Group, group.ReplicaState{Replica: uint64(fresh)}}}
	call.ReplyTo.Tell(link.Returned{Token: call.Token, Body: encodeStates(knowsNothing)})
	submit, got := w.reconfiguration()
	if got.Group != before.Group || !got.NewGroup || !slices.Equal(got.Seeds, before.Replicas[:1]) || len(got.Unreachable) > 0 {
		t.Errorf("got %+v", got)
	}
	submit.ReplyTo.Tell(metadata.Submitted{Token: submit.Token, Event: image.PartitionsReassigned{}})
}

// TestNothingFollowsFromTheSilenceOfOneOfTwo: its node was killed, and will be back.
func TestNothingFollowsFromTheSilenceOfOneOfTwo(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	w.change(topicOf("a", topic(1), 1, 2), reassign(topic(1), 1, 3))
	w.change(w.complete(topic(1)))
	p := w.partition(topic(1))
	w.metadata.All()
	w.down[3] = true
	w.clock.Advance(refreshBackoff.Max)
	w.say(p.Group, replicaState(p.Replicas[0], p.Replicas...))
	w.metadata.ExpectNone(t)
}

// TestBrokerIsForceRemovedOnlyWhenItStaysUnreachable gives up a broker that has the only replica of a partition.
func TestBrokerIsForceRemovedOnlyWhenItStaysUnreachable(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	w.change(topicOf("a", topic(1), 3), reassign(topic(1), 1))
	p := w.partition(topic(1))
	w.metadata.All()
	forceRemove := func() {
		w.manager.Tell(ForceRemove{Broker: 3, Silence: 10 * time.Second, ReplyTo: w.caller.Address, Token: 7})
		if !w.down[3] {
			call := w.stateRequest(3)
			body := encodeStates([]groupState{{p.Group, replicaState(p.Removing[0], p.Removing...)}})
			call.ReplyTo.Tell(link.Returned{Token: call.Token, Body: body})
		}
		w.say(p.Group, group.ReplicaState{Replica: uint64(p.Replicas[0])})
	}
	forceRemove()
	if got := kittest.Expect[ForceRemoved](t, w.caller, time.Second); got.Silent != 0 || len(got.Waiting) > 0 || got.Token != 7 {
		t.Errorf("got %+v of a broker that answers", got)
	}
	w.down[3] = true
	w.manager.Tell(link.Down{Node: 3})
	w.clock.Advance(9 * time.Second)
	forceRemove()
	got := kittest.Expect[ForceRemoved](t, w.caller, time.Second)
	if got.Silent != 9*time.Second || len(got.Waiting) != 1 || !slices.Equal(got.Waiting[0].For, []int32{3}) {
		t.Errorf("got %+v, want the partition to wait", got)
	}
	w.metadata.ExpectNone(t)

	w.down[3] = false // a moment is no end
	w.manager.Tell(link.Up{Node: 3})
	w.down[3] = true
	w.manager.Tell(link.Down{Node: 3})
	w.clock.Advance(9 * time.Second)
	forceRemove()
	kittest.Expect[ForceRemoved](t, w.caller, time.Second)
	w.metadata.ExpectNone(t)

	w.clock.Advance(time.Second)
	forceRemove()
	submit, s := w.reconfiguration()
	if !s.NewGroup || len(s.Seeds) > 0 || !slices.Equal(s.Unreachable, []int32{3}) || !slices.Equal(s.Lost, p.Removing) {
		t.Errorf("got %+v, want a group that begins with nothing", s)
	}
	anew := image.Refounded{Topic: "a"}
	submit.ReplyTo.Tell(metadata.Submitted{
		Token: submit.Token, Event: image.PartitionsReassigned{Refounded: []image.Refounded{anew}},
	})
	if got := kittest.Expect[ForceRemoved](t, w.caller, time.Second); len(got.Refounded) != 1 || got.Err != nil {
		t.Errorf("got %+v", got)
	}
}

// TestBrokerOnAnotherDirectoryIsSilent: one that runs without its disk, until it is taken in, can say nothing
// of what was there. Who waited for it would wait for ever.
func TestBrokerOnAnotherDirectoryIsSilent(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	w.change(topicOf("a", topic(1), 3), reassign(topic(1), 1))
	p := w.partition(topic(1))
	w.metadata.All()
	w.emptied[3] = true
	forceRemove := func() {
		w.manager.Tell(ForceRemove{Broker: 3, Silence: 10 * time.Second, ReplyTo: w.caller.Address, Token: 7})
		w.say(p.Group, group.ReplicaState{Replica: uint64(p.Replicas[0])})
	}
	forceRemove()
	if got := kittest.Expect[ForceRemoved](t, w.caller, time.Second); got.Silent == 0 || len(got.Waiting) != 1 {
		t.Errorf("got %+v, want the partition to wait", got)
	}
	w.clock.Advance(10 * time.Second)
	forceRemove()
	if _, s := w.reconfiguration(); !s.NewGroup || !slices.Equal(s.Unreachable, []int32{3}) || !slices.Equal(s.Lost, p.Removing) {
		t.Errorf("got %+v, want a group that begins with nothing", s)
	}
}

// TestNodesAnswerWhatTheirReplicasKnow, those that know something in time.
func TestNodesAnswerWhatTheirReplicasKnow(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	w.change(topicOf("a", topic(1), 1, 2))
	p := w.partition(topic(1))
	peer := kittest.NewProbe(w.system, "peer")
	for _, answers := range []bool{true, false} {
		w.manager.Tell(link.Incoming{
			From: 2, Body: encodeStateRequest([]wal.GroupID{p.Group, 99}), ReplyTo: peer.Address, Token: 4,
		})
		want := []groupState{}
		if answers {
			want = append(want, groupState{p.Group, replicaState(p.Replicas[0], p.Replicas...)})
			w.say(p.Group, want[0].replicaState)
		} else {
			peer.ExpectNone(t)
			w.clock.Advance(stateTimeout)
		}
		answer := kittest.Expect[link.Answer](t, peer, time.Second)
		if got, err := decodeStates(answer.Body); err != nil || !reflect.DeepEqual(got, want) || answer.Token != 4 {
			t.Errorf("got %+v, %v, want %+v", got, err, want)
		}
	}
}

// TestWhoAsksWhatBecomesOfPartitionsIsAnsweredWhenTheManagerGoes, a caller here and another node.
func TestWhoAsksWhatBecomesOfPartitionsIsAnsweredWhenTheManagerGoes(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	w.change(topicOf("a", topic(1), 1, 2))
	peer := kittest.NewProbe(w.system, "peer")
	w.manager.Call(w.caller.Address, 0, func(to kit.Address) kit.Request {
		return ForceRemove{Broker: 2, Silence: time.Second, ReplyTo: to, Token: 7}
	})
	w.manager.Call(peer.Address, 0, func(to kit.Address) kit.Request {
		return link.Incoming{
			From: 2, Body: encodeStateRequest([]wal.GroupID{w.partition(topic(1)).Group}), ReplyTo: to, Token: 4,
		}
	})
	w.system.Stop(w.manager)
	if got := kittest.Expect[ForceRemoved](t, w.caller, time.Second); got.Token != 7 || !errors.Is(got.Err, kit.ErrOutcomeUnknown) {
		t.Errorf("got %+v", got)
	}
	if got := kittest.Expect[link.Answer](t, peer, time.Second); got.Token != 4 || got.Err == nil {
		t.Errorf("got %+v", got)
	}
}

func FuzzReplicaStates(f *testing.F) {
	two := replicaState(1, 1, 2)
	two.Memberships = append(two.Memberships, group.Membership{Index: 7, Voters: []uint64{3}, Outgoing: []uint64{1, 2}, Learners: []uint64{4}})
	two.Leads, two.InstallingSnapshot, two.Witness = true, true, true
	f.Add(encodeStates([]groupState{{5, two}, {6, group.ReplicaState{Replica: 9}}}))
	f.Add(encodeStates([]groupState{{6, group.ReplicaState{Abstains: true, Bounds: &group.Bounds{Floor: 7, Flags: 1}}}}))
	f.Add(encodeStateRequest([]wal.GroupID{1, 300}))
	f.Fuzz(func(t *testing.T, data []byte) {
		if all, err := decodeStates(data); err == nil && !bytes.Equal(encodeStates(all), data) {
			t.Fatalf("%x is read like %x", data, encodeStates(all))
		}
		if groups, err := decodeStateRequest(data); err == nil && !bytes.Equal(encodeStateRequest(groups), data) {
			t.Fatalf("%x is read like %x", data, encodeStateRequest(groups))
		}
	})
}

// TestOthersAreAskedWhatADiskHad: the manager beside the controller asks them, and not the broker that has
// lost it.
func TestOthersAreAskedWhatADiskHad(t *testing.T) {
	w := newWorld(t)
	w.manager.Tell(metadata.CheckDiskReplacement{Broker: 2, ReplyTo: w.caller.Address, Token: 6})
	if got := kittest.Expect[metadata.DiskReplacementChecked](t, w.caller, time.Second); got.Token != 6 || got.Err == nil {
		t.Errorf("got %+v of a manager that knows no cluster", got)
	}
	w.begin(true)
	w.change(topicOf("a", topic(1), 1, 2, 3), topicOf("b", topic(2), 4))
	p := w.partition(topic(1))
	ask := func(others ...groupState) metadata.DiskReplacementChecked {
		t.Helper()
		for _, probe := range w.links {
			probe.All()
		}
		w.manager.Tell(metadata.CheckDiskReplacement{Broker: 2, ReplyTo: w.caller.Address, Token: 7})
		w.say(p.Group, replicaState(p.Replicas[0], p.Replicas...))
		call := w.stateRequest(3)
		call.ReplyTo.Tell(link.Returned{Token: call.Token, Body: encodeStates(others)})
		for _, message := range w.links[2].All() {
			t.Errorf("broker 2 was told %T", message)
		}
		return kittest.Expect[metadata.DiskReplacementChecked](t, w.caller, time.Second)
	}
	got := ask()
	if !slices.Equal(got.Unsure, []string{"a-0"}) || !slices.Equal(got.Waits, []int32{3}) || len(got.Needed) > 0 {
		t.Errorf("got %+v without an answer of broker 3", got)
	}
	got = ask(groupState{p.Group, replicaState(p.Replicas[2], p.Replicas...)})
	if got.Token != 7 || got.Version != w.image.Version() || len(got.Unsure)+len(got.Needed) > 0 || got.Err != nil {
		t.Errorf("got %+v, want the disk of broker 2 to be replaceable", got)
	}
}
