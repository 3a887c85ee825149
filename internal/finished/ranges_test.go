package finished

import (
	"encoding/json"
	"errors"
	"math"
	"math/rand/v2"
	"testing"
)

// ofBits returns the offsets whose bits are set.
func ofBits(bits uint64) Ranges {
	var list []Range
	for offset := int64(63); offset >= 0; offset-- {
		if bits>>offset&1 == 1 {
			list = append(list, Range{offset, offset + 1})
		}
	}
	return Of(list...)
}

func TestRangesAreSets(t *testing.T) {
	seed := rand.Uint64()
	random := rand.New(rand.NewPCG(seed, 0))
	for range 5000 {
		x, y := random.Uint64()|random.Uint64(), random.Uint64()&random.Uint64()|0xfff<<random.IntN(64)
		start, end := random.Int64N(64), random.Int64N(64)
		a, b := ofBits(x), ofBits(y)
		applied, err := b.Apply(a.Delta(b.Digest()))
		for name, results := range map[string][2]Ranges{
			"Of":      {Of(append(a.List(), b.List()...)...), ofBits(x | y)},
			"Without": {a.Without(b), ofBits(x &^ y)},
			"Common":  {a.Common(b), ofBits(x & y)},
			"Within":  {a.Within(start, end), ofBits(x & (1<<end - 1) &^ (1<<start - 1))},
			"Apply":   {applied, a},
		} {
			if results[0] != results[1] || err != nil {
				t.Fatalf("seed %d: %s: got %v, %v, want %v", seed, name, results[0].List(), err, results[1].List())
			}
		}
	}
}

func TestADeltaHasOnlyWhatHasChanged(t *testing.T) {
	var list []Range
	for i := range int64(500_000) {
		list = append(list, Range{10*i + 1, 10*i + 10})
	}
	before := Of(list...)
	after := Of(append(list, Range{2_000_000, 2_000_001}, Range{6_000_000, 6_000_005})...).From(15)
	delta := after.Delta(before.Digest())
	if len(before) > 1_000_000 || len(before.Digest()) > 8<<10 || len(delta) > 12<<10 {
		t.Errorf("got %d bytes, a digest of %d and a delta of %d", len(before), len(before.Digest()), len(delta))
	}
	for _, base := range []Ranges{before, after} {
		if got, err := base.Apply(delta); got != after || err != nil {
			t.Errorf("got %d bytes, %v, want %d", len(got), err, len(after))
		}
	}
	if _, err := before.Within(0, 3_000_000).Apply(delta); !errors.Is(err, ErrOtherBase) {
		t.Errorf("got %v for other ranges", err)
	}
}

func TestTheStoredFormStays(t *testing.T) {
	const stored = `"AwKnAgE="`
	var got Ranges
	want := Of(Range{3, 5}, Range{300, 301})
	if text, err := json.Marshal(want); string(text) != stored || err != nil {
		t.Errorf("got %s, %v", text, err)
	}
	if err := json.Unmarshal([]byte(stored), &got); got != want || err != nil {
		t.Errorf("got %v, %v", got.List(), err)
	}
	if err := json.Unmarshal([]byte(`"Aw=="`), &got); !errors.Is(err, ErrFormat) {
		t.Errorf("got %v for half a range", err)
	}
}

func FuzzDeltas(f *testing.F) {
	base := Of(Range{1, 5}, Range{9, math.MaxInt64})
	f.Add(base.Delta(nil))
	f.Add(base.Delta(base.Digest()))
	f.Add([]byte{0, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f, 1})
	f.Fuzz(func(t *testing.T, data []byte) {
		if got, err := base.Apply(data); err == nil && Of(got.List()...) != got {
			t.Errorf("got %q, which is not canonical", got)
		}
		if got, err := base.Apply(base.Delta(data)); got != base || err != nil {
			t.Errorf("got %v, %v", got.List(), err)
		}
	})
}
