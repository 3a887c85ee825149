package digest

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

type log []batch.Header

func randomLog(random *rand.Rand, batches int) (l log) {
	next := protocol.Offset(random.Int64N(1 << 40))
	for range batches {
		last := next + protocol.Offset(random.IntN(20))
		l = append(l, batch.Header{BaseOffset: next, LastOffset: last, Size: 100 + random.IntN(900), CRC: random.Uint32()})
		next = last + 1
	}
	return l
}

func (l log) digest() Digest {
	var b Builder
	for i := range l {
		b.Add(&l[i], true)
	}
	return b.Digest()
}

func (l log) with(at int, change func(*batch.Header)) log {
	l = slices.Clone(l)
	change(&l[at])
	return l
}

func TestReplicasWithOtherStartsAndEndsAreCompared(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		whole := randomLog(random, 100+random.IntN(3000))
		part := func(l log) Digest { return l[random.IntN(len(l)/10) : len(l)-random.IntN(len(l)/10)].digest() }
		at := len(whole)/3 + random.IntN(len(whole)/3)
		changed := whole.with(at, func(h *batch.Header) { h.CRC++ })
		if got, differs := Compare(part(whole), []Digest{part(whole), part(whole)}, 3); differs {
			t.Fatalf("seed %d: got %+v between equal logs", seed, got)
		}
		got, _ := Compare(part(changed), []Digest{part(whole), part(whole)}, 3)
		if !got.IsWrong || got.Base > whole[at].BaseOffset || got.Next <= whole[at].LastOffset {
			t.Fatalf("seed %d: got %+v, want offset %d to be wrong", seed, got, whole[at].BaseOffset)
		}
		if n := len(whole.digest()); n > MaxRanges {
			t.Fatalf("seed %d: got %d ranges", seed, n)
		}
	}
}

func TestWhoIsWrong(t *testing.T) {
	whole := randomLog(rand.New(rand.NewPCG(1, 0)), 500)
	empty := func(h *batch.Header) { h.Size = batch.HeaderSize }
	changed, other := whole.with(100, func(h *batch.Header) { h.CRC++ }), whole.with(100, func(h *batch.Header) { h.Size++ })
	filled, filledLater := whole.with(100, empty), whole.with(400, empty)
	for name, test := range map[string]struct {
		own              log
		others           []log
		replicas         int
		differs, isWrong bool
	}{
		"the minority":                   {changed, []log{whole, whole}, 3, true, true},
		"the majority":                   {whole, []log{whole, changed}, 3, true, false},
		"one against one":                {changed, []log{whole}, 2, true, false},
		"the third has no digest":        {changed, []log{whole}, 3, true, false},
		"all differ":                     {changed, []log{whole, other}, 3, true, false},
		"a filler beside records":        {filled, []log{whole}, 2, true, true},
		"a majority of fillers":          {filled, []log{filled, whole}, 3, true, true},
		"records beside fillers":         {whole, []log{filled, filled}, 3, true, false},
		"each has what the other lacks":  {filled, []log{filledLater}, 2, true, false},
		"a third has compacted there":    {filled, []log{whole, whole[200:]}, 3, false, false},
		"the other one has damage there": {changed, []log{slices.Delete(slices.Clone(whole), 100, 101)}, 2, false, false},
	} {
		var others []Digest
		for _, l := range test.others {
			others = append(others, l.digest())
		}
		if got, differs := Compare(test.own.digest(), others, test.replicas); differs != test.differs || got.IsWrong != test.isWrong {
			t.Errorf("%s: got %+v and %t", name, got, differs)
		}
	}
}
