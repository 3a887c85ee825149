package jobs

import (
	"fmt"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
)

// The logs of these tests have one KiB for each offset, so a chunk has perChunk offsets.
const perChunk = chunks.TargetBytes >> 10

var firstDay = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func allStored(manifest.Chunk) bool { return true }

func logUpTo(end int64) chunks.Log { return chunks.Log{Stable: end, Bytes: end << 10} }

func savedOf(from, to int64, log chunks.Log) chunks.Saved {
	to = min(to, from+perChunk)
	return chunks.Saved{
		Chunk:  manifest.Chunk{ChunkID: manifest.ChunkID{Base: from, End: to}, Bytes: (to - from) << 10},
		Before: log, After: log, Mapped: log.Mapped,
	}
}

// complete reads what an increment asks for, and returns how many offsets those were.
func complete(t *testing.T, n *increment, log chunks.Log) (read int64) {
	t.Helper()
	for from, to, more := n.next(); more; from, to, more = n.next() {
		if err := n.add(savedOf(from, to, log)); err != nil {
			t.Fatal(err)
		}
		read += n.records.End - from
	}
	next := n.records.Start
	for i, chunk := range n.records.Chunks {
		if chunk.Base > next || i > 0 && chunk.Base < next {
			t.Fatalf("chunk %d begins at %d, want %d", i, chunk.Base, next)
		}
		next = chunk.End
	}
	if next != n.end {
		t.Fatalf("the chunks end at %d, want %d", next, n.end)
	}
	return read
}

func TestWhatABackupReadsAgain(t *testing.T) {
	const old, added = 10 * perChunk, 100
	compact := func(l *chunks.Log) { l.Compacted, l.Mapped = old, old }
	for _, one := range []struct {
		name   string
		change func(*chunks.Log)
		after  time.Duration
		want   int64
	}{
		{"only new records", func(*chunks.Log) {}, refreshInterval, added},
		{"compacted today", compact, time.Hour, added},
		{"compacted, a day later", compact, refreshInterval, old + added},
		{"compacted, with the clock set back", compact, -refreshInterval, old + added},
		{"compacted to half", func(l *chunks.Log) { compact(l); l.Bytes = old << 9 }, 0, old + added},
		{"saved tombstones are purged", func(l *chunks.Log) { compact(l); l.Purged = old }, 0, added},
		{"unseen tombstones are purged", func(l *chunks.Log) { l.Compacted, l.Mapped, l.Purged = old+1, old+1, old+1 }, 0, old + added},
		{"trimmed today", func(l *chunks.Log) { l.Start, l.Untiered = 10, 10 }, 0, added},
		{"trimmed, a day later", func(l *chunks.Log) { l.Start, l.Untiered = 10, 10 }, refreshInterval, perChunk - 10 + added},
		{"unclean recovery", func(l *chunks.Log) { l.Group++ }, 0, old + added},
		{"the log has become shorter", func(l *chunks.Log) { l.Stable = old - 1 }, 0, old - 1},
	} {
		first, log := newIncrement(nil, logUpTo(old), nil, firstDay, allStored), logUpTo(old+added)
		complete(t, first, logUpTo(old))
		one.change(&log)
		if got := complete(t, newIncrement(&first.records, log, nil, firstDay.Add(one.after), allStored), log); got != one.want {
			t.Errorf("%s: read %d offsets, want %d", one.name, got, one.want)
		}
	}
}

func TestSmallBackupsNeitherPileUpChunksNorUploadMuch(t *testing.T) {
	var records *manifest.Records
	var total int64
	for end := int64(10); end < 20_000; end += 10 {
		before, n := fmt.Sprint(records), newIncrement(records, logUpTo(end), nil, firstDay, allStored)
		read := complete(t, n, logUpTo(end))
		if total += read; len(n.records.Chunks) > maxSmallChunks+6 || end > 10_000 && total > 20*end {
			t.Fatalf("at %d: read %d offsets, and have %d chunks", end, total, len(n.records.Chunks))
		}
		if fmt.Sprint(records) != before {
			t.Fatal("the backup before was changed")
		}
		records = &n.records
	}
}

func TestCompactionWhileTheLogIsRead(t *testing.T) {
	const end = 3 * perChunk
	begun := func() *increment {
		n := newIncrement(nil, logUpTo(end), nil, firstDay, allStored)
		if err := n.add(savedOf(0, end, logUpTo(end))); err != nil || n.salvage(nil) == nil {
			t.Fatalf("got %v, want a first chunk that is worth keeping", err)
		}
		return n
	}
	n, later := begun(), chunks.Log{Stable: end + 50, Compacted: end + 10, Mapped: end + 10}
	if err := n.add(savedOf(perChunk, end, later)); err != nil || n.salvage(nil) != nil {
		t.Errorf("got %v and %v, want nothing to keep of a log whose keys have moved on", err, n.salvage(nil))
	}
	if complete(t, n, later); n.records.End != later.Stable {
		t.Errorf("the records end at %d, before those that have replaced others", n.records.End)
	}
	later.Purged = perChunk + 1
	if err := begun().add(savedOf(perChunk, end, later)); err != errPurged {
		t.Errorf("got %v after a purge beyond the first chunk, want a new start", err)
	}
	if err := begun().add(chunks.Saved{Diverged: true}); err != errDiverged {
		t.Errorf("got %v for other records, want a new start", err)
	}
}

func TestOnlyTransactionsThatHaveEndedAreReadAgain(t *testing.T) {
	long, short := manifest.OpenTransaction{Producer: 1, First: 100}, manifest.OpenTransaction{Producer: 2, First: 150}
	cut := func(open ...manifest.OpenTransaction) *manifest.Cut {
		return &manifest.Cut{End: 3 * perChunk, Open: open}
	}
	log := chunks.Log{Stable: long.First}
	first := newIncrement(nil, log, cut(long, short), firstDay, allStored)
	complete(t, first, log)
	for name, test := range map[string]struct {
		cut  *manifest.Cut
		want int64
	}{
		"both open":         {cut(long, short), 0},
		"the first ended":   {cut(short), 3*perChunk - long.First},
		"the second ended":  {cut(long), 3*perChunk - long.First},
		"another one began": {&manifest.Cut{End: 3*perChunk + 9, Open: []manifest.OpenTransaction{long, short, {Producer: 3, First: 3 * perChunk}}}, 9},
		"no cut":            {nil, 0},
	} {
		if got := complete(t, newIncrement(&first.records, log, test.cut, firstDay, allStored), log); got != test.want {
			t.Errorf("%s: read %d offsets, want %d", name, got, test.want)
		}
	}
}

func TestCompactionBeyondTheCutIsNoticed(t *testing.T) {
	cut := &manifest.Cut{End: 100, Open: []manifest.OpenTransaction{{Producer: 1, First: 50}}}
	for mapped, want := range map[int64]error{50: nil, 51: errPassed} {
		n := newIncrement(nil, logUpTo(200), cut, firstDay, allStored)
		if err := n.add(savedOf(0, 50, chunks.Log{Stable: 200, Mapped: mapped})); err != want {
			t.Errorf("with keys mapped up to %d: got %v, want %v", mapped, err, want)
		}
	}
}
