package metadata

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit/kittest"
)

// asked returns the last question whether the cluster can do without what a broker had, once there is one.
func (w *cluster) asked() CheckDiskReplacement {
	w.t.Helper()
	var last CheckDiskReplacement
	w.eventually(10*time.Second, "somebody asks the replicas", func() bool {
		for _, message := range w.replicas.All() {
			last = message.(CheckDiskReplacement)
		}
		return last.Token != 0
	})
	return last
}

// TestReplicasAreAskedBeforeADiskCountsAsReplaced: the image knows who has a replica, and not what is in it.
func TestReplicasAreAskedBeforeADiskCountsAsReplaced(t *testing.T) {
	inCluster(t, seedOf(t), three, func(w *cluster) {
		w.replicas = kittest.NewProbe(w.world.System, "replicas")
		w.formThree()
		controller := w.nodes[1].current.Controller()
		replaced := controller%3 + 1
		incarnation := func() uint32 { return w.nodes[controller].current.Image().Broker(replaced).Incarnation }
		w.wipe(replaced)
		w.start(replaced)
		ask := w.asked()
		if ask.Broker != replaced {
			t.Fatalf("got %+v, want a question about broker %d", ask, replaced)
		}
		ask.ReplyTo.Tell(DiskReplacementChecked{Token: ask.Token, Version: 1, Unsure: []string{"a-0"}, Waits: []int32{7}})
		w.eventually(10*time.Second, "the node says for whom it waits", func() bool {
			return strings.Contains(w.nodes[replaced].current.WaitReason(), "does not answer (7): start that one")
		})
		ask = w.asked()
		ask.ReplyTo.Tell(DiskReplacementChecked{Token: ask.Token, Version: 1, Needed: []string{"a-0"}})
		w.eventually(10*time.Second, "the node is refused", func() bool {
			for _, message := range w.nodes[replaced].parent.All() {
				removed, is := message.(Removed)
				if is && errors.Is(removed.Err, errRegistration) && strings.Contains(removed.Err.Error(), "only copy of a-0") {
					return true
				}
			}
			return false
		})
		if got := incarnation(); got != 1 {
			t.Fatalf("broker %d has the incarnation %d, want it to have its old disk", replaced, got)
		}
		w.wipe(replaced)
		w.start(replaced)
		ask = w.asked()
		ask.ReplyTo.Tell(DiskReplacementChecked{Token: ask.Token, Version: 1}) // others have registered since
		ask = w.asked()
		ask.ReplyTo.Tell(DiskReplacementChecked{Token: ask.Token, Version: w.nodes[controller].current.Image().Version()})
		w.eventually(10*time.Second, "the node is taken in", func() bool { return incarnation() == 2 && w.formed(three...) })
	})
}
