package batch

import (
	"encoding/binary"
	"reflect"
	"testing"
)

// TestAGlanceSaysWhatParsingDoes: whatever glance accepts of sound and damaged records, parse accepts with
// the same result, and glance leaves none of the usual records to it.
func TestAGlanceSaysWhatParsingDoes(t *testing.T) {
	r := newRand(t)
	seen := 0
	for range 20_000 {
		one := Record{Timestamp: r.Int63n(8000), Value: make([]byte, r.Intn(300))}
		if r.Intn(3) > 0 {
			one.Key = make([]byte, r.Intn(100))
		}
		data := appendRecord(nil, &one, 0, int32(r.Intn(8000)))
		if !sameAsParsed(t, data) {
			t.Fatalf("parse is asked about %x", data)
		}
		data = append(data, data...)[:len(data)+r.Intn(len(data))]
		for range 1 + r.Intn(3) { // most numbers are at the start
			data[r.Intn(min(len(data), 12))] = byte(r.Intn(256))
		}
		if sameAsParsed(t, data) {
			seen++
		}
	}
	if seen < 1000 {
		t.Errorf("got %d damaged records that are still sound, want enough to compare", seen)
	}
}

// FuzzGlance looks for records that glance accepts and parse does not, or that they read differently.
func FuzzGlance(f *testing.F) {
	for i, one := range three() {
		f.Add(appendRecord(nil, &one, 0, int32(i)))
	}
	f.Add(binary.AppendVarint(nil, 1<<20))
	f.Fuzz(func(t *testing.T, data []byte) { sameAsParsed(t, data) })
}

// sameAsParsed compares what glance says to what parse does, and returns whether it says anything.
func sameAsParsed(t *testing.T, data []byte) bool {
	t.Helper()
	got, key, value, size := parseFast(data)
	if size == 0 {
		return false
	}
	var one raw
	body, rest, ok := cutRecord(data)
	if !ok || !one.parse(body) || one.outline() != got || len(data)-len(rest) != size {
		t.Fatalf("of %x got %+v in %d bytes, want %+v in %d, sound: %t",
			data, got, size, one.outline(), len(data)-len(rest), ok)
	}
	if got, want := [][]byte{key.in(data), value.in(data)}, [][]byte{one.key, one.value}; !reflect.DeepEqual(got, want) {
		t.Fatalf("of %x got key and value %#v, want %#v", data, got, want)
	}
	return true
}
