package metadata

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/vfs"
)

func TestCopiesOfADataDirectoryGiveOutDifferentProducerIDs(t *testing.T) {
	original := startNode(t, seedOf(t), vfs.NewMem())
	original.world.Run()
	seen := map[int64]bool{}
	for range 2 {
		n := startNode(t, 5, original.fs.CrashClone(rand.New(rand.NewPCG(1, 1))))
		n.metadata.Tell(AllocateProducerID{ReplyTo: n.caller.Address})
		n.world.Run()
		answer := n.caller.All()[0].(ProducerIDAllocated)
		if answer.Err != nil || answer.ID < image.MinRangedProducerID || seen[answer.ID] {
			t.Fatalf("got %+v after %v", answer, seen)
		}
		seen[answer.ID] = true
	}
}

func TestProducerIDsKeepTheirSerialNumber(t *testing.T) {
	for _, serial := range []int64{0, 1000, math.MaxUint32, math.MaxInt64 / 2} {
		if id := firstIDOf(serial); id < image.MinRangedProducerID || uint32(id) != uint32(serial) {
			t.Errorf("got the id %x for the serial number %x", id, serial)
		}
	}
}

func TestASkipTakesGroupIDsAndRaisesTheFormat(t *testing.T) {
	formed := metadatapb.EncodeCommand(&metadatapb.Command{
		Kind: &metadatapb.Command_FormCluster{FormCluster: &metadatapb.FormCluster{ClusterId: "cluster"}},
	})
	skip, err := metadatapb.DecodeCommand(SkipEntry(image.New(), []applier.Entry{{Data: formed}}, 1))
	if err != nil || skip.GetAllocateProducerIds().GetSkippedGroups() == 0 || skip.GetFormat() != image.SalvageFormat {
		t.Errorf("got %v and %v", skip, err)
	}
}
