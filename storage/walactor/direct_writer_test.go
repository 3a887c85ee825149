package walactor_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// directWriter writes down what it is asked, and writes entries one after the other into a file.
type directWriter struct {
	b      *bench
	file   string
	calls  []string
	large  []*wal.Entry // what Write has to write
	err    error        // of Write
	panics bool
	end    int64
}

func newWriter(b *bench) *directWriter {
	if err := vfs.MkdirAllSync(b.disk, "/topics"); err != nil {
		b.t.Fatal(err)
	}
	b.places++
	file := fmt.Sprintf("/topics/%d", b.places)
	if err := vfs.WriteFileSync(b.disk, file, nil); err != nil {
		b.t.Fatal(err)
	}
	if err := b.disk.SyncDir("/topics"); err != nil {
		b.t.Fatal(err)
	}
	return &directWriter{b: b, file: file}
}

func (p *directWriter) Follow(u *wal.Update, round uint64, atLeast int) bool {
	p.calls = append(p.calls, fmt.Sprintf("round %d: %d entries, from %d bytes", round, len(u.Entries), atLeast))
	for i := range u.Entries {
		if e := &u.Entries[i]; atLeast > 0 && len(e.Data) >= atLeast {
			p.large = append(p.large, e)
		}
	}
	return len(p.large) > 0
}

func (p *directWriter) Write() error {
	p.calls = append(p.calls, "write")
	if p.panics {
		panic("cannot write")
	}
	if p.err != nil {
		return p.err
	}
	file, err := p.b.disk.OpenReadWrite(p.file)
	if err != nil {
		return err
	}
	defer file.Close()
	for _, e := range p.large {
		if _, err := file.WriteAt(e.Data, p.end); err != nil {
			return err
		}
		e.At = &wal.Location{File: p.file, Position: p.end}
		p.end += int64(len(e.Data))
	}
	p.large = nil
	return file.Sync()
}

func (p *directWriter) Abandon() {
	p.calls = append(p.calls, "abandon")
	for _, e := range p.large {
		e.At = nil
	}
	p.large = nil
}

func (p *directWriter) Forget() { p.calls = append(p.calls, "forget") }

func (p *directWriter) want(calls ...string) {
	p.b.t.Helper()
	if !slices.Equal(p.calls, calls) {
		p.b.t.Errorf("got calls %q, want %q", p.calls, calls)
	}
	p.calls = nil
}

func (b *bench) place(p *directWriter, u wal.Update, inline bool, token uint64) {
	b.log.Tell(walactor.Append{
		Update: u, ReplyTo: b.caller.Address, Token: token, DirectWriter: p, Inline: inline,
	})
}

// wantAppended waits for answers, in any order.
func (b *bench) wantAppended(tokens ...uint64) {
	b.t.Helper()
	left := slices.Clone(tokens)
	for len(left) > 0 {
		m := kittest.Expect[walactor.Appended](b.t, b.caller, kittest.Deadline)
		i := slices.Index(left, m.Token)
		if i < 0 || m.Err != nil {
			b.t.Fatalf("got %+v, want one of %d without an error", m, left)
		}
		left = slices.Delete(left, i, i+1)
	}
}

// TestAGroupNeedsEnoughAtATime: what one group has of large entries decides, in all its updates of a turn.
func TestAGroupNeedsEnoughAtATime(t *testing.T) {
	b := newBench(t, 1)
	p, q := newWriter(b), newWriter(b)
	b.place(p, entries(1, 1, 20<<10, 20<<10, 20<<10), false, 1)
	b.place(q, entries(2, 1, 20<<10, 100, 20<<10), false, 2)
	b.place(q, entries(2, 4, 20<<10, 20<<10), false, 3)
	b.wantAppended(1, 2, 3)
	p.want("round 2: 3 entries, from 0 bytes")
	q.want("round 1: 3 entries, from 16384 bytes", "round 1: 2 entries, from 16384 bytes", "write")
	b.place(p, entries(1, 4, 70<<10), true, 4)
	b.wantAppended(4)
	p.want("round 4: 1 entries, from 0 bytes")
	b.load(2, 5)
	at := 0
	for _, e := range b.loaded(5).Entries {
		if e.At != nil {
			at++
		}
	}
	if at != 4 {
		t.Errorf("got %d entries elsewhere, want the 4 large ones", at)
	}
}

// TestOneChildWritesTheFilesOfManyGroups: forty groups with enough to write have eight children, which get
// about as much each.
func TestOneChildWritesTheFilesOfManyGroups(t *testing.T) {
	b := newBench(t, 1)
	b.Record()
	var tokens []uint64
	for i := range 40 {
		p := newWriter(b)
		size := 70 << 10
		if i == 20 {
			size = 7 * 70 << 10 // more than another child has in all
		}
		b.place(p, entries(wal.GroupID(i+1), 1, size), false, uint64(i))
		tokens = append(tokens, uint64(i))
		defer func() {
			if p.end != int64(size) {
				t.Errorf("group %d wrote %d bytes, want %d", i+1, p.end, size)
			}
		}()
	}
	b.wantAppended(tokens...)
	children := 0
	for _, line := range b.Trace() {
		if strings.Contains(line, "/place-") && strings.HasSuffix(line, "walactor.write") {
			children++
		}
	}
	if children != 8 {
		t.Errorf("%d children wrote, want 8", children)
	}
}

// TestLessIsEnoughInAFloodOfManyGroups: unless it is set, what a group must have depends on how many share the disk.
func TestLessIsEnoughInAFloodOfManyGroups(t *testing.T) {
	for _, one := range []struct {
		name         string
		enough       int64
		groups, size int
		direct       bool
	}{
		{"one group with a little", 0, 1, 200 << 10, false},
		{"one group with much", 0, 1, 300 << 10, true},
		{"few groups with a little", 0, 8, 200 << 10, false},
		{"many groups with a little", 0, 20, 40 << 10, true},
		{"many groups with too little", 0, 40, 30 << 10, false},
		{"many groups with less than is set", 100 << 10, 20, 70 << 10, false},
		{"never", -1, 20, 300 << 10, false},
	} {
		b := newBenchWith(t, 1, one.enough)
		writers := make([]*directWriter, one.groups)
		var tokens []uint64
		for i := range writers {
			writers[i] = newWriter(b)
			b.place(writers[i], entries(wal.GroupID(i+1), 1, one.size), false, uint64(i))
			tokens = append(tokens, uint64(i))
		}
		b.wantAppended(tokens...)
		for i, p := range writers {
			if direct := p.end > 0; direct != one.direct {
				t.Errorf("%s: group %d wrote elsewhere: %v, want %v", one.name, i+1, direct, one.direct)
			}
		}
	}
}

// TestDataIsSyncedBeforeTheFrameIsWritten: a frame never refers to what is not durable.
func TestDataIsSyncedBeforeTheFrameIsWritten(t *testing.T) {
	b := newBench(t, 1)
	p := newWriter(b)
	b.inject = func(op vfs.Op) error {
		if op.Kind == vfs.OpWrite {
			p.calls = append(p.calls, "frame")
		}
		return nil
	}
	b.place(p, entries(1, 1, 70<<10), false, 1)
	b.wantAppended(1)
	p.want("round 1: 1 entries, from 16384 bytes", "write", "frame")
}

// TestAFailedSyncElsewhereFailsTheLog: nothing is written that would refer to it, and nothing acknowledged.
func TestAFailedSyncElsewhereFailsTheLog(t *testing.T) {
	b := newBench(t, 1)
	p := newWriter(b)
	p.err = vfs.ErrInjected
	written := 0
	b.inject = func(op vfs.Op) error {
		if op.Kind == vfs.OpWrite {
			written++
		}
		return nil
	}
	b.place(p, entries(1, 1, 70<<10), false, 1)
	b.place(p, entries(1, 2, 10), false, 2)
	for token := range uint64(3) {
		if err := b.appended(token + 1); !errors.Is(err, walactor.ErrFailed) || !errors.Is(err, vfs.ErrInjected) {
			t.Errorf("got %v for %d, want the failure", err, token+1)
		}
		if token == 1 {
			b.append(entries(2, 1, 10), 3)
		}
	}
	if written > 0 {
		t.Errorf("%d writes to the log", written)
	}
	kittest.Expect[walactor.Failed](t, b.parent, kittest.Deadline)
}

// TestInlineEntriesTellsTheWriterWhenItIsDurable: and a group whose updates are refused has to Load first.
func TestInlineEntriesTellsTheWriterWhenItIsDurable(t *testing.T) {
	b := newBench(t, 1)
	p := newWriter(b)
	b.place(p, entries(1, 1, 70<<10, 80<<10), false, 1)
	b.wantAppended(1)
	p.calls = nil
	b.log.Tell(walactor.InlineEntries{Group: 1, From: 2, DirectWriter: p, ReplyTo: b.caller.Address, Token: 3})
	if m := kittest.Expect[walactor.EntriesInlined](t, b.caller, kittest.Deadline); m.Err != nil || m.Token != 3 || m.Group != 1 {
		t.Fatalf("got %+v", m)
	}
	p.want("forget")
	b.load(1, 4)
	if got := b.loaded(4).Entries; got[0].At == nil || got[1].At != nil || len(got[1].Data) != 80<<10 {
		t.Error("got something else than the second entry in the log")
	}
	b.place(p, entries(1, 9, 10), false, 5) // leaves a gap
	if err := b.appended(5); err == nil {
		t.Fatal("a gap was taken")
	}
	p.calls = nil
	b.log.Tell(walactor.InlineEntries{Group: 1, From: 1, DirectWriter: p, ReplyTo: b.caller.Address, Token: 6})
	if m := kittest.Expect[walactor.EntriesInlined](t, b.caller, kittest.Deadline); m.Err == nil {
		t.Error("a group that has to Load was served")
	}
	p.want()
}

// TestWhatIsWrittenElsewhereDelaysNobody: while the file of one group is written, others are served. What
// that group sends meanwhile waits its turn, and so does who wants to find everything durable.
func TestWhatIsWrittenElsewhereDelaysNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, err := wal.Open(vfs.NewMem(), dir, wal.Options{FileBytes: 16 << 10})
		if err != nil {
			t.Fatal(err)
		}
		system := kit.NewSystem(kit.SystemConfig{})
		probe := kittest.NewProbe(system, "probe")
		log := system.Spawn("wal", walactor.Spec(walactor.Config{WAL: w, Log: zerolog.Nop(), DirectWriteBytes: 64 << 10}))
		p := &slowWriter{release: make(chan struct{})}
		send := func(group wal.GroupID, index uint64, size int, token uint64) {
			m := walactor.Append{Update: entries(group, index, size), ReplyTo: probe.Address, Token: token}
			if group == 1 {
				m.DirectWriter = p
			}
			log.Tell(m)
		}
		want := func(tokens ...uint64) {
			t.Helper()
			synctest.Wait()
			for _, token := range tokens {
				if m := kittest.Expect[walactor.Appended](t, probe, kittest.Deadline); m.Token != token || m.Err != nil {
					t.Fatalf("got %+v, want %d", m, token)
				}
			}
			probe.ExpectNone(t)
		}
		send(1, 1, 70<<10, 1)
		want()
		send(2, 1, 10, 2)
		send(1, 2, 10, 3)
		want(2)
		log.Tell(walactor.Load{Group: 1, ReplyTo: probe.Address, Token: 4})
		send(2, 2, 10, 5)
		want(5)
		log.Tell(walactor.Load{Group: 2, ReplyTo: probe.Address, Token: 6})
		if m := kittest.Expect[walactor.Loaded](t, probe, kittest.Deadline); m.Token != 6 || len(m.State.Entries) != 2 {
			t.Fatalf("got %+v, want the other group's entries", m)
		}
		close(p.release)
		synctest.Wait()
		first := kittest.Expect[walactor.Appended](t, probe, kittest.Deadline)
		then := kittest.Expect[walactor.Appended](t, probe, kittest.Deadline)
		loaded := kittest.Expect[walactor.Loaded](t, probe, kittest.Deadline)
		if first.Token != 1 || then.Token != 3 || len(loaded.State.Entries) != 2 {
			t.Errorf("got %d, %d and %d entries, want 1, 3 and both", first.Token, then.Token, len(loaded.State.Entries))
		}
		if err := system.StopAndWait(t.Context(), log); err != nil {
			t.Error(err)
		}
		system.Shutdown()
		synctest.Wait()
	})
}

// slowWriter finds places, takes its time, and then leaves all to the log.
type slowWriter struct{ release chan struct{} }

func (*slowWriter) Follow(u *wal.Update, _ uint64, atLeast int) bool {
	return atLeast > 0 && len(u.Entries[0].Data) >= atLeast
}

func (p *slowWriter) Write() error {
	<-p.release
	return nil
}

func (*slowWriter) Abandon() {}
func (*slowWriter) Forget()  {}

// TestTheLogTakesWhatAChildCannotWrite: one that panics costs nothing but a second way, and the next is tried.
func TestTheLogTakesWhatAChildCannotWrite(t *testing.T) {
	b := newBench(t, 1)
	p := newWriter(b)
	p.panics = true
	b.place(p, entries(1, 1, 70<<10), false, 1)
	b.wantAppended(1)
	p.want("round 1: 1 entries, from 16384 bytes", "write", "abandon")
	p.panics = false
	b.place(p, entries(1, 2, 70<<10), false, 2)
	b.wantAppended(2)
	b.load(1, 3)
	if got := b.loaded(3).Entries; len(got) != 2 || got[0].At != nil || got[1].At == nil {
		t.Errorf("got %d entries, want the first in the log and the second elsewhere", len(got))
	}
}

// TestAChildThatFailsLeavesAllItsGroupsToTheLog: those that it had not written, and those after them.
func TestAChildThatFailsLeavesAllItsGroupsToTheLog(t *testing.T) {
	b := newBench(t, 1)
	const groups = 32
	var tokens []uint64
	for i := range groups {
		p := newWriter(b)
		p.panics = i < 8 // the first of each child
		b.place(p, entries(wal.GroupID(i+1), 1, 80<<10), false, uint64(i))
		b.place(p, entries(wal.GroupID(i+1), 2, 10), false, uint64(i+groups))
		tokens = append(tokens, uint64(i), uint64(i+groups))
	}
	b.wantAppended(tokens...)
	for i := range groups {
		b.load(wal.GroupID(i+1), 100)
		if got := b.loaded(100).Entries; len(got) != 2 || got[0].At != nil || len(got[0].Data) != 80<<10 {
			t.Errorf("group %d: got %d entries, want both in the log", i+1, len(got))
		}
	}
}

// TestQuietGroupsAreServedWhileAllChildrenAreBusy: a flood of more groups than there are children delays those
// that are part of it, and nobody else.
func TestQuietGroupsAreServedWhileAllChildrenAreBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, err := wal.Open(vfs.NewMem(), dir, wal.Options{FileBytes: 16 << 10})
		if err != nil {
			t.Fatal(err)
		}
		system := kit.NewSystem(kit.SystemConfig{})
		probe := kittest.NewProbe(system, "probe")
		log := system.Spawn("wal", walactor.Spec(walactor.Config{WAL: w, Log: zerolog.Nop(), DirectWriteBytes: 64 << 10}))
		p := &slowWriter{release: make(chan struct{})}
		const heavyLoadBytes, quiet = 100, 1000
		for group := range wal.GroupID(heavyLoadBytes) {
			log.Tell(walactor.Append{
				Update: entries(group+1, 1, 70<<10), ReplyTo: probe.Address, Token: uint64(group), DirectWriter: p,
			})
			synctest.Wait() // so that each of the first has a child, and the others find none
		}
		for index := range uint64(10) {
			log.Tell(walactor.Append{Update: entries(quiet, index+1, 1000), ReplyTo: probe.Address, Token: quiet})
			synctest.Wait()
			if m := kittest.Expect[walactor.Appended](t, probe, kittest.Deadline); m.Token != quiet || m.Err != nil {
				t.Fatalf("got %+v, want the answer to the quiet group", m)
			}
		}
		probe.ExpectNone(t)
		close(p.release)
		synctest.Wait()
		if n := len(probe.All()); n != heavyLoadBytes {
			t.Errorf("got %d answers when the disk was free again, want %d", n, heavyLoadBytes)
		}
		if err := system.StopAndWait(t.Context(), log); err != nil {
			t.Error(err)
		}
		system.Shutdown()
		synctest.Wait()
	})
}

// TestWhatWasAnsweredIsThereAfterAPowerLoss, wherever it was written, in the order in which its group sent
// it.
func TestWhatWasAnsweredIsThereAfterAPowerLoss(t *testing.T) {
	for seed := range uint64(50) {
		b := newBench(t, seed+1)
		rng := b.Random()
		const groups = 4
		writers := [groups]*directWriter{}
		for i := range writers {
			writers[i] = newWriter(b)
		}
		var sent, answered [groups]uint64
		take := func() {
			for _, message := range b.caller.All() {
				m, is := message.(walactor.Appended)
				if !is || m.Err != nil || m.Token != answered[m.Group-1]+1 {
					t.Fatalf("seed %d: got %+v after %d", seed+1, message, answered)
				}
				answered[m.Group-1]++
			}
		}
		for range 60 {
			group := rng.IntN(groups)
			sent[group]++
			size := []int{10, 20 << 10, 70 << 10}[rng.IntN(3)]
			b.place(writers[group], entries(wal.GroupID(group+1), sent[group], size), rng.IntN(8) == 0, sent[group])
			for range rng.IntN(12) {
				b.Step()
			}
			take()
		}
		after := b.disk.CrashClone(rand.New(rand.NewPCG(seed, 1)))
		if err := b.System.StopAndWait(t.Context(), b.log); err != nil {
			t.Fatal(err)
		}
		b.disk = after
		b.parent.All()
		b.caller.All()
		b.start()
		for group := range groups {
			b.load(wal.GroupID(group+1), 1000)
			all := b.loaded(1000).Entries
			if uint64(len(all)) < answered[group] {
				t.Errorf("seed %d: group %d has %d entries, %d were answered", seed+1, group+1, len(all), answered[group])
			}
		}
	}
}

// TestAFailureAnswersEverybody: those on their way, those behind them, and those who come later.
func TestAFailureAnswersEverybody(t *testing.T) {
	for seed := range uint64(200) {
		b := newBench(t, seed+1)
		rng := b.Random()
		writers := [3]*directWriter{newWriter(b), newWriter(b), newWriter(b)}
		var next [3]uint64
		fails := rng.IntN(20)
		b.inject = func(op vfs.Op) error {
			if op.Kind == vfs.OpSync {
				if fails--; fails < 0 {
					return vfs.ErrInjected
				}
			}
			return nil
		}
		const requests = 60
		for token := range uint64(requests) {
			group := rng.IntN(len(writers))
			if rng.IntN(3) == 0 {
				b.load(wal.GroupID(group+1), token)
			} else {
				next[group]++
				size := []int{10, 70 << 10}[rng.IntN(2)]
				b.place(writers[group], entries(wal.GroupID(group+1), next[group], size), false, token)
			}
			for range rng.IntN(3) {
				b.Step()
			}
		}
		b.Run()
		if n := len(b.caller.All()); n != requests {
			t.Errorf("seed %d: got %d answers, want %d", seed+1, n, requests)
		}
		for _, message := range b.parent.All() {
			if _, failed := message.(walactor.Failed); !failed {
				t.Errorf("seed %d: got %T, want the failure alone", seed+1, message)
			}
		}
	}
}
