package batch

import (
	"fmt"
	"testing"

	"github.com/chronik-go/chronik/protocol"
)

func TestASliceKeepsTheOffsetsAndTimesOfItsRecords(t *testing.T) {
	records := make([]Record, 200) // beyond 63, an offset delta takes two bytes
	for i := range records {
		records[i] = Record{Timestamp: int64(1000 + i), Value: fmt.Append(nil, 1000+i)}
	}
	for _, codec := range []Codec{NoCompression, Gzip, Zstd} {
		for _, want := range [][2]protocol.Offset{{1000, 1001}, {1070, 1150}, {1199, 1200}} {
			part, err := Build(Options{BaseOffset: 1000, Codec: codec}, records...).Slice(want[0], want[1])
			if err != nil || !part.VerifyCRC() || part.NextOffset() != want[1] || part.MaxTimestamp() != int64(want[1]-1) {
				t.Fatalf("%s %v: got %v and %x", codec, want, err, part)
			}
			next := want[0]
			err = part.Records(func(r Record) bool {
				if r.Offset != next || r.Timestamp != int64(next) || string(r.Value) != fmt.Sprint(next) {
					t.Errorf("%s: got %+v, want record %d", codec, r, next)
				}
				next++
				return true
			})
			if err != nil || next != want[1] {
				t.Errorf("%s %v: got %v, and records up to %d", codec, want, err, next)
			}
		}
	}
}
