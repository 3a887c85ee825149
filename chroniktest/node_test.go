package chroniktest

import (
	"testing"
	"testing/synctest"

	"github.com/chronik-go/chronik/actors/kit"
)

func TestAFaultExcusesNoExitOfALaterRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := Start(t)
		defer b.Kill()
		b.Crash(Listener(1)).AwaitRestart()
		b.Restart()
		n := b.nodes[0]
		if _, err := n.Faults.Add(kit.Fault{Path: "broker/storage/wal"}); err != nil { // It stands for a bug.
			t.Fatal(err)
		}
		n.root().Child("storage").Child("wal").Tell(trigger{})
		if <-n.Failed(); n.failure() == nil {
			t.Error("the exit is not reported")
		}
	})
}
