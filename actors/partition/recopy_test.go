package partition

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// recopyTo sends b's log to a new copy, and returns the checkpoint of that copy.
func (b *bench) recopyTo(m applier.Recopier) []byte {
	b.t.Helper()
	have, _, err := m.RecopyHave()
	for i, chunk := range b.snapshotChunks(have) {
		err = errors.Join(err, m.RecopyRestore(chunk, i == 0))
	}
	state, finishErr := m.FinishRecopy()
	if err = errors.Join(err, finishErr); err != nil {
		b.t.Fatal(err)
	}
	return state
}

func TestLogThatCannotBeOpenedIsCopiedIfItHasPeers(t *testing.T) {
	leader, b := newBench(t), newBench(t)
	leader.lead(3)
	state := b.restore(leader.snapshotChunks(b.have()))
	b.machine.Close()
	if err := partitionlog.Remove(b.fs, b.replica.Dir, b.replica.TopicID); err != nil {
		t.Fatal(err)
	}
	open := func(replicated bool) error {
		replica := again(b.replica)
		replica.Replicated = replicated
		_, err := OpenMachine(replica, b.options, state, false)
		return err
	}
	unreadable, is := errors.AsType[*applier.UnreadableError](open(true))
	if !is {
		t.Fatal("got no substitute")
	}
	for replicated, want := range map[bool]string{false: "chronik-server storage salvage", true: "mounted"} {
		if err, is := errors.AsType[*applier.DataLossError](open(replicated)); !is || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want a refusal with %q", err, want)
		}
	}
	m, err := unreadable.Substitute(state, false)
	if err != nil {
		t.Fatal(err)
	}
	entries := leader.lead(2)
	state = leader.recopyTo(m.(applier.Recopier))
	m.Close()
	b.open(state, false)
	for _, data := range append(entries, leader.lead(1)...) {
		b.apply(data)
	}
	b.wantLog(0, 12)
}

func TestRecopyWaitsForSpaceAndMayBeAheadOfTheEntries(t *testing.T) {
	leader, b := newBench(t), newBench(t)
	entries := leader.lead(3)
	b.apply(entries[0])
	b.options.Fits = func(bytes int64) bool { return bytes < b.replica.View().Size() }
	if _, _, err := b.machine.RecopyHave(); !errors.Is(err, applier.ErrLowDisk) {
		t.Fatalf("got %v, want a lack of space", err)
	}
	b.options.Fits = nil
	state := leader.recopyTo(b.machine)
	b.machine.Close()
	var err error
	if b.machine, err = OpenMachine(b.replica, b.options, state, true); err != nil {
		t.Fatal(err)
	}
	b.apply(entries[1])
	b.apply(entries[2])
	if b.wantLog(0, 6); b.replica.Log().Behind() {
		t.Error("the producers are behind")
	}
}

func TestSubstituteRefusesEntriesBeforeItPinsTheWAL(t *testing.T) {
	b := newBench(t)
	s := substitute{Machine{replica: b.replica}}
	for i := range maxMissedCheckpoints {
		if _, err := s.Capture(); err != nil || b.replica.pinsTooMuch() != (i == maxMissedCheckpoints-1) {
			t.Fatalf("capture %d: got refusal %t and %v", i, b.replica.pinsTooMuch(), err)
		}
	}
	b.machine.Close()
	var err error
	if b.machine, err = OpenMachine(b.replica, b.options, nil, true); err != nil || b.replica.pinsTooMuch() {
		t.Errorf("got %v, want an open log that takes entries", err)
	}
}
