package replicamanager

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/raftactor/group"
)

// barrier returns the read barrier that the manager has sent.
func (w *world) barrier() metadata.Submit {
	w.Helper()
	submit := kittest.Expect[metadata.Submit](w, w.metadata, time.Second)
	if !reflect.DeepEqual(submit.Request, controller.ReadBarrier()) {
		w.Fatalf("got %+v, want a read barrier", submit.Request)
	}
	return submit
}

func (w *world) pass(barrier metadata.Submit) {
	barrier.ReplyTo.Tell(metadata.Submitted{Token: barrier.Token, Version: w.image.Version()})
}

// elected makes this node the leader of a topic's partition, with the initial voters as members.
func (w *world) elected(n byte, term uint64) {
	p := w.partition(topic(n))
	mine, _ := p.ReplicaOn(self)
	w.lead(topic(n), mine, term, true)
	w.members(topic(n), term, p.Founders...)
}

func (w *world) expectTerm(name string, term uint64) {
	w.Helper()
	if got, _ := last[group.Want](w, name); got.Term != term {
		w.Fatalf("%s has the target %+v, want it for term %d", name, got, term)
	}
}

func TestBarrierServesOnlyTermsThatBeganBeforeIt(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	w.change(topicOf("a", topic(1), 1, 2, 3), topicOf("b", topic(2), 1, 2, 3))
	w.elected(1, 5)
	w.metadata.ExpectNone(t)
	w.change(reassign(topic(1), 1, 2, 4), reassign(topic(2), 1, 2, 4))
	first := w.barrier()
	w.expectTerm("a-0", group.NoTerm)
	w.elected(1, 7)
	w.elected(2, 3)
	w.metadata.ExpectNone(t)
	w.pass(first)
	w.expectTerm("a-0", 5)
	w.expectTerm("b-0", group.NoTerm)
	w.pass(w.barrier())
	w.expectTerm("a-0", 7)
	w.expectTerm("b-0", 3)
	w.metadata.ExpectNone(t)
}

func TestBarrierIsRepeatedUntilTheImageIsCurrent(t *testing.T) {
	w := newWorld(t)
	w.begin(true)
	w.change(topicOf("a", topic(1), 1, 2, 3), reassign(topic(1), 1, 2, 4))
	w.elected(1, 5)
	w.barrier().Refuse(kit.ErrStopped)
	w.clock.Advance(barrierRetryAfter)
	w.apply(reassign(topic(1), 1, 3, 4)) // The manager misses this image.
	w.pass(w.barrier())
	w.expectTerm("a-0", group.NoTerm)
	w.begin(true)
	w.clock.Advance(barrierRetryAfter)
	w.pass(w.barrier())
	w.expectTerm("a-0", 5)
}

func TestCompletionWaitsUntilTheGroupHasItsEpoch(t *testing.T) {
	w := newWorld(t)
	w.useEpochs(4)
	w.begin(true)
	w.change(topicOf("a", topic(1), 1, 2, 3), reassign(topic(1), 1, 2, 4))
	w.elected(1, 5)
	w.pass(w.barrier())
	w.change(reassign(topic(1)))
	w.metadata.ExpectNone(t)
	w.members(topic(1), 5, w.partition(topic(1)).Target()...)
	if got := w.completion(t).Request.(controller.CompleteReassignment); got.Epoch != w.image.Version() {
		t.Errorf("got %+v, want epoch %d", got, w.image.Version())
	}
}

// Under another leader the witness may have become a voter.
func TestDeposedLeaderReleasesNoWitness(t *testing.T) {
	w := newWorld(t)
	w.upgrade()
	w.begin(true)
	w.change(topicOf("a", topic(1), 1, 2))
	w.elected(1, 5)
	w.raft.deposed = true
	w.change(seatOf(&metadatapb.Seat{Broker: new(int32(3))}), seatOf(&metadatapb.Seat{Dismiss: true}))
	w.clock.Advance(completeAfter)
	w.metadata.ExpectNone(t)
	w.raft.deposed = false
	w.clock.Advance(completeAfter)
	w.clock.Advance(witnessCheckDelay)
	got := kittest.Expect[metadata.Submit](t, w.metadata, time.Second).Request.(controller.AssignWitnesses)
	if len(got.Left) != 1 || !slices.Equal(got.Left[0].Replicas, w.partition(topic(1)).Dismissed) {
		t.Errorf("got %+v, want the dismissed witness", got)
	}
}
