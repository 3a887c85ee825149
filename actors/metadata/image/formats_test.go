package image_test

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// upgraded is a broker that reads formats up to the given one; 0 is one of the versions that do not say.
func upgraded(id int32, format int32) *metadatapb.Command {
	command := register(id, byte(id))
	if format > 0 {
		command.GetRegisterBroker().Features = image.RangesProto(features.Ranges{features.Format: {Min: 1, Max: format}})
	}
	return command
}

func TestNewFormatWaitsForTheLastBroker(t *testing.T) {
	bootstrap := form("c")
	bootstrap.GetFormCluster().Founders = []int32{1, 2}
	i, _ := apply(t, image.New(), bootstrap)
	expect := func(when string, format int32, want bool) {
		t.Helper()
		if got := i.Reads(format); got != want {
			t.Errorf("%s: format %d is read by all: %v, want %v", when, format, got, want)
		}
	}
	const oldest = features.OldestFormat
	expect("nobody has come", oldest+1, false)
	i, _ = apply(t, i, upgraded(1, oldest+1))
	expect("an initial voter may be older", oldest+1, false)
	i, _ = apply(t, i, upgraded(2, 0))
	expect("a broker is older", oldest+1, false)
	expect("a broker has not returned from a full stop", oldest, true)
	i, _ = apply(t, i, upgraded(2, oldest+2))
	expect("all are upgraded", oldest+1, true)
	expect("one is not as new", oldest+2, false)
	i, _ = apply(t, i, unregister(1))
	expect("the older one has left", oldest+2, true)
}
