package walactor_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// newSlowBench is newBench with a log that does not wait for its syncs.
func newSlowBench(t *testing.T, seed uint64) *bench { return newPipelinedBench(t, seed, 16<<10, -1) }

func newPipelinedBench(t *testing.T, seed uint64, fileBytes int64, slow time.Duration) *bench {
	b := &bench{Seeded: kittest.NewSeeded(t, seed), t: t, disk: vfs.NewMem()}
	b.parent = kittest.NewProbe(b.System, "storage")
	b.caller = kittest.NewProbe(b.System, "caller")
	w, err := wal.Open(vfs.NewFaulty(b.disk, b.ask), dir,
		wal.Options{FileBytes: fileBytes, Incarnation: b.Random().Uint64, Syncs: walactor.Syncs})
	if err != nil {
		t.Fatal(err)
	}
	b.log = b.parent.Spawn(t, "wal", walactor.Spec(walactor.Config{WAL: w, Log: zerolog.Nop(), SlowSync: slow}))
	b.Run()
	b.syncs = 0
	return b
}

// writer appends entries to a group of its own, several at a time, and counts the answers.
type writer struct {
	b              *bench
	group          wal.GroupID
	sent, answered uint64
	limit          uint64
	extra          int // bytes in each entry
	acknowledged   uint64
	err            error // the first one
}

const unanswered = 3 // appends that a writer has sent ahead

// begin starts a writer.
type begin struct{}

func (w *writer) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case begin:
	case walactor.Appended:
		w.answered++
		if m.Token != w.answered {
			w.b.t.Errorf("group %d: got the answer to %d, want that to %d", w.group, m.Token, w.answered)
		}
		if w.err == nil {
			w.err = m.Err
		}
		if w.err == nil {
			w.acknowledged = m.Token
		}
	default:
		return
	}
	for w.err == nil && w.sent < w.limit && w.sent < w.answered+unanswered {
		w.sent++
		w.b.log.Tell(walactor.Append{
			Update: entries(w.group, w.sent, w.extra+int(w.sent%7)*100), ReplyTo: c.Self(), Token: w.sent,
		})
	}
}

func (b *bench) writers(count int, limit uint64) []*writer {
	all, addresses := make([]*writer, count), make([]kit.Address, count)
	for i := range all {
		all[i] = &writer{b: b, group: wal.GroupID(i + 1), limit: limit}
		addresses[i] = b.caller.Spawn(b.t, fmt.Sprintf("writer-%d", i), kit.Spec{New: func() kit.Actor { return all[i] }})
	}
	for _, one := range addresses {
		one.Tell(begin{})
	}
	return all
}

// syncers counts the children that sync: there is another one only after all were busy.
func syncers(nodes []kit.Node) int {
	n := 0
	for _, one := range nodes {
		n += syncers(one.Children)
		if strings.HasPrefix(one.Name, "sync-") {
			n++
		}
	}
	return n
}

// TestAnswersKeepTheirOrderWhileSeveralSyncsRun lets children sync in any order.
func TestAnswersKeepTheirOrderWhileSeveralSyncsRun(t *testing.T) {
	most := 0
	for seed := range uint64(50) {
		b := newSlowBench(t, seed)
		writers := b.writers(8, 40)
		b.Run()
		most = max(most, syncers(b.System.Tree()))
		for _, w := range writers {
			if w.err != nil || w.acknowledged != w.limit {
				t.Errorf("seed %d: group %d has %d of %d entries, %v", seed, w.group, w.acknowledged, w.limit, w.err)
			}
		}
	}
	if most != walactor.Syncs {
		t.Errorf("at most %d syncs ran at the same time, want %d", most, walactor.Syncs)
	}
}

// TestNoMoreChildrenThanSyncs: while all of them sync, a Load may have the log begin another file, which has handles
// for as many syncs again.
func TestNoMoreChildrenThanSyncs(t *testing.T) {
	for seed := range uint64(50) {
		b := newSlowBench(t, seed)
		b.writers(8, 40)
		for token := range uint64(200) {
			b.load(1, token)
			for range 5 {
				b.Step()
			}
		}
		b.Run()
		if n := syncers(b.System.Tree()); n > walactor.Syncs {
			t.Errorf("seed %d: got %d children, want at most %d", seed, n, walactor.Syncs)
		}
	}
}

// TestNoAnswerIsLostWithThePower cuts the power at each operation of the disk in turn.
func TestNoAnswerIsLostWithThePower(t *testing.T) {
	for cut := 0; ; cut++ {
		b := newSlowBench(t, uint64(cut))
		left := cut
		b.inject = func(vfs.Op) error {
			if left--; left < 0 {
				return syscall.EIO
			}
			return nil
		}
		writers := b.writers(5, 12)
		b.Run()
		disk := b.disk.CrashClone(rand.New(rand.NewPCG(uint64(cut), 1)))
		log, err := wal.Open(disk, dir, wal.Options{FileBytes: 16 << 10})
		if err != nil {
			t.Fatalf("power cut at operation %d: %v", cut, err)
		}
		for _, w := range writers {
			state, _, err := log.Load(w.group)
			if found := uint64(len(state.Entries)); err != nil || found < w.acknowledged || found > w.sent {
				t.Errorf("power cut at operation %d: group %d finds %d entries, %v; %d were acknowledged, %d sent",
					cut, w.group, found, err, w.acknowledged, w.sent)
			}
			if w.answered != w.sent {
				t.Errorf("power cut at operation %d: group %d got %d answers to %d appends", cut, w.group, w.answered,
					w.sent)
			}
		}
		if left >= 0 {
			return
		}
	}
}

// TestLargeFramesOverlapOnAFastDisk also cuts the power, a few steps later for each seed.
func TestLargeFramesOverlapOnAFastDisk(t *testing.T) {
	most := 0
	for seed := range uint64(10) {
		b := newPipelinedBench(t, seed, 4<<20, time.Hour)
		w := &writer{b: b, group: 1, limit: 6, extra: 1 << 20}
		b.caller.Spawn(t, "writer", kit.Spec{New: func() kit.Actor { return w }}).Tell(begin{})
		for range 4 + 3*seed {
			b.Step()
		}
		log, err := wal.Open(b.disk.CrashClone(rand.New(rand.NewPCG(seed, 1))), dir, wal.Options{FileBytes: 16 << 10})
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if state, _, err := log.Load(1); err != nil || uint64(len(state.Entries)) < w.acknowledged {
			t.Errorf("seed %d: %d of %d entries are left, %v", seed, len(state.Entries), w.acknowledged, err)
		}
		if b.Run(); w.err != nil || w.acknowledged != w.limit {
			t.Errorf("seed %d: %d of %d entries were acknowledged, %v", seed, w.acknowledged, w.limit, w.err)
		}
		most = max(most, syncers(b.System.Tree()))
	}
	if most != 2 {
		t.Errorf("at most %d syncs ran at the same time, want 2", most)
	}
}

// TestALoadSeesWhatIsBeingSynced: everything that was sent before it, durable.
func TestALoadSeesWhatIsBeingSynced(t *testing.T) {
	for seed := range uint64(20) {
		b := newSlowBench(t, seed)
		for token := range uint64(6) {
			b.append(entries(1, token+1, 10), token)
			b.Step()
		}
		b.load(1, 9)
		for token := range uint64(6) {
			if err := b.appended(token); err != nil {
				t.Fatal(err)
			}
		}
		if n := len(b.loaded(9).Entries); n != 6 {
			t.Errorf("seed %d: got %d entries, want 6", seed, n)
		}
	}
}

// TestEverybodyIsAnsweredWhenTheLogStops, once, whatever is under way.
func TestEverybodyIsAnsweredWhenTheLogStops(t *testing.T) {
	for seed := range uint64(50) {
		b := newSlowBench(t, seed)
		writers := b.writers(5, 1000)
		for range 50 + seed {
			b.Step()
		}
		if err := b.System.StopAndWait(t.Context(), b.log); err != nil {
			t.Fatal(err)
		}
		b.Run()
		log, err := wal.Open(b.disk.DurableClone(), dir, wal.Options{FileBytes: 16 << 10})
		if err != nil {
			t.Fatal(err)
		}
		for _, w := range writers {
			if w.answered != w.sent || !errors.Is(w.err, kit.ErrStopped) {
				t.Errorf("seed %d: group %d got %d answers to %d appends, %v", seed, w.group, w.answered, w.sent, w.err)
			}
			if state, _, err := log.Load(w.group); err != nil || uint64(len(state.Entries)) < w.acknowledged {
				t.Errorf("seed %d: %d of %d entries are left, %v", seed, len(state.Entries), w.acknowledged, err)
			}
		}
	}
}

// TestALogGoesOnWithoutTheChildThatSyncs: what that was to make durable is synced by the log itself.
func TestALogGoesOnWithoutTheChildThatSyncs(t *testing.T) {
	for seed := range uint64(20) {
		b := newSlowBench(t, seed)
		failed := false
		b.inject = func(op vfs.Op) error {
			if op.Kind == vfs.OpSync && !failed {
				failed = true
				panic("BUG: for the test")
			}
			return nil
		}
		writers := b.writers(5, 20)
		b.Run()
		for _, w := range writers {
			if w.err != nil || w.acknowledged != w.limit {
				t.Errorf("seed %d: group %d has %d of %d entries, %v", seed, w.group, w.acknowledged, w.limit, w.err)
			}
		}
	}
}
