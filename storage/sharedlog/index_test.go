package sharedlog

import (
	"bytes"
	"errors"
	"flag"
	"os"
	"slices"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

var rewrite = flag.Bool("rewrite", false, "write the golden index of the present format version")

// indexedFile returns a fixture with one kept file of two groups and two leader epochs, and its index.
func indexedFile(t *testing.T) (*fixture, []byte) {
	f := newFixture(t)
	f.write(1, 10, 200)
	f.write(2, 30)
	f.epoch++
	f.write(1, 40, 50)
	f.keepAll()
	index, err := vfs.ReadFile(f.disk, firstIndex, 1<<20)
	f.must(err)
	return f, index
}

func TestIndexHasItsRecordedFormatAndSparesAScan(t *testing.T) {
	const golden = "testdata/v1.index"
	f, index := indexedFile(t)
	if *rewrite {
		f.must(os.WriteFile(golden, index, 0o644))
	}
	if want, err := os.ReadFile(golden); err != nil || !bytes.Equal(index, want) {
		t.Errorf("got\n%x, want\n%x, %v", index, want, err)
	}
	if n := f.reads(firstLog, func() { f.start(f.disk.DurableClone()) }); n != 0 {
		t.Errorf("the start has read the kept file %d times", n)
	}
	f.wantAll()
}

func TestMissingTornOrDamagedIndexIsRebuilt(t *testing.T) {
	f, index := indexedFile(t)
	intact := f.disk
	try := func(what string, at int, damage func(*vfs.Mem) error) {
		disk := intact.DurableClone()
		f.must(damage(disk))
		f.start(disk)
		f.wantAll()
		f.must(f.WriteIndexes())
		if got, err := vfs.ReadFile(disk, firstIndex, 1<<20); err != nil || !bytes.Equal(got, index) {
			t.Fatalf("%s at %d: the index is not repaired: %v", what, at, err)
		}
	}
	try("missing", 0, func(disk *vfs.Mem) error { return disk.Remove(firstIndex) })
	for at := 0; at < len(index); at += 3 {
		try("torn", at, func(disk *vfs.Mem) error { return vfs.WriteFileSync(disk, firstIndex, index[:at]) })
		try("flipped", at, func(disk *vfs.Mem) error { return disk.FlipBit(firstIndex, int64(at), uint(at%8)) })
	}
}

func TestBatchesAreServedWhileTheirIndexCannotBeWritten(t *testing.T) {
	f, _ := indexedFile(t)
	f.must(f.disk.Remove(firstIndex))
	f.start(f.disk)
	f.inject = func(op vfs.Op) error {
		if op.Kind == vfs.OpWrite {
			return &vfs.ShortWrite{Bytes: op.Length / 2, Err: syscall.ENOSPC}
		}
		return nil
	}
	if err := f.WriteIndexes(); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("got %v, want a full disk", err)
	}
	f.wantAll()
}

func TestStartRemovesOnlyTheIndexesOfDroppedFiles(t *testing.T) {
	f, index := indexedFile(t)
	f.claim(1, 4)
	f.claim(2, 1)
	f.free()
	names := []string{firstIndex, "/wal/1.index", "/wal/notes.index"}
	for _, name := range names {
		f.must(vfs.WriteFileSync(f.disk, name, index))
	}
	f.start(f.disk)
	for _, name := range names {
		if _, err := f.disk.Stat(name); vfs.IsNotExist(err) != (name == firstIndex) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

// TestReplacedBatchesStayReplaced whether they lie in the same file or an earlier one, which may be indexed.
func TestReplacedBatchesStayReplaced(t *testing.T) {
	for _, between := range []func(*fixture){
		func(*fixture) {},
		func(f *fixture) { f.write(2, 70<<10) },
		func(f *fixture) { f.start(f.disk) },
	} {
		for from := range 5 {
			f := newFixture(t)
			f.write(1, 10, 20, 30)
			f.epoch++
			f.write(1, 40, 50)
			between(f)
			f.epoch, f.batches[1] = 2, f.batches[1][:from]
			f.write(1, 60)
			restart := func() { f.start(f.disk) }
			scan := func() { f.must(f.disk.Remove(firstIndex)); restart() }
			for _, step := range []func(){func() {}, restart, f.keepAll, restart, scan} {
				step()
				f.wantAll()
			}
		}
	}
}

func TestIndexedFilesKeepOnlySummariesInMemory(t *testing.T) {
	f := newFixture(t)
	f.write(1, slices.Repeat([]int{1}, 2*maxRunBatches+1)...)
	f.keepAll()
	f.wantAll()
	runs := f.streams.get(1).runs
	if len(runs) != 3 || slices.ContainsFunc(runs, func(r run) bool { return r.block != nil }) {
		t.Errorf("got %+v, want three runs without entries", runs)
	}
	f.claim(1, len(f.batches[1]))
	if f.free(); len(f.streams.groups())+len(f.files) > 0 {
		t.Errorf("got %d streams and %d files without any claim", len(f.streams.groups()), len(f.files))
	}
}

func TestBlockCacheIsBoundedAndKeepsWhatIsUsed(t *testing.T) {
	const limit = blockCacheBytes / 4
	const fit = limit / (maxRunBatches * entryMemory)
	var s Store
	s.LimitCache(limit)
	c := &s.blocks
	full := &block{entries: make([]entry, maxRunBatches)}
	for i := range uint32(5 * fit) {
		c.put(blockKey{file: i}, full)
		if used, n := c.get(blockKey{}), countBlocks(c.young)+countBlocks(c.old); used == nil || n > fit {
			t.Fatalf("after %d blocks: %d are cached, want at most %d; the used one is %p", i, n, fit, used)
		}
	}
}

func countBlocks(g generation) (count int) {
	for _, blocks := range g {
		count += len(blocks)
	}
	return count
}

func TestTheBlocksOfAFreedFileLeaveTheCache(t *testing.T) {
	f := newFixture(t)
	f.write(1, 100)
	f.keepAll()
	before := countBlocks(f.blocks.young)
	f.claim(1, 1)
	if f.free(); before == 0 || countBlocks(f.blocks.young) > 0 {
		t.Errorf("%d blocks were cached, and %d still are", before, countBlocks(f.blocks.young))
	}
}
