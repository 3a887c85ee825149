package wal_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// recorder is a Keeper that wants the entries of group 1, and notes what it is told.
type recorder struct {
	added   []placedEntry
	notices []string
	kept    []uint32
	onKeep  func(file uint32)
}

type placedEntry struct {
	file     uint32
	position int64
	data     string
}

func (r *recorder) Add(file uint32, position int64, group wal.GroupID, data []byte) bool {
	r.added = append(r.added, placedEntry{file, position, string(data)})
	return group == 1
}

func (r *recorder) Checkpointed(_ wal.GroupID, machine []byte) {
	r.notices = append(r.notices, string(machine))
}

func (r *recorder) Removed(wal.GroupID) { r.notices = append(r.notices, "removed") }

func (r *recorder) Needs(uint32) bool { return true }

func (r *recorder) Replayed(kept []uint32) error {
	r.kept = kept
	return nil
}

func (r *recorder) Keep(file uint32) {
	if r.kept = append(r.kept, file); r.onKeep != nil {
		r.onKeep(file)
	}
}

func (r *recorder) options(seed uint64) wal.Options {
	o := seededOptions(seed)
	o.Keeper, o.Syncs = r, 2
	return o
}

// numberedEntry returns an entry of group 1 whose data repeats its index.
func numberedEntry(index uint64, size int) wal.Update {
	u := entry(index, size)
	u.Entries[0].Data = bytes.Repeat([]byte{byte(index)}, size)
	return u
}

// numberedCheckpoint returns a checkpoint of group 1 whose machine is its index.
func numberedCheckpoint(index uint64) wal.Update {
	u := checkpoint(index)
	u.Checkpoint.Machine = fmt.Appendf(nil, "%02d", index)
	return u
}

func TestKeeperLearnsOnlyOfDurableCheckpointsAndRemovals(t *testing.T) {
	var k recorder
	var fault error
	w := mustOpen(t, vfs.NewFaulty(vfs.NewMem(), func(vfs.Op) error { return fault }), k.options(1))
	want := func(notices ...string) {
		t.Helper()
		if !slices.Equal(k.notices, notices) {
			t.Fatalf("got notices %q, want %q", k.notices, notices)
		}
		k.notices = nil
	}
	must(t, w.Append([]wal.Update{numberedCheckpoint(1)}))
	pipelined := w.BeginSync()
	must(t, w.Append([]wal.Update{numberedCheckpoint(3)}))
	want()
	pipelined.Run()
	must(t, w.EndSync(pipelined))
	want("01")
	must(t, w.Sync())
	want("03")
	mustAppend(t, w, numberedCheckpoint(2))
	want("03") // the log ignores an older checkpoint
	must(t, w.Append([]wal.Update{{Group: 1, Remove: true}, numberedCheckpoint(1)}))
	want()
	must(t, w.Sync())
	want("removed", "01")
	must(t, w.Append([]wal.Update{numberedCheckpoint(4)}))
	if fault = vfs.ErrInjected; w.Sync() == nil {
		t.Fatal("the fsync did not fail")
	}
	want()
}

// TestSyncedEntriesStayInPlaceAfterACrashAtEveryOperation: the next Open replays or hands over each of them.
func TestSyncedEntriesStayInPlaceAfterACrashAtEveryOperation(t *testing.T) {
	var k recorder
	disk, rng, synced := vfs.NewMem(), rand.New(rand.NewPCG(1, 1)), 0
	k.onKeep = func(file uint32) {
		for _, e := range k.added {
			if last := k.notices[len(k.notices)-1]; e.file == file && fmt.Sprintf("%02d", e.data[0]) > last {
				t.Errorf("the file of entry %d is handed over at checkpoint %s", e.data[0], last)
			}
		}
	}
	w := mustOpen(t, vfs.NewFaulty(disk, func(op vfs.Op) error {
		var next recorder
		crashed := disk.CrashClone(rng)
		mustOpen(t, crashed, next.options(2))
		for _, e := range k.added[:synced] {
			data, err := vfs.ReadFile(crashed, wal.FilePath(dir, e.file), 1<<20)
			if err != nil || string(data[e.position:][:len(e.data)]) != e.data ||
				!slices.Contains(next.kept, e.file) && !slices.Contains(next.added, e) {
				t.Fatalf("a crash before %+v loses entry %d: %v", op, e.data[0], err)
			}
		}
		return nil
	}), k.options(1))
	for index := uint64(1); index <= 21; index++ {
		mustAppend(t, w, numberedEntry(index, 3000))
		if synced++; index%7 == 0 {
			must(t, w.Append([]wal.Update{numberedCheckpoint(index)}))
		}
	}
	must(t, w.Release(true))
	if len(k.kept) < 4 || len(k.kept) != int(w.Sequence())-1 {
		t.Errorf("got %v, want each file before %d once", k.kept, w.Sequence())
	}
}

func TestOnlyWantedFilesAreSealedAndKept(t *testing.T) {
	var k recorder
	disk := vfs.NewMem()
	w := mustOpen(t, disk, k.options(1))
	mustAppend(t, w, entry(1, 100), checkpoint(1))
	for _, step := range []struct {
		seal     bool
		sequence uint64
	}{{false, 1}, {true, 2}, {true, 2}} {
		if must(t, w.Release(step.seal)); w.Sequence() != step.sequence {
			t.Fatalf("got file %d at %+v", w.Sequence(), step)
		}
	}
	for index := uint64(1); w.Sequence() < 5; index++ {
		e, c := entry(index, 3000), checkpoint(index)
		e.Group, c.Group = 2, 2
		mustAppend(t, w, e, c)
	}
	must(t, w.Reuse(k.kept))
	if files := logFiles(t, disk); !slices.Equal(k.kept, []uint32{1}) || len(files) != 1 {
		t.Errorf("got kept files %v, and %v after their reuse", k.kept, files)
	}
}

func (r *recorder) Offer(uint32, int64, wal.GroupID, *wal.Entry) {}
