package walactor_test

import (
	"errors"
	"testing"

	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// TestOnlyTheCurrentGenerationWritesCheckpoints, and nobody else's number passes for it: not that of the generation
// before, nor that of another group, nor that from before a group was removed.
func TestOnlyTheCurrentGenerationWritesCheckpoints(t *testing.T) {
	b := newBench(t, 1)
	load := func(group wal.GroupID) walactor.Loaded {
		b.load(group, 0)
		return kittest.Expect[walactor.Loaded](t, b.caller, kittest.Deadline)
	}
	checkpoint := func(group wal.GroupID, index, generation uint64) error {
		c := &wal.Checkpoint{Index: index, Term: 1, ConfState: []byte("conf")}
		b.log.Tell(walactor.Append{
			Update: wal.Update{Group: group, Checkpoint: c, Compaction: true}, ReplyTo: b.caller.Address, Generation: generation,
		})
		return b.appended(0)
	}
	append := func(u wal.Update) {
		t.Helper()
		b.append(u, 0)
		if err := b.appended(0); err != nil {
			t.Fatal(err)
		}
	}
	append(entries(1, 1, 10, 10, 10))
	append(entries(2, 1, 10))
	if err := checkpoint(1, 1, 0); err != nil {
		t.Errorf("a group that nobody has loaded: %v", err)
	}
	first := load(1)
	second := load(1)
	other := load(2)
	for name, generation := range map[string]uint64{"none": 0, "before": first.Generation, "other": other.Generation} {
		if err := checkpoint(1, 2, generation); !errors.Is(err, walactor.ErrStaleGeneration) {
			t.Errorf("%s: got %v, want ErrStaleGeneration", name, err)
		}
	}
	if err := checkpoint(1, 2, second.Generation); err != nil {
		t.Errorf("the generation that the log knows: %v", err)
	}
	append(wal.Update{Group: 1, Remove: true})
	append(entries(1, 1, 10, 10, 10))
	if err := checkpoint(1, 3, second.Generation); !errors.Is(err, walactor.ErrStaleGeneration) {
		t.Errorf("from before the removal: got %v, want ErrStaleGeneration", err)
	}
	if got := load(1); got.State.Checkpoint.Index != 0 || len(got.State.Entries) != 3 {
		t.Errorf("got checkpoint %d and %d entries, want those of the new group", got.State.Checkpoint.Index,
			len(got.State.Entries))
	}
}
