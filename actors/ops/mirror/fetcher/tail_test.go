package fetcher

import (
	"testing"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol/batch"
)

func TestAShorterBatchIsNotTakenForACompactedOne(t *testing.T) {
	copied := batch.Build(batch.Options{BaseOffset: 5}, make([]batch.Record, 3)...)
	compacted, err := copied.Retain([]bool{false, true, false}, batch.NoHorizon)
	if err != nil {
		t.Fatal(err)
	}
	last := partition.Fingerprint{Base: 5, Next: 8, CRC: copied.CRC(), Count: 3}
	if err := (&tail{last: last}).verify(compacted, true, false); err != nil {
		t.Errorf("got %v for the batch after a compaction", err)
	}
	other := batch.Build(batch.Options{BaseOffset: 5}, batch.Record{})
	if err := (&tail{last: last}).verify(other, true, false); err == nil {
		t.Error("another batch at the same offset has passed")
	}
}
