package batch

import (
	"fmt"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/protocol"
)

func TestASelectionIsAValidBatchOfExactlyItsRecords(t *testing.T) {
	var records []Record
	for i := range 50 {
		records = append(records, Record{
			Timestamp: int64(1000 - i), Value: fmt.Appendf(nil, "%0100d", i), Headers: []RecordHeader{{Key: "h"}},
		})
	}
	keep := slices.Repeat([]bool{true}, len(records))
	keep[7] = false
	for codec := NoCompression; codec <= Zstd; codec++ {
		stored, err := Build(Options{Codec: codec, BaseOffset: 100}, records...).Retain(keep, NoHorizon)
		if err != nil {
			t.Fatal(err)
		}
		for _, test := range []struct{ memory, maxBytes, n int }{{1 << 20, 1 << 20, 4}, {1 << 20, 1, 2}, {500, 1 << 20, 4}} {
			selector, err := NewSelector(stored, test.memory)
			if err != nil {
				t.Fatal(err)
			}
			asked := []protocol.Offset{103, 107, 108, 149}
			data, n, err := selector.Append([]byte("before"), asked, test.maxBytes)
			selected, rest, _ := Split(data[len("before"):])
			if err != nil || n != test.n || len(rest) > 0 || !selected.VerifyCRC() || selected.NextOffset() != asked[n-1]+1 {
				t.Fatalf("%s, %+v: got %d offsets, %d more bytes and %v", codec, test, n, len(rest), err)
			}
			if selector.IsIndexed() && selected.BaseOffset() != asked[0] {
				t.Errorf("%s, %+v: the batch begins at %d", codec, test, selected.BaseOffset())
			}
			var got []protocol.Offset
			err = selected.Records(func(r Record) bool {
				want := records[r.Offset-100]
				got = append(got, r.Offset)
				return r.Timestamp == want.Timestamp && string(r.Value) == string(want.Value) && len(r.Headers) == 1
			})
			if want := []protocol.Offset{103, 108, 149}[:n-1]; err != nil || !slices.Equal(got, want) {
				t.Errorf("%s, %+v: got %v and %v, want %v", codec, test, got, err, want)
			}
		}
	}
}
