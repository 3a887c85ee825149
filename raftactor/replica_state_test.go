package raftactor

import (
	"testing"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/wal"
)

// replicaState asks a group on this node what it knows.
func (w *world) replicaState(id wal.GroupID) group.ReplicaDescribed {
	w.t.Helper()
	core := w.cores[id]
	return ask[group.ReplicaDescribed](w, func(replyTo kit.Address) { core.Tell(group.DescribeReplica{ReplyTo: replyTo}) })
}

// TestInitialVotersReportWhetherTheyHaveTheFormerLog: the one that is named first does. Another one has to hear of a
// leader before it can say so; if the first one dies before that, something may be gone.
func TestInitialVotersReportWhetherTheyHaveTheFormerLog(t *testing.T) {
	for _, one := range []struct {
		voters  []uint64
		settled bool
	}{{[]uint64{7, 8}, true}, {[]uint64{8, 7}, false}, {[]uint64{7}, true}} {
		w := plainWorld(t)
		w.start(3)
		w.must(3, "a")
		before := w.replicaState(3)
		if before.Err != nil || !before.State.HasFormerLog || len(before.State.Memberships) != 1 {
			t.Errorf("got %+v of a group that takes nobody's place", before)
		}
		w.stop(3, false)
		w.succeed(one.voters...)
		after := w.replicaState(4)
		if after.Err != nil || after.State.HasFormerLog != one.settled || after.State.Last < before.State.Last {
			t.Errorf("founders %v: got %+v, want settled %t", one.voters, after, one.settled)
		}
	}
}
