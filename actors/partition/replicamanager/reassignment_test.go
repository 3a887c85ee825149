package replicamanager

import (
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/raftactor/group"
)

// moved returns a world in which this node leads a partition that has come from nodes 1 and 2 to 1 and 3, and the
// request that says so.
func moved(t *testing.T) (*world, metadata.Submit) {
	w := newWorld(t)
	w.begin(true)
	w.change(topicOf("a", topic(1), 1, 2))
	w.change(reassign(topic(1), 1, 3))
	mine, _ := w.partition(topic(1)).ReplicaOn(self)
	w.lead(topic(1), mine, 5, true)
	w.members(topic(1), 5, w.partition(topic(1)).Replicas...)
	w.pass(w.barrier())
	w.members(topic(1), 5, w.partition(topic(1)).Target()...)
	return w, w.completion(t)
}

func (w *world) completion(t *testing.T) metadata.Submit {
	t.Helper()
	submit := kittest.Expect[metadata.Submit](t, w.metadata, time.Second)
	if _, is := submit.Request.(controller.CompleteReassignment); !is {
		t.Fatalf("got %+v, want the end of a reassignment", submit.Request)
	}
	return submit
}

// The group never hears of a move that is cancelled within one image, so no news of it will come.
func TestMoveThatIsCalledOffAtOnceIsCompleted(t *testing.T) {
	w, submit := moved(t)
	w.change(w.complete(topic(1)))
	submit.ReplyTo.Tell(metadata.Submitted{Token: submit.Token})
	w.metadata.ExpectNone(t)
	w.change(reassign(topic(1), 1, 2), reassign(topic(1), 1, 3))
	w.completion(t)
}

func TestMoveThatEndsWhileTheOneBeforeIsReportedIsCompleted(t *testing.T) {
	w, submit := moved(t)
	w.change(w.complete(topic(1)))
	w.change(reassign(topic(1), 1, 2))
	w.change(reassign(topic(1), 1, 3))
	w.metadata.ExpectNone(t)
	submit.ReplyTo.Tell(metadata.Submitted{Token: submit.Token})
	w.clock.Advance(completeAfter)
	w.completion(t)
}

// Under another leader the group may have gone to nodes 2 and 4, whose replicas the report would have deleted.
func TestDeposedLeaderCompletesNoMove(t *testing.T) {
	w, submit := moved(t)
	w.change(w.complete(topic(1)))
	submit.ReplyTo.Tell(metadata.Submitted{Token: submit.Token})
	w.raft.deposed = true
	w.change(reassign(topic(1), 2, 4), reassign(topic(1), 1, 3))
	w.clock.Advance(completeAfter)
	w.metadata.ExpectNone(t)
	if asked, _ := last[group.Propose](w, "a-0"); asked.Request != (group.Confirm{Term: 5}) {
		t.Errorf("the group was asked %+v, want to confirm term 5", asked.Request)
	}
	w.raft.deposed = false
	w.clock.Advance(completeAfter)
	w.completion(t)
}

// The group has put two replicas out, that is cancelled, and the node starts anew. The image shows nothing of it.
func TestReplicasComeBackWhenTheirLeavingWasCalledOffLate(t *testing.T) {
	w := newWorld(t)
	w.apply(topicOf("a", topic(1), 1, 2, 3))
	w.apply(reassign(topic(1), 1))
	w.apply(reassign(topic(1), 1, 2, 3))
	w.begin(true)
	p := w.partition(topic(1))
	w.lead(topic(1), p.Replicas[0], 5, true)
	if want, told := last[group.Want](w, "a-0"); told {
		t.Errorf("got %+v, want no message to a group of which nothing is known", want)
	}
	w.members(topic(1), 5, p.Replicas[0])
	w.pass(w.barrier())
	if want, _ := last[group.Want](w, "a-0"); !slices.Equal(want.Voters, raftIDs(p.Replicas)) {
		t.Errorf("got the voters %x, want %x", want.Voters, p.Replicas)
	}
}
