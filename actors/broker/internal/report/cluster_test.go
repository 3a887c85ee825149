package report

import (
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// Topics with the default replication factor are refused until all initial voters have registered, so the status has
// to name the missing ones.
func TestInitialVotersAreExpectedUntilTheyRegister(t *testing.T) {
	i, _ := image.New().Apply(&metadatapb.Command{Kind: &metadatapb.Command_FormCluster{
		FormCluster: &metadatapb.FormCluster{ClusterId: "cluster", Founders: []int32{1, 2, 3}},
	}})
	i, event := i.Apply(&metadatapb.Command{Kind: &metadatapb.Command_RegisterBroker{
		RegisterBroker: &metadatapb.RegisterBroker{
			Id: 2, Directory: []byte("0123456789abcdef"), Endpoints: []*metadatapb.Endpoint{{Listener: "A", Host: "b", Port: 9092}},
		},
	}})
	if got, want := unregisteredNodes(i), []image.ExpectedBroker{{ID: 1}, {ID: 3}}; !slices.Equal(got, want) {
		t.Errorf("after %+v: got %v, want %v", event, got, want)
	}
}
