package metadata

import (
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestDisksThatWereAwayForOneStart starts two of three nodes without their disks. The third one leads, for a while
// yet, and cannot decide; when the disks are back, nothing that it was asked in between replaces them.
func TestDisksThatWereAwayForOneStart(t *testing.T) {
	seed := seedOf(t)
	for n := range runs(30) {
		inCluster(t, seed+n, three, func(w *cluster) {
			w.formThree()
			leader := w.nodes[1].current.Controller()
			without := []int32{leader%3 + 1, (leader+1)%3 + 1}
			disks := map[int32]*vfs.Mem{}
			for _, id := range without {
				w.crash(id)
				disks[id] = w.nodes[id].fs
			}
			for _, id := range without {
				w.startOn(id, vfs.NewMem())
			}
			w.advance(time.Duration(w.rng.IntN(3000)) * time.Millisecond)
			for _, id := range without {
				w.wipe(id)
			}
			if w.rng.IntN(2) == 0 { // the log is all that is left of what was asked
				w.crash(leader)
				w.start(leader)
			}
			for _, id := range without {
				w.startOn(id, disks[id])
				w.advance(time.Duration(w.rng.IntN(2000)) * time.Millisecond)
			}
			w.eventually(15*time.Second, "all are back on their disks", func() bool { return w.formed(three...) })
			for _, broker := range w.nodes[leader].current.Image().Brokers() {
				if broker.Incarnation != 1 {
					t.Errorf("seed %d: node %d counts as replaced by %s", seed+n, broker.ID, image.TopicID(broker.Directory))
				}
			}
		})
	}
}

// TestDiskFromWhenTheNodeVotedAlone puts back a disk that was replaced after the cluster had grown. It knows of no
// other voter, and must not lead a cluster of its own beside the one that is there.
func TestDiskFromWhenTheNodeVotedAlone(t *testing.T) {
	seed := seedOf(t)
	for n := range runs(10) {
		inCluster(t, seed+n, []int32{1}, func(w *cluster) {
			w.start(1)
			w.eventually(peerWait+time.Second, "one forms a cluster", func() bool { return w.formed(1) })
			disk := w.nodes[1].fs.CrashClone(w.rng)
			w.crash(1)
			w.configured = three
			for _, id := range three {
				w.start(id)
			}
			w.eventually(5*time.Second, "three are one cluster", func() bool { return w.formed(three...) })
			w.wipe(1)
			w.start(1)
			w.eventually(5*time.Second, "a new disk is in use", func() bool { return w.formed(three...) })
			w.wipe(1)
			old := w.startOn(1, disk)
			w.eventually(5*time.Second, "the node is told", func() bool {
				return slices.ContainsFunc(old.parent.All(), func(m any) bool { _, is := m.(Removed); return is })
			})
			if leader := old.current.Controller(); leader == 1 {
				t.Errorf("seed %d: the old disk leads", seed+n)
			}
			if _, err := w.nodes[2].do(controller.CreateTopic{Name: "a", Partitions: 1, ReplicationFactor: 2}); err != nil {
				t.Errorf("seed %d: the others cannot go on: %v", seed+n, err)
			}
		})
	}
}
