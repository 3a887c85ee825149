package downgrade

import (
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	pb "github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]Release{
		"0.3.0": "0.3.0", "v0.3.0": "0.3.0", "0.3": "0.3.0", "v0.4": "0.4.0", "": "", "0": "", "0.3.1": "", "9.0.0": "",
	} {
		if got, err := Parse(text); got != want || (err != nil) != (want == "") {
			t.Errorf("%q: got %q and %v, want %q", text, got, err, want)
		}
	}
}

func apply(t *testing.T, i *image.Image, command *pb.Command) *image.Image {
	t.Helper()
	next, event := i.Apply(command)
	if rejected, is := event.(image.Rejected); is {
		t.Fatal(rejected.Err)
	}
	return next
}

// cluster returns metadata of a format, with the nodes 1, 2 and so on, which read the given formats.
func cluster(t *testing.T, format int32, reads ...int32) *image.Image {
	i := apply(t, image.New(), &pb.Command{
		Format: format, Kind: &pb.Command_FormCluster{FormCluster: &pb.FormCluster{ClusterId: "c"}},
	})
	for at, newest := range reads {
		i = apply(t, i, &pb.Command{Kind: &pb.Command_RegisterBroker{RegisterBroker: &pb.RegisterBroker{
			Id: int32(at + 1), Directory: make([]byte, 16), Features: []*pb.FeatureRange{{Name: features.Format, Min: 1, Max: newest}},
		}}})
	}
	return i
}

func TestTheNewestNeedDecides(t *testing.T) {
	for _, c := range []struct {
		format int32
		node   Node
		want   Release
		reason string
	}{
		{0, Node{Directory: 1}, "0.1.0", ""},
		{0, Node{Checkpoint: 1}, "0.2.0", "share groups"},
		{0, Node{Evicting: true}, "0.3.0", "bucket"},
		{8, Node{Checkpoint: 1}, "0.3.0", "format 8"},
		{8, Node{ID: 7, Directory: 2}, "0.4.0", "node 7 has had a replica on a further disk"},
		{8, Node{Checkpoint: 2}, "0.4.0", "sealed"},
		{10, Node{}, "0.4.0", "protection"},
		{11, Node{Evicting: true}, "0.4.0", "mirror"},
	} {
		got := Of(cluster(t, c.format), map[int32]Limit{c.node.ID: OfNode(c.node)})
		if got.Oldest != c.want || len(got.Reasons) > 1 || !strings.Contains(got.String(), c.reason) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestASilentNodeMayHaveAllThatItsVersionWrites(t *testing.T) {
	own := map[int32]Limit{1: OfNode(Node{ID: 1})}
	got := OfCluster(cluster(t, 8, 11, 9, 11), own)
	if got.Oldest != "0.4.0" || got.Known != "0.3.0" || !slices.Equal(got.Unreported, []int32{3}) {
		t.Errorf("got %#v, want only node 3 to rule out 0.3.0", got)
	}
	if got := OfCluster(cluster(t, 11, 11, 11), own); got.Oldest != "0.4.0" || got.Unreported != nil {
		t.Errorf("got %#v, want 0.4.0 whatever node 2 stores", got)
	}
	for format, want := range map[int32]Release{12: "0.4.0", 13: "0.6.0"} {
		if got := OfCluster(cluster(t, 8, 12, format), own); got.Oldest != want {
			t.Errorf("beside a silent node with format %d: got %#v, want %s", format, got, want)
		}
	}
}

func TestARemovedMembershipStillCounts(t *testing.T) {
	members := []*pb.Member{{Group: "staff", Principal: "User:ann"}}
	for want, change := range map[Release]*pb.AlterMembers{"0.3.0": {Add: members}, "0.4.0": {AddOrphaned: members}} {
		command := &pb.Command{Kind: &pb.Command_AlterMembers{AlterMembers: change}}
		with := apply(t, cluster(t, 0), command)
		var log, snapshot History
		log.AddCommand(command)
		snapshot.AddSnapshot(with)
		for where, got := range map[string]Limit{
			"image": Of(with, nil), "log": OfNode(Node{History: &log}), "snapshot": OfNode(Node{History: &snapshot}),
		} {
			if got.Oldest != want {
				t.Errorf("in the %s: got %v, want %s", where, got, want)
			}
		}
	}
}
