package pages

import (
	"math"
	"net/url"
	"reflect"
	"testing"

	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// FuzzTrail: whatever stands in an address, it is refused or names ranges that can be, and those stay the same
// in the next address.
func FuzzTrail(f *testing.F) {
	for _, parts := range [][]search.Part{
		{{Partition: 0, From: 3, Until: 9}, {Partition: 7, From: 0, Until: math.MaxInt64}},
		{{Partition: math.MaxInt32, From: math.MaxInt64 - 1, Until: math.MaxInt64}},
	} {
		text, _ := (&searchCursor{total: 10, since: 5, parts: parts}).encode()
		f.Add(text)
	}
	f.Add("AQ")
	f.Fuzz(func(t *testing.T, text string) {
		way, err := parseCursor(text)
		if err != nil || way == nil {
			return
		}
		for _, one := range way.parts {
			if one.Partition < 0 || one.From < 0 || one.Until <= one.From {
				t.Fatalf("%q names the range %+v", text, one)
			}
		}
		again, kept := way.encode()
		if other, err := parseCursor(again); kept == len(way.parts) && (err != nil || !reflect.DeepEqual(way, other)) {
			t.Errorf("got %+v, %v, want %+v", other, err, way)
		}
	})
}

// TestPlacesToBegin: what people type says where to begin, also with blanks and in capitals.
func TestPlacesToBegin(t *testing.T) {
	parse := func(text string) (ops.Position, error) {
		return (&pageRequest{query: url.Values{"from": {text}}}).recordsStart()
	}
	for text, want := range map[string]ops.PositionKind{
		"": ops.AtDefault, " Newest ": ops.AtDefault, "oldest": ops.AtStart, "start": ops.AtStart,
		"LIVE": ops.AtEnd, "end": ops.AtEnd, "now": ops.AtEnd, "17": ops.AtOffset, "10m": ops.AtTime,
		"2026-12-24 10:30": ops.AtTime, "2026-12-24T09:30:00.000Z": ops.AtTime,
	} {
		if got, err := parse(text); err != nil || got.Kind != want {
			t.Errorf("%q: got %+v, %v, want kind %d", text, got, err, want)
		}
	}
	if _, err := parse("tomorrow"); err == nil {
		t.Error("tomorrow is a place to begin")
	}
}
