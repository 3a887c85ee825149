package eventlog

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/internal/events"
)

func TestAGapAndAnOrderlyStopAreNotedWithoutAFreeInode(t *testing.T) {
	s, mem := newStore(t)
	if err := s.createEmpty(stoppedName); err != nil { // Older versions leave only this file.
		t.Fatal(err)
	}
	if stop, stored := s.takeLastStop(), s.loadGap(); stop != orderlyStop || stored != nil {
		t.Fatalf("got %d and %v", stop, stored)
	}
	if err := s.saveGap(nil, gap{}); err != nil {
		t.Fatal(err)
	}
	mem.SetInodes(1)
	want := gap{from: 1, until: 2, unwritten: 3}
	if err := s.saveGap(s.loadGap(), want); err != nil {
		t.Fatal(err)
	}
	if got := (store{mem.DurableClone(), s.dir}).loadGap(); got == nil || *got != want {
		t.Errorf("got %v, want %v", got, want)
	}
	if err := s.noteOrderlyStop(); err != nil || s.takeLastStop() != orderlyStop {
		t.Errorf("the orderly stop is not noted: %v", err)
	}
}

func TestAGapIsReportedToTheQueriesThatCoverIt(t *testing.T) {
	var g gap
	hour := func(n time.Duration) time.Time { return midnight.Add(n * time.Hour) }
	g.lose(hour(-400).UnixMilli(), hour(-399).UnixMilli())
	g.lose(hour(1).UnixMilli(), hour(2).UnixMilli())
	for _, test := range []struct {
		query events.Query
		now   time.Time
		gaps  int
	}{
		{events.Query{}, hour(3), 1}, {events.Query{Since: hour(2), Until: hour(3)}, hour(3), 1},
		{events.Query{Since: hour(3)}, hour(3), 0}, {events.Query{Until: hour(0)}, hour(3), 0},
		{events.Query{}, hour(200), 0},
	} {
		var report events.Report
		if g.report(&report, &test.query, test.now); len(report.Gaps) != test.gaps {
			t.Errorf("%+v: got %q", test, report.Gaps)
		}
	}
}
