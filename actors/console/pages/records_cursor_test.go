package pages

import (
	"math"
	"reflect"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/console/search"
)

// FuzzTrail: whatever stands in an address, it is refused or names ranges that can be, and those stay the same
// in the next address.
func FuzzTrail(f *testing.F) {
	for _, parts := range [][]search.Part{
		{{Partition: 0, From: 3, Until: 9}, {Partition: 7, From: 0, Until: math.MaxInt64}},
		{{Partition: math.MaxInt32, From: math.MaxInt64 - 1, Until: math.MaxInt64}},
	} {
		text, _ := (&searchCursor{total: 10, parts: parts}).encode()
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
	for text, want := range map[string]placeKind{
		"": atNewest, " Newest ": atNewest, "oldest": atOldest, "LIVE": atLive, "17": atOffset, "10m": atTime,
		"2026-12-24 10:30": atTime, "2026-12-24T09:30:00.000Z": atTime,
	} {
		if got, err := placeOf(text, time.Now()); err != nil || got.kind != want {
			t.Errorf("%q: got %+v, %v, want kind %d", text, got, err, want)
		}
	}
	if _, err := placeOf("tomorrow", time.Now()); err == nil {
		t.Error("tomorrow is a place to begin")
	}
}
