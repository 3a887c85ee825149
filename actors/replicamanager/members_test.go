package replicamanager

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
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
	w.metadata.All()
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

// The group never hears of a move that is called off within one image, so no news of it will come.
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
