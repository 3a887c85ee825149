package sim

import (
	"errors"
	"math"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

func TestReplicaWithoutItsDirectoryIsCopiedAcrossCrashes(t *testing.T) {
	sortSoon := func(c *config.Config) { c.Storage.SortAfter, c.Storage.SortRate = time.Second, config.Unlimited }
	o := options{nodes: 3, topics: []topic{{"events", 4, 3}}, configure: sortSoon}
	scenario(t, o, func(w *world, load writers) {
		n, place := w.nodes[1], w.places[0]
		w.enlarge(load)
		w.enlarge(load)
		w.must("the node has sorted", func() bool { return n.stores(place) })
		w.awaitAcks(load)
		w.stopInOrder(n)
		err := partitionlog.Remove(n.disk.mem, "/data/topics/"+nameOf(place), [16]byte{})
		w.expect(errors.Join(err, n.disk.mem.SyncDir("/data/topics")) == nil, "cannot remove the directory")
		var taking, finishing bool
		w.observe = func(message any) {
			take, _ := message.(applier.Take)
			finish, _ := message.(applier.Finish)
			taking, finishing = take.Recopy || taking, finish.Recopy || finishing
		}
		for _, reached := range []*bool{&taking, &finishing} {
			n.start()
			w.must("the copy is under way", func() bool { return *reached })
			n.crash("it copies")
		}
		n.start()
		w.must("the replica is open", func() bool { return w.serving() && n.view(place) != nil })
		w.checkReplicas(w.checkInSync(&caller{world: w, name: "end"}), map[history.Place]int64{place: math.MaxInt64})
	})
}
