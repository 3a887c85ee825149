package partitionlog

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/chronik-go/chronik/protocol/batch"
)

// cleanAt plays one look of the cleaner, and returns the compaction that it has run.
func cleanAt(t *testing.T, l *Log, now, limit int64) *Compaction {
	if must(t, l.AgeDirty(now, limit)); l.DirtyStats(now).Held {
		checkpoint(t, l)
	}
	if !l.DirtyStats(now).Due {
		return &Compaction{}
	}
	return compactAll(t, l, now, 1<<20)
}

func TestIdleCompactedLogLosesDeletedValuesAndKeys(t *testing.T) {
	for _, test := range []struct{ limit, minLag, maxLag, valueUntil, keyUntil int64 }{
		{limit: 1000, valueUntil: 1000, keyUntil: 2000},
		{limit: 1000, minLag: 2000, valueUntil: 2000, keyUntil: 3000},
		{maxLag: 300, valueUntil: 300, keyUntil: 5000},
		{valueUntil: 5000, keyUntil: 5000},
	} {
		fs, c, got := newMem(t), compactConfig(), test
		c.MinCleanableRatio, c.MinCompactionLagMs, c.MaxCompactionLagMs = 1, test.minLag, test.maxLag
		l := openLog(t, fs, c, nil, Boot)
		keyed(t, l, batch.Options{}, "person", "private", "other", "public")
		keyed(t, l, batch.Options{}, "person", "")
		for now := int64(100); now <= 5000; now += 100 {
			if cleanAt(t, l, now, test.limit).Passes > 0 && now > 3100 {
				t.Errorf("%+v: a clean log is compacted at %d", test, now)
			}
			for text, until := range map[string]*int64{"private": &got.valueUntil, "person": &got.keyUntil} {
				if bytes.Contains(storedIn(t, fs, testDir), []byte(text)) {
					*until = now
				}
			}
		}
		if got != test {
			t.Errorf("got %+v, want %+v", got, test)
		}
	}
}

func TestCompactionForADeadlineSkipsSegmentsWithoutDeadRecords(t *testing.T) {
	c := compactConfig()
	c.MinCleanableRatio = 1
	l := openLog(t, newMem(t), c, nil, Boot)
	for i := range 200 {
		keyed(t, l, batch.Options{}, fmt.Sprint(i), "old")
	}
	keyed(t, l, batch.Options{}, "100", "new")
	cleanAt(t, l, 100, 1000)
	done := cleanAt(t, l, 1100, 1000)
	if got := contents(t, l.View()); done.Removed != 1 || done.Written > c.SegmentBytes || got[100] != "101 101=old" {
		t.Errorf("got %d records removed and %d bytes written, and %q", done.Removed, done.Written, got)
	}
}

func TestDeadlineCostsABusyLogOnePassInAPeriod(t *testing.T) {
	const period, periods = 1000, 12
	for _, minLag := range []int64{0, period / 5, 3 * period} {
		c := compactConfig()
		c.MinCleanableRatio, c.MinCompactionLagMs = 1, minLag
		l, passes := openLog(t, newMem(t), c, nil, Boot), 0
		for now := int64(50); now <= periods*period; now += 50 {
			must(t, l.Append([]batch.Batch{batch.Build(batch.Options{BaseOffset: l.View().End()},
				batch.Record{Timestamp: now, Key: []byte("busy"), Value: make([]byte, c.SegmentBytes/3)},
				batch.Record{Timestamp: now, Key: fmt.Append(nil, now)})}))
			if checkpoint(t, l); cleanAt(t, l, now, period).Passes > 0 {
				passes++
			}
		}
		if passes > periods || passes < periods-4 {
			t.Errorf("got %d passes in %d periods with a lag of %d", passes, periods, minLag)
		}
	}
}

func TestSegmentsThatTheDeadlineClosesAreJoined(t *testing.T) {
	c := compactConfig()
	c.SegmentBytes = 1 << 20
	l := openLog(t, newMem(t), c, nil, Boot)
	for i := range int64(200) {
		keyed(t, l, batch.Options{}, fmt.Sprint(i), "value")
		cleanAt(t, l, i*500, 1000)
	}
	if got := contents(t, l.View()); len(l.local.segments) > 10 || len(got) != 200 {
		t.Errorf("got %d records in %d segments", len(got), len(l.local.segments))
	}
}

func TestCompactionPassesOverDamageBelowTheLogStart(t *testing.T) {
	for _, position := range []int64{9, batch.HeaderSize + 5} {
		fs := newMem(t)
		l := openLog(t, fs, compactConfig(), nil, Boot)
		for _, key := range []string{"a", "b", "a", "c", "a"} {
			keyed(t, l, batch.Options{}, key, "x")
		}
		must(t, l.AdvanceStart(2))
		closeSegment(t, l)
		must(t, fs.FlipBit(l.local.segments[0].Name(), position, 0))
		compactAll(t, l, 100, 1<<20)
		wantContents(t, l.View(), "3 c=x", "4 a=x")
	}
}

func TestADeadlineThatIsTurnedOffAsksForNoFurtherPass(t *testing.T) {
	fs, c := newMem(t), compactConfig()
	c.MinCleanableRatio = 0.5
	l := openLog(t, fs, c, nil, Boot)
	keyed(t, l, batch.Options{}, "a", "1", "a", "2", "b", "")
	for now := int64(100); now <= 1200; now += 100 {
		cleanAt(t, l, now, 1000)
	}
	c.MinCleanableRatio = 1
	must(t, l.Reconfigure(c))
	for range 60 {
		keyed(t, l, batch.Options{}, "k", "v")
	}
	checkpoint(t, l)
	for now := int64(1300); now <= 5000; now += 100 {
		if cleanAt(t, l, now, 0).Passes > 0 {
			t.Fatalf("the log is compacted at %d", now)
		}
	}
}
