package wal

import (
	"errors"
	"slices"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

func mustSucceed(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func openDirectory(t *testing.T, fsys vfs.FS) *directory {
	t.Helper()
	mustSucceed(t, fsys.MkdirAll("/wal"))
	names, err := fsys.OpenDir("/wal")
	mustSucceed(t, err)
	return &directory{fsys: fsys, path: "/wal", names: names}
}

func createFile(t *testing.T, dir *directory, name string) vfs.File {
	t.Helper()
	handle, err := dir.fsys.Create(name)
	mustSucceed(t, err)
	return handle
}

func TestTheDirectoryListsOnlyItsOwnNames(t *testing.T) {
	dir := openDirectory(t, vfs.NewMem())
	for _, name := range []string{dir.sparePath(1), dir.sparePath(2), "/wal/3.wal", "/wal/notes"} {
		createFile(t, dir, name)
	}
	mustSucceed(t, dir.publish(dir.sparePath(1), dir.logPath(7)))
	logs, spares, err := dir.list()
	if err != nil || !slices.Equal(logs, []uint64{7}) || !slices.Equal(spares, []uint64{2}) {
		t.Fatalf("got logs %v, spares %v, %v; want log 7 and spare 2", logs, spares, err)
	}
}

func TestTheDirectoryKeepsItsFirstFailure(t *testing.T) {
	var dir directory
	mustSucceed(t, dir.checkSync("file", nil), dir.failed)
	first := dir.checkSync("file", syscall.EIO)
	if !errors.Is(first, ErrFailed) || !errors.Is(first, syscall.EIO) || dir.fail(syscall.EBADF) != first {
		t.Fatalf("got %v and then %v, want ErrFailed with EIO both times", first, dir.failed)
	}
}

func TestTheIndexCountsLiveAndPinnedEntries(t *testing.T) {
	x := newEntryIndex()
	x.files[1], x.files[2] = &file{sequence: 1, end: 1000}, &file{sequence: 2, end: 200}
	for id, at := range map[GroupID]ref{7: {1, 900, 0}, 8: {1, 600, 0}, 9: {2, 100, 0}} {
		x.group(id).add(1, at)
		x.pin([]ref{at})
	}
	if got := x.pinsUpTo(1); !slices.Equal(got, []GroupID{8, 7}) {
		t.Fatalf("got groups %v in file 1, want 8 and 7", got)
	}
	loader := x.readFrom(&directory{}, "", x.groups[7], 1)
	x.remove(7)
	x.remove(8)
	if got := x.liveBytes(); got != 1200 {
		t.Fatalf("got %d live bytes while a Loader pins file 1, want 1200", got)
	}
	loader.Close()
	if got := x.liveFiles(); len(got) != 1 || got[0].sequence != 2 {
		t.Fatalf("got %d live files, want only file 2", len(got))
	}
}

func TestThePoolOffersItsLargestSpareAndTrimsTheSmallest(t *testing.T) {
	disk := vfs.NewMem()
	pool := sparePool{dir: openDirectory(t, disk), minSpares: 3, fullBytes: 64 << 10}
	for _, size := range []int64{16 << 10, 64 << 10, 32 << 10} {
		pool.fileBytes = size
		pool.measure(2 * alignment)
		mustSucceed(t, pool.allocate())
	}
	if pool.measure(12 << 10); pool.ready() != 2 {
		t.Fatalf("got %d spares with space for two heads, want 2", pool.ready())
	}
	mustSucceed(t, pool.trim(2))
	disk.SetCapacity(96 << 10)
	_, tooLarge := pool.prepare(1 << 20)
	if err := pool.allocate(); !errors.Is(err, ErrNoSpace) || !errors.Is(tooLarge, ErrNoSpace) {
		t.Fatalf("got %v and %v on a full disk, want ErrNoSpace", err, tooLarge)
	}
	next, err := pool.prepare(pageSize)
	mustSucceed(t, err, pool.dir.failed)
	if pool.take(); next.size != 64<<10 || len(pool.files) != 1 || pool.files[0].size != 32<<10 {
		t.Fatalf("got %v and the rest %v, want 64 KiB and 32 KiB", next, pool.files)
	}
}

func TestTheWriterCountsOnlyFramesThatWereWritten(t *testing.T) {
	dir := openDirectory(t, vfs.NewFaulty(vfs.NewMem(), func(op vfs.Op) error {
		if op.Kind == vfs.OpWrite && op.Offset == 2*alignment {
			return syscall.ENOSPC
		}
		return nil
	}))
	f := &file{handle: createFile(t, dir, "/wal/frames")}
	writer := frameWriter{dir: dir, frame: 10, durable: 9}
	writer.plan.reset()
	mustSucceed(t, writer.write(f, nil), writer.write(f, nil))
	if err := writer.write(f, nil); err == nil || writer.frame != 12 || f.end != 2*alignment {
		t.Fatalf("got %v, frame %d and end %d; want an error after frame 12", err, writer.frame, f.end)
	}
	walk, err := newWalker(f)
	mustSucceed(t, err)
	if header, ok, _ := walk.header(alignment); !ok || header.sequence != 12 || header.durable != 9 {
		t.Fatalf("got %+v, want frame 12 with 9 durable", header)
	}
}

func TestEachPipelinedSyncHasADescriptorOfItsFile(t *testing.T) {
	dir, older, current := openDirectory(t, vfs.NewMem()), &file{}, &file{}
	createFile(t, dir, "/wal/frames")
	var pipeline syncPipeline
	pipeline.open(dir.fsys, "/wal/frames", 2)
	first, second := pipeline.begin(older, 1), pipeline.begin(older, 2)
	if first.handle == second.handle || pipeline.begin(older, 3) != nil {
		t.Fatal("got a shared descriptor, want two syncs with one each")
	}
	if !pipeline.end(first, current) || pipeline.begin(current, 3) != nil {
		t.Fatal("got the descriptor of an older file again, want it closed")
	}
	if pipeline.close(); pipeline.end(second, current) {
		t.Fatal("got a sync back after close, want it unknown")
	}
}

type removals struct {
	Keeper
	groups []GroupID
}

func (r *removals) Removed(id GroupID) { r.groups = append(r.groups, id) }

func TestNoticesWaitForTheirFrames(t *testing.T) {
	keeper := &removals{}
	queue := noticeQueue{keeper: keeper}
	for frame := range uint64(3) {
		queue.add(notice{frame: frame, group: GroupID(frame), removed: true})
	}
	queue.deliver(1)
	queue.deliver(1)
	if !slices.Equal(keeper.groups, []GroupID{0, 1}) {
		t.Fatalf("got removals %v, want those of frames 0 and 1 once", keeper.groups)
	}
}
