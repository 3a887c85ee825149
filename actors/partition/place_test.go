package partition

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// placed returns a batch without records that belongs at some offsets.
func placed(from, last protocol.Offset) AppendCopied {
	b := batch.Filler(from, last, 0)
	b.SetPlace(from)
	return AppendCopied{Batch: b, During: image.Importing}
}

// A batch that says where it belongs is written there once. What comes late, twice, or to a leader whose log ends
// elsewhere is refused for good, and the next batch goes where it would have gone.
func TestABatchWithAPlaceIsWrittenThereOrNowhere(t *testing.T) {
	b := newBench(t)
	for _, step := range []struct {
		name   string
		append AppendCopied
		taken  bool
	}{
		{"before its predecessor", placed(5, 9), false},
		{"at the start", placed(0, 4), true},
		{"twice", placed(0, 4), false},
		{"the next one", placed(5, 9), true},
		{"late, from somebody who was killed", placed(0, 4), false},
		{"beyond the end of a shorter log", placed(11, 12), false},
		{"across the end", placed(9, 12), false},
		{"after all that", placed(10, 10), true},
	} {
		got := b.propose(step.append)
		if (got.Err == nil) != step.taken {
			t.Fatalf("%s: got %v, want it taken: %v", step.name, got.Err, step.taken)
		}
		if !step.taken && protocol.CodeOf(got.Err) != protocol.OffsetOutOfRange {
			t.Errorf("%s: got %v, want OFFSET_OUT_OF_RANGE", step.name, got.Err)
		}
		if step.taken {
			b.apply(got.Data)
		}
	}
	lost := placed(11, 20) // proposed, and gone with the leader
	if got := b.propose(lost); got.Err != nil {
		t.Fatal(got.Err)
	}
	b.preparer = b.machine.Lead(6)
	if got := b.propose(placed(21, 21)); protocol.CodeOf(got.Err) != protocol.OffsetOutOfRange {
		t.Errorf("got %v from a leader whose log ends at 11, want OFFSET_OUT_OF_RANGE", got.Err)
	}
	if got := b.propose(placed(11, 20)); got.Err != nil {
		t.Error(got.Err)
	}
}

// The schema registry relies on this: of two nodes that have read the same log, only one appends to it.
func TestAnAppendWithAPlaceIsRefusedElsewhere(t *testing.T) {
	b := newBench(t)
	for _, want := range []protocol.Code{protocol.None, protocol.OffsetOutOfRange} {
		one := batch.Build(batch.Options{}, batch.Record{Value: []byte("schema")})
		one.SetPlace(0)
		if got := b.propose(Append{Batch: one}); protocol.CodeOf(got.Err) != want {
			t.Errorf("got %v, want %v", got.Err, want)
		}
	}
}
