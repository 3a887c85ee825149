package batch

import (
	"bytes"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/protocol"
)

// A batch of any producer, compacted or not, becomes a copy that keeps offsets, times and codec, is accepted at
// its place and nowhere else, and has nothing of its producer left.
func TestACopiedBatchKeepsItsRecords(t *testing.T) {
	for codec := NoCompression; codec <= Zstd; codec++ {
		whole := retainable(codec)
		hole, err := whole.Retain([]bool{false, true, false}, 99_999_999_999)
		if err != nil {
			t.Fatal(err)
		}
		inTransaction := Build(Options{Codec: codec, BaseOffset: 100, Producer: &Producer{ID: 5}, Transactional: true}, three()...)
		appended := Build(Options{Codec: codec, BaseOffset: 100, AppendTime: true}, three()...)
		for name, b := range map[string]Batch{
			"idempotent": whole, "compacted": hole, "transactional": inTransaction, "append time": appended,
		} {
			want, last := texts(t, b), b.LastOffsetDelta()
			copied := Batch(bytes.Clone(b)).Copied()
			if place, placed := copied.Place(); !placed || place != 100 || !HasPlace(copied) {
				t.Fatalf("%s %s: got place %d, want 100", codec, name, place)
			}
			if _, err := (Rules{Deep: true}).Check(bytes.Clone(copied)); protocol.CodeOf(err) != protocol.InvalidRecord {
				t.Errorf("%s %s: got %v from rules for producers", codec, name, err)
			}
			got, err := Rules{Deep: true, Sparse: true, NeedKeys: true, Timed: true}.Check(copied)
			if err != nil {
				t.Fatalf("%s %s: %v", codec, name, err)
			}
			got.Stamp(100, 3)
			if !slices.Equal(texts(t, got), want) || got.LastOffsetDelta() != last || got.HasProducer() || got.IsTransactional() {
				t.Errorf("%s %s: got %q, want %q", codec, name, texts(t, got), want)
			}
		}
	}
}

// What has a place is checked like all else, but for the holes.
func TestCheckOfBatchesWithAPlace(t *testing.T) {
	placed := func(change func(b Batch)) Batch {
		return changed(retainable(NoCompression), func(b Batch) { change(b.Copied()) })
	}
	nothing := Filler(7, 7+1<<31-1, 0)
	nothing.SetPlace(7)
	for name, c := range map[string]struct {
		records Batch
		want    protocol.Code
	}{
		"all offsets there are":     {nothing, protocol.None},
		"more offsets":              {placed(putInt32(atLastOffsetDelta, 9)), protocol.None},
		"fewer offsets":             {placed(putInt32(atLastOffsetDelta, 1)), protocol.InvalidRecord},
		"no offsets":                {placed(putInt32(atLastOffsetDelta, -1)), protocol.InvalidRecord},
		"fewer records":             {placed(putInt32(atCount, 2)), protocol.InvalidRecord},
		"none, but bytes":           {placed(putInt32(atCount, 0)), protocol.InvalidRecord},
		"negative count":            {placed(putInt32(atCount, -1)), protocol.InvalidRecord},
		"control":                   {placed(putInt16(atAttributes, flagControl)), protocol.InvalidRecord},
		"transaction":               {placed(putInt16(atAttributes, flagTransactional)), protocol.InvalidRecord},
		"producer":                  {placed(func(b Batch) { b[atProducerID] = 0 }), protocol.InvalidRecord},
		"beyond the last offset":    {placed(func(b Batch) { b.SetPlace(1<<63 - 2) }), protocol.InvalidRecord},
		"no place":                  {placed(func(b Batch) { b.Stamp(0, 0) }), protocol.InvalidRecord},
		"more than a segment takes": {placed(func(Batch) {}), protocol.RecordListTooLarge},
	} {
		rules := Rules{Deep: true, Sparse: true}
		if c.want == protocol.RecordListTooLarge {
			rules.SegmentBytes = 70
		}
		if _, err := rules.Check(c.records); protocol.CodeOf(err) != c.want {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

// FuzzCheckPlaced: whatever arrives as a copy, what is accepted can be read, stays accepted, and has its records
// within its offsets.
func FuzzCheckPlaced(f *testing.F) {
	for codec := NoCompression; codec <= Zstd; codec++ {
		f.Add([]byte(retainable(codec).Copied()))
	}
	hole := Filler(5, 90, 1)
	hole.SetPlace(5)
	f.Add([]byte(hole))
	f.Fuzz(func(t *testing.T, records []byte) {
		signIfWhole(records)
		rules := Rules{Sparse: true, Deep: true}
		b, err := rules.Check(records)
		if err != nil {
			return
		}
		once := bytes.Clone(b)
		if again, err := rules.Check(b); err != nil || !bytes.Equal(again, once) {
			t.Fatalf("accepted once, then %v", err)
		}
		place, _ := b.Place()
		b.Stamp(place, 1)
		next, seen := place, int32(0)
		err = b.Records(func(r Record) bool {
			if r.Offset < next || r.Offset > b.LastOffset() {
				t.Fatalf("record %d has offset %d, want %d to %d", seen, r.Offset, next, b.LastOffset())
			}
			next, seen = r.Offset+1, seen+1
			return true
		})
		if err != nil || seen != b.Count() {
			t.Fatalf("read %d of %d records: %v", seen, b.Count(), err)
		}
	})
}
