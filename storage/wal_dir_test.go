package storage_test

import (
	"errors"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

const fastLog = "/fast/log"

// refused starts a node that has to refuse its directory, with these words in the reason.
func (n *node) refused(words ...string) {
	n.t.Helper()
	n.start()
	err := kittest.Expect[storage.Failed](n.t, n.parent, kittest.Deadline).Err
	n.t.Log(err)
	if _, is := errors.AsType[*datadir.RefusedError](err); !is {
		n.t.Errorf("got %v, want a refusal", err)
	}
	for _, word := range words {
		if !strings.Contains(err.Error(), word) {
			n.t.Errorf("got %q, want %q in it", err, word)
		}
	}
	n.stop()
}

// holds starts a node and checks that it has a group with so many entries; it writes another one.
func (n *node) holds(group wal.GroupID, entries uint64) {
	n.t.Helper()
	o := n.opened()
	if entries > 0 && (len(o.Groups) != 1 || o.Groups[0] != group) {
		n.t.Errorf("got groups %v, want %d", o.Groups, group)
	}
	if err := n.append(o, entry(group, entries+1)); err != nil { // one that leaves a gap is refused
		n.t.Error(err)
	}
	n.stop()
}

// move moves the files of a log from one disk to another.
func move(t *testing.T, from vfs.FS, fromDir string, to vfs.FS, toDir string) {
	t.Helper()
	names, err := from.List(fromDir)
	if err != nil {
		t.Fatal(err)
	}
	if err := to.MkdirAll(toDir); err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		data, err := vfs.ReadFile(from, path.Join(fromDir, name), 1<<30)
		if err == nil {
			err = vfs.WriteFileSync(to, path.Join(toDir, name), data)
		}
		if err == nil {
			err = from.Remove(path.Join(fromDir, name))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// TestTheLogMayLieOnAnotherDisk: both lose power, and nothing that was acknowledged is gone.
func TestTheLogMayLieOnAnotherDisk(t *testing.T) {
	n := newNode(t, 1, vfs.NewMem())
	n.config.WALDir = fastLog
	for generation := range uint64(3) {
		n.holds(7, generation)
		n.disk, n.fast = n.disk.CrashClone(n.Random()), n.fast.CrashClone(n.Random())
	}
	if _, err := n.disk.Stat("/data/wal"); !vfs.IsNotExist(err) {
		t.Errorf("there is a folder for the log in the data directory: %v", err)
	}
}

// TestALogIsLookedForWhereTheSettingSays changes the setting without moving the files, in each direction: a
// node that starts without its log would vote as if it had never promised anything.
func TestALogIsLookedForWhereTheSettingSays(t *testing.T) {
	n := newNode(t, 1, vfs.NewMem())
	n.holds(7, 0)
	n.config.WALDir = fastLog
	n.refused("has its write-ahead log in /data/wal, and not in /fast/log", "storage.wal_dir")
	if err := n.fast.MkdirAll("/log"); err != nil {
		t.Fatal(err)
	}
	n.refused("has its write-ahead log in /data/wal, and not in /fast/log")
	move(t, n.disk, "/data/wal", n.fast, "/log")
	n.holds(7, 1)
	n.config.WALDir = ""
	n.refused("has its write-ahead log in /fast/log, and not in /data/wal")
	n.config.WALDir = "/elsewhere"
	n.refused("has its write-ahead log in /fast/log, and not in /elsewhere")
	n.config.WALDir = fastLog
	there := n.fast
	n.fast = vfs.NewMem() // the volume is not mounted
	n.refused("is incomplete", "/fast/log is missing", "mount the volume", "empty this directory and /fast/log")
	n.fast = there
	n.holds(7, 2)
	move(t, n.fast, "/log", n.disk, "/data/wal")
	n.config.WALDir = "/data/wal" // as if there was no setting
	n.holds(7, 3)
}

// TestNoTwoNodesShareAFolderForTheirLogs: neither at the same time, nor one after the other.
func TestNoTwoNodesShareAFolderForTheirLogs(t *testing.T) {
	n := newNode(t, 1, vfs.NewMem())
	n.config.WALDir = fastLog
	o := n.opened()
	other := *n
	other.parent, other.config.Dir = kittest.NewProbe(n.System, "other"), "/data-2"
	other.disk = vfs.NewMem()
	other.refused("/fast/log", "another process uses")
	if err := n.append(o, entry(7, 1)); err != nil {
		t.Fatal(err)
	}
	n.stop()
	other.refused("/fast/log", "holds that of another data directory")
	n.disk, other.disk = other.disk, n.disk
	n.refused("/fast/log", "holds that of another data directory") // the directory was emptied, the log was not
	n.disk = other.disk
	n.holds(7, 1)
}

// TestTheLogHasNoFolderAmongTheData: unknown folders there are taken for partitions that nobody knows.
func TestTheLogHasNoFolderAmongTheData(t *testing.T) {
	for _, dir := range []string{"/data", "/data/", "/data/log", "/data/wal/more"} {
		n := newNode(t, 1, vfs.NewMem())
		n.config.WALDir = dir
		n.refused("among its other files")
	}
}

// TestAFullDiskOfTheLogIsItsOwn fills the disk of the log, whose data directory has space: new data is refused
// with the name of that disk, until checkpoints have made space.
func TestAFullDiskOfTheLogIsItsOwn(t *testing.T) {
	n := newNode(t, 1, vfs.NewMem())
	n.config.WALDir = fastLog
	o := n.opened()
	space, _ := n.fast.Free("/") // one in memory always tells
	n.fast.SetCapacity(space.Total - space.Free + 40<<10)
	last, err := uint64(0), error(nil)
	for ; err == nil; last++ {
		update := entry(7, last+1)
		update.Entries[0].Data = make([]byte, 4<<10)
		err = n.append(o, update)
	}
	if !errors.Is(err, wal.ErrNoSpace) {
		t.Fatalf("got %v after %d entries, want no space", err, last)
	}
	short, is := errors.AsType[*janitor.ShortageError](o.Space.Shortage())
	if !is || short.Dir != fastLog || short.Total >= 1<<30 {
		t.Errorf("got %+v, want that %s lacks space", short, fastLog)
	}
	who := n.parent.Spawn(t, "group", kit.Spec{New: func() kit.Actor { return echo{last - 1} }})
	o.Janitor.Tell(janitor.Register{Group: 7, Who: who})
	n.Advance(time.Minute)
	if err := o.Space.Shortage(); err != nil {
		t.Errorf("after checkpoints: %v", err)
	}
	n.disk.SetCapacity(1 << 10)
	n.Advance(time.Minute)
	if short, _ := errors.AsType[*janitor.ShortageError](o.Space.Shortage()); short == nil || short.Dir != "/data" {
		t.Errorf("got %+v, want that the disk of /data lacks space", short)
	}
}
