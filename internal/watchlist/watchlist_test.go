//test:race

package watchlist

import (
	"slices"
	"sync"
	"testing"
)

func taken(l *List) (sources []*Source) {
	l.Take(func(s *Source) { sources = append(sources, s) })
	return sources
}

func TestAWatchReportsOneChangeAndWakesOnce(t *testing.T) {
	var a, b Source
	var l List
	wakes := 0
	l.Watch(&a, a.Version())
	l.Watch(&b, b.Version())
	l.OnChange(func() { wakes++ })
	b.Changed()
	a.Changed()
	b.Changed()
	if l.OnChange(func() { wakes += 10 }); wakes != 11 {
		t.Errorf("got %d, want one wake-up for each call of OnChange", wakes)
	}
	if got := taken(&l); !slices.Equal(got, []*Source{&b, &a}) || taken(&l) != nil {
		t.Errorf("got %v, want b and a, once", got)
	}
}

func TestAChangeBesideAWatchIsNeverLost(t *testing.T) {
	for range 2000 {
		var s Source
		var l List
		var changing sync.WaitGroup
		version := s.Version()
		changing.Go(s.Changed)
		watches := l.Watch(&s, version)
		if changing.Wait(); watches != (len(taken(&l)) == 1) {
			t.Fatalf("Watch has returned %t, and the list disagrees", watches)
		}
	}
}

func TestAnIdleSourceForgetsClosedLists(t *testing.T) {
	var s Source
	for range 1000 {
		l := new(List)
		l.Watch(&s, s.Version())
		l.Close()
	}
	if len(s.lists) > 2 {
		t.Errorf("the source has %d lists", len(s.lists))
	}
}
