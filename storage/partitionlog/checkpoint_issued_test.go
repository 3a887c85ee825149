package partitionlog

import (
	"fmt"
	"testing"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// TestALateNoticeIsNotBelieved: a State of a log is durable in the write-ahead log, and its notice comes when
// a copy has taken the place of the log. Compaction must not touch what the State of the copy calls active.
func TestALateNoticeIsNotBelieved(t *testing.T) {
	fs, leader := newMem(t), openLog(t, newMem(t), compactConfig(), nil, Boot)
	l := openLog(t, fs, compactConfig(), nil, Boot)
	for i := range 60 {
		keyed(t, leader, batch.Options{}, fmt.Sprint("k", i%3), fmt.Sprint("value ", i))
	}
	appendRest(t, l, leader)
	keyed(t, leader, batch.Options{}, "k1", "") // missing here, and purged there
	age(t, leader)
	flush, err := l.Capture()
	must(t, err)
	late, err := flush()
	must(t, err)

	l, state, full := copyFrom(t, l, leader)
	if !full {
		t.Fatal("the log was not copied anew")
	}
	active, want := l.local.checkpointed, contents(t, l.View())
	l, err = l.PromoteFuture(late)
	must(t, err)
	must(t, l.Checkpointed(late))
	if l.local.checkpointed != active {
		t.Errorf("got checkpointed up to %d, want %d as before the late notice", l.local.checkpointed, active)
	}
	for i := range 30 {
		keyed(t, l, batch.Options{}, fmt.Sprint("k", i%3), "new", "clock", "new")
	}
	compactAll(t, l, 9000, 0)
	wantContents(t, openLog(t, fs.DurableClone(), compactConfig(), state, Boot).View(), want...)
}

// TestNoticesCountInTheOrderOfTheirCaptures, however many never come.
func TestNoticesCountInTheOrderOfTheirCaptures(t *testing.T) {
	l := openLog(t, newMem(t), smallConfig(), nil, Boot)
	var states []State
	for range 2 * maxIssued {
		appendTo(t, l, 1, 1, 1, 1, 1)
		flush, err := l.Capture()
		must(t, err)
		s, err := flush()
		must(t, err)
		states = append(states, s)
	}
	newest := len(states) - 1
	for _, i := range []int{newest - 2, newest - 1, newest - 2, 0, newest, newest - 1} {
		must(t, l.Checkpointed(states[i]))
		s, err := format.DecodeState(states[i])
		must(t, err)
		if l.local.checkpointed < s.Active.Base {
			t.Errorf("after notice %d: got checkpointed up to %d, want %d at least", i, l.local.checkpointed, s.Active.Base)
		}
	}
	if got := l.View().Segments(); l.local.checkpointed != l.local.last().base || len(l.files.issued.states) > maxIssued {
		t.Errorf("got checkpointed up to %d with %d segments", l.local.checkpointed, got)
	}
}
