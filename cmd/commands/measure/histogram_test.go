package measure

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// Percentiles are right to two in a hundred, from nanoseconds to hours.
func TestPercentiles(t *testing.T) {
	s := newHistogram()
	if got := s.percentile(99); got != 0 {
		t.Errorf("of nothing: got %v, want 0", got)
	}
	random := rand.New(rand.NewPCG(1, 2))
	var all []time.Duration
	for range 20000 {
		one := time.Duration(1) << random.IntN(43)
		one += time.Duration(random.Int64N(int64(one)))
		all = append(all, one)
		s.add(one)
	}
	slices.Sort(all)
	for _, percent := range []float64{0.01, 1, 50, 99, 99.9, 100} {
		want := all[max(0, int(float64(len(all))*percent/100)-1)]
		if got := s.percentile(percent); got < want || float64(got) > float64(want)*1.02 {
			t.Errorf("%g%%: got %v, want %v or a little more", percent, got, want)
		}
	}
}
