package partitionlog

import (
	"fmt"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// insideALog returns what a leader holds whose log start, 100, lies in a filler, and in the batch [99, 102)
// of those that it was made of, which are returned as well.
func insideALog(t *testing.T) (leader *Log, originals []batch.Batch) {
	t.Helper()
	leader = openLog(t, newMem(t), compactConfig(), nil, Boot)
	for i := range 60 {
		value := fmt.Sprint(i)
		keyed(t, leader, batch.Options{}, fmt.Sprint("k", i%3), value, "a", value, "b", value)
	}
	read, err := readAll(leader.View(), 0, 1<<20)
	must(t, err)
	for _, b := range read {
		originals = append(originals, append(batch.Batch{}, b...))
	}
	closeSegment(t, leader)
	compactAll(t, leader, 1000, 0)
	must(t, leader.AdvanceStart(100))
	return leader, originals
}

// TestALogThatBeginsInsideOfABatchGoesOn: a copy has brought the header and no batch, then everything before
// the log start is somebody else's to send: as entries, as batches, or as a filler again. An earlier version
// sent headers that name the log start itself, and their checkpoints are on disks.
func TestALogThatBeginsInsideOfABatchGoesOn(t *testing.T) {
	leader, originals := insideALog(t)
	lazy := openLog(t, newMem(t), compactConfig(), nil, Boot) // has the same start, and compacts later
	must(t, lazy.Append(originals))
	must(t, lazy.AdvanceStart(100))
	for name, from := range map[string]protocol.Offset{"whole batches": noOffset, "an earlier version": 100} {
		fs := newMem(t)
		l := openLog(t, fs, compactConfig(), nil, Boot)
		must(t, l.Append(originals[:6]))
		kind, body, err := openChunk(copyOf(t, leader, l.Have(), 600)[0])
		must(t, err)
		h, err := decodeHeader(kind, body)
		must(t, err)
		if from != noOffset {
			h.from = from
		}
		must(t, l.Restore(h.encode(), true))
		state := checkpoint(t, l)
		for _, how := range []Mode{Rebuild, Boot} {
			for way, goOn := range map[string]func(l *Log){
				"entries": func(l *Log) { must(t, l.Append(l.Repeat(originals[6:]))) },
				"one by one": func(l *Log) {
					for i := range originals[6:] {
						must(t, l.Append(l.Repeat(originals[6+i:7+i])))
					}
				},
				"batches": func(l *Log) { restoreAll(t, l, copyOf(t, lazy, l.Have(), 600)) },
				"fillers": func(l *Log) { restoreAll(t, l, copyOf(t, leader, l.Have(), 600)) },
			} {
				fs := fs.DurableClone()
				l := openLog(t, fs, compactConfig(), state, how)
				goOn(l)
				if name := name + ", then " + way; l.View().End() != 180 || l.View().Start() > 100 {
					t.Errorf("%s: got a log from %d to %d", name, l.View().Start(), l.View().End())
				}
				must(t, l.AdvanceStart(100)) // the entry that did that comes again as well
				last := checkpoint(t, l)
				for _, v := range []*View{l.View(), openLog(t, fs.DurableClone(), compactConfig(), last, Boot).View()} {
					got := contents(t, v)
					if n := len(got); v.Start() != 100 || n == 0 || got[n-1] != "179 b=59" {
						t.Errorf("%s, then %s: got %d records from %d on", name, way, n, v.Start())
					}
				}
			}
		}
	}
}
