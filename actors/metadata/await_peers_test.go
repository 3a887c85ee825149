package metadata

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/raftactor/link"
)

func TestACallForAVersionThatNeverComesIsRefusedOnce(t *testing.T) {
	inCluster(t, 1, []int32{1, 2}, func(w *cluster) {
		node := w.start(1)
		w.start(2)
		w.eventually(10*time.Second, "the cluster", func() bool { return w.formed(1, 2) })
		versionMethod.SendLocal(node.metadata, 2, 1<<40, node.caller.Address, 1)
		if w.advance(AwaitTimeout - 10*time.Millisecond); len(node.caller.All()) > 0 {
			w.t.Fatal("got an answer before the caller's deadline")
		}
		w.advance(3 * AwaitTimeout)
		if got := node.caller.All(); len(got) != 1 || got[0].(link.Answer).Err == nil {
			w.t.Errorf("got %v, want one refusal", got)
		}
	})
}
