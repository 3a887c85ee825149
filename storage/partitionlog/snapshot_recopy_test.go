package partitionlog

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// recopyFrom passes at most count chunks of one batch each.
func recopyFrom(t *testing.T, r *Recopy, sender *Log, count int) {
	t.Helper()
	all := copyOf(t, sender, r.Have(), chunkOverhead+batch.HeaderSize)
	for i, chunk := range all[:min(count, len(all))] {
		must(t, r.Restore(chunk, i == 0))
	}
}

func TestRecopySurvivesPowerLossAtEachStep(t *testing.T) {
	mem, rng := newMem(t), rand.New(rand.NewPCG(1, 2))
	var durable State
	var want []string
	fs := vfs.NewFaulty(mem, func(vfs.Op) error {
		if durable != nil {
			wantContents(t, openLog(t, mem.CrashClone(rng), compactConfig(), durable, Boot).View(), want...)
		}
		return nil
	})
	peer, old := openLog(t, newMem(t), compactConfig(), nil, Boot), openLog(t, fs, compactConfig(), nil, Boot)
	keyed(t, peer, batch.Options{}, "a", "1")
	appendRest(t, old, peer)
	durable, want = checkpoint(t, old), contents(t, peer.View())
	for round := range 3 { // The State of one copy is the last in the WAL while the next is made.
		r := BeginRecopy(old)
		recopyFrom(t, r, peer, 1000)
		keyed(t, peer, batch.Options{Producer: &batch.Producer{ID: int64(round)}}, fmt.Sprint(round), "late")
		appendRest(t, old, peer)
		state, err := r.Finish(1 << 20)
		must(t, err)
		durable, want = state, contents(t, peer.View())
		r.Close()
		must(t, old.Close())
		old = openLog(t, fs, compactConfig(), state, Rebuild)
		if wantSame(t, old, peer); old.Behind() || old.Producers().Len() != round+1 {
			t.Fatalf("got %d producers, want %d", old.Producers().Len(), round+1)
		}
	}
}

func TestRecopyContinuesPastAPurgeOnlyIfItMissesNoDeletion(t *testing.T) {
	for _, compacted := range []bool{false, true} {
		var senders [2]*Log
		for i := range senders {
			senders[i] = openLog(t, newMem(t), compactConfig(), nil, Boot)
			keyed(t, senders[i], batch.Options{}, "a", "1", "b", "1")
			keyed(t, senders[i], batch.Options{}, "a", "")
			if i == 1 || compacted {
				age(t, senders[i])
			}
		}
		fs, empty := newMem(t), format.EmptyState()
		r, err := NewRecopy(fs, senders[0].files.dir, compactConfig(), empty.Encode())
		must(t, err)
		recopyFrom(t, r, senders[0], 3)
		recopyFrom(t, r, senders[1], 2)
		if end, _ := r.Progress(); (end == 2) != compacted {
			t.Errorf("compacted %t: the copy continues at %d", compacted, end)
		}
		recopyFrom(t, r, senders[1], 1000)
		state, err := r.Finish(1)
		must(t, err)
		wantSame(t, openLog(t, fs.DurableClone(), compactConfig(), state, Boot), senders[1])
	}
}

func TestRecopyOfATieredLogLeavesOldRecordsInTheBucket(t *testing.T) {
	for _, opens := range []bool{true, false} {
		s, fs := newStore(t, 1<<30), newMem(t)
		peer, c := tieredLog(t, s), s.config(smallConfig())
		old := openLog(t, fs, c, nil, Boot)
		r, err := NewRecopy(fs, testDir, c, restoreAll(t, old, copyOf(t, peer, nil, maxChunkBytes)))
		if must(t, err); opens {
			r = BeginRecopy(old)
		}
		for i := range int64(100) { // The peer evicts records that the damaged log still has.
			appendTo(t, peer, 100+i)
		}
		s.tier(peer)
		must(t, old.ConfirmRemote(peer.View().Remote().Segments))
		recopyFrom(t, r, peer, 1000)
		state, err := r.Finish(1 << 20)
		must(t, err)
		got := openLog(t, fs.DurableClone(), c, state, Boot).View()
		if s.served > 0 || got.LocalStart() != peer.View().LocalStart() {
			t.Errorf("got %d downloads and local start %d", s.served, got.LocalStart())
		}
		if all, _ := s.readAll(got, 0, 1<<20); len(all) != 200 {
			t.Errorf("got %d batches, want 200", len(all))
		}
	}
}
