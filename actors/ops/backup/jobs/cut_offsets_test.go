package jobs

import (
	"errors"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
)

// Read from its start, the partition would have an old transaction replace a later plain commit.
func TestOffsetsThatWereNotSampledBeforeTheFetchNeedAnotherCut(t *testing.T) {
	sampled := &extent{topic: &image.Topic{}, index: 1, sample: &chunks.Sample{Cut: manifest.Cut{End: 5}}}
	_, err := new(cut).commitsOf(t.Context(), sampled, map[int32]manifest.Cut{0: {End: 5}})
	if !errors.Is(err, errDuringCut) {
		t.Errorf("got %v, want an error that repeats the cut", err)
	}
}
