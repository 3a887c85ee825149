package report

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	pb "github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

func TestALossOfACopyNamesTheNodesWhoseUpgradeItAwaits(t *testing.T) {
	for _, c := range []struct {
		phase  image.CopyPhase
		format int32 // that node 2 reads
		waits  bool
	}{
		{image.Following, image.MirrorFormat, true},
		{image.Following, image.SalvageFormat, false},
		{image.Promoted, image.MirrorFormat, false},
	} {
		lost := &partitionlog.Doubt{Origin: partitionlog.Origin{TopicID: [16]byte{1}}, Next: 2, IsGivenUp: true}
		i, _ := image.New().Apply(&pb.Command{
			Kind: &pb.Command_FormCluster{FormCluster: &pb.FormCluster{ClusterId: "c"}},
		})
		for at, format := range []int32{image.SalvageFormat, c.format} {
			i, _ = i.Apply(&pb.Command{Kind: &pb.Command_RegisterBroker{RegisterBroker: &pb.RegisterBroker{
				Id: int32(at + 1), Directory: append(make([]byte, 15), byte(at+1)),
				Features: []*pb.FeatureRange{{Name: features.Format, Min: 1, Max: format}},
			}}})
		}
		i, _ = i.Apply(&pb.Command{Kind: &pb.Command_CreateTopic{CreateTopic: &pb.CreateTopic{
			Name: "orders", Id: lost.TopicID[:], Partitions: []*pb.Assignment{{Brokers: []int32{1}}},
			Configs: map[string]string{image.CopyConfig: image.Copy{Phase: c.phase}.String()},
		}}})
		if got := adviceOnGivenUp(i, lost); strings.Contains(got, "upgrade or remove the nodes [2]") != c.waits {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
