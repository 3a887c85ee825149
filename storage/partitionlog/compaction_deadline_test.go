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
		{limit: 1000, valueUntil: 500, keyUntil: 1000},
		{limit: 1000, minLag: 2000, valueUntil: 2000, keyUntil: 2500},
		{maxLag: 300, valueUntil: 300, keyUntil: 5000},
		{valueUntil: 5000, keyUntil: 5000},
	} {
		fs, c, got := newMem(t), compactConfig(), test
		c.MinCleanableRatio, c.MinCompactionLagMs, c.MaxCompactionLagMs = 1, test.minLag, test.maxLag
		l := openLog(t, fs, c, nil, Boot)
		keyed(t, l, batch.Options{}, "person", "private", "other", "public")
		keyed(t, l, batch.Options{}, "person", "")
		for now := int64(100); now <= 5000; now += 100 {
			if cleanAt(t, l, now, test.limit).Passes > 0 && now > 3000 {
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
	done := cleanAt(t, l, 600, 1000)
	if got := contents(t, l.View()); done.Removed != 1 || done.Written > c.SegmentBytes || got[100] != "101 101=old" {
		t.Errorf("got %d records removed and %d bytes written, and %q", done.Removed, done.Written, got)
	}
}
