package controller

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
)

func TestACommandOfANewFormatWaitsForTheLastBroker(t *testing.T) {
	const next = features.OldestFormat + 1
	tail, _ := image.New().Apply(&metadatapb.Command{Kind: &metadatapb.Command_FormCluster{FormCluster: &metadatapb.FormCluster{ClusterId: "c"}}})
	for _, step := range []struct {
		reads int32
		want  protocol.Code
	}{{features.OldestFormat, protocol.UnsupportedVersion}, {next, protocol.None}} {
		r := RegisterBroker{ID: 1, Features: features.Ranges{features.Format: {Min: 1, Max: step.reads}}}
		tail, _ = tail.Apply(&metadatapb.Command{Kind: &metadatapb.Command_RegisterBroker{RegisterBroker: registration(r)}})
		if err := raiseFormat(tail, &metadatapb.Command{Format: next}); protocol.CodeOf(err) != step.want {
			t.Errorf("with a broker that reads %d: got %v, want %v", step.reads, err, step.want)
		}
	}
}
