package catalog

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestDeltasRebuildEveryText(t *testing.T) {
	for seed := range uint64(50) {
		random := rand.New(rand.NewPCG(seed, 0))
		var encoder textEncoder
		var text []byte
		var base *storedText
		want := map[*storedText]string{}
		for range 100 {
			inserted := make([]byte, random.IntN(1<<random.IntN(13)))
			for i := range inserted {
				inserted[i] = "aab"[random.IntN(3)]
			}
			from := random.IntN(len(text) + 1)
			text = slices.Replace(text, from, min(len(text), from+random.IntN(1<<random.IntN(14))), inserted...)
			base = new(encoder.encode(text, base))
			want[base] = string(text)
		}
		for stored, text := range want {
			if got := stored.String(); got != text || stored.deltas > maxDeltas {
				t.Fatalf("seed %d: got %q after %d deltas, want %q", seed, got, stored.deltas, text)
			}
		}
	}
}

func TestAVersionStoresOnlyWhatHasChanged(t *testing.T) {
	b := NewBuilder()
	for i, v := range []*Version{{Number: 1, ID: 1}, {Number: 2, ID: 2}} {
		v.Subject, v.Definition = "orders", &Definition{text: storedText{literal: order(i)}}
		if err := b.Apply(int64(i), v.record()); err != nil {
			t.Fatal(err)
		}
	}
	if v := b.Snapshot().find("orders", 2, Live); v.Text() != order(1) || v.text.literal != "1" {
		t.Errorf("got %s, of which %q is stored", v.Text(), v.text.literal)
	}
}

func TestHashingATextDoesNotAllocate(t *testing.T) {
	text := new(textEncoder).encode([]byte(order(1)), &storedText{literal: order(0)})
	v := &Version{Definition: &Definition{text: text}}
	if got := testing.AllocsPerRun(10, func() { contentKeyOf(v) }); got != 0 {
		t.Errorf("got %v allocations", got)
	}
}
