package datadir

import (
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

// begin opens a directory and notes a start whose log begins with a frame.
func begin(t *testing.T, disk *vfs.Mem, incarnation, frame uint64) *Dir {
	t.Helper()
	d := mustOpen(t, disk, 1)
	must(t, d.RecordWALPosition(WALPosition{File: incarnation, Incarnation: incarnation, Frame: frame}))
	return d
}

// TestOthersKnowAnOlderCopy walks through the ways in which a directory can be older than what a peer has
// seen.
func TestOthersKnowAnOlderCopy(t *testing.T) {
	disk := vfs.NewMem()
	must(t, begin(t, disk, 1, 10).Close())
	must(t, begin(t, disk, 2, 20).Close())
	before := disk.DurableClone()
	d := begin(t, disk, 3, 30)
	hot := disk.DurableClone()
	seen := d.Mark()
	seen.Frame = 35 // it went on after the copy was made
	must(t, d.RecordWALPosition(WALPosition{File: 4, Incarnation: 40, Frame: 36}))
	must(t, d.Close())

	for name, c := range map[string]struct {
		disk               *vfs.Mem
		incarnation, frame uint64
		refused            bool
	}{
		"the same directory, started again":   {disk, 5, 40, false},
		"a copy from before the last start":   {before, 6, 25, true},
		"a copy that was made while it ran":   {hot, 7, 33, true},
		"one that was made just at the start": {hot, 8, 36, false},
	} {
		d := begin(t, c.disk.DurableClone(), c.incarnation, c.frame)
		err := d.Verify(seen, 2)
		t.Logf("%s: %v", name, err)
		if c.refused {
			assertRefused(t, err, "older copy", "node 2", "restore the newest one")
		} else if err != nil {
			t.Errorf("%s: got %v", name, err)
		}
	}
	if err := begin(t, vfs.NewMem(), 1, 1).Verify(Mark{}, 2); err != nil {
		t.Errorf("a peer that knows nothing: got %v", err)
	}
}

// TestWhatWasSeenOfOthersLastsOverRestarts: it matters most when all nodes were stopped.
func TestWhatWasSeenOfOthersLastsOverRestarts(t *testing.T) {
	disk := vfs.NewMem()
	d := mustOpen(t, disk, 1)
	d.Note(2, "blue", Mark{Starts: 7, ID: 70, Frame: 100})
	d.Note(2, "blue", Mark{Starts: 6, ID: 60, Frame: 900}) // an older copy
	d.Note(3, "red", Mark{Starts: 1, ID: 10, Frame: 5})
	d.Note(3, "green", Mark{Starts: 1, ID: 11, Frame: 1}) // another disk
	d.Note(2, "blue", Mark{Starts: 7, ID: 70, Frame: 101})
	d.FlushPeers()
	d = mustOpen(t, disk.DurableClone(), 1)
	if got := d.Seen(2, "blue"); got != (Mark{Starts: 7, ID: 70, Frame: 101}) {
		t.Errorf("got %+v", got)
	}
	if got := d.Seen(3, "green"); got.ID != 11 || d.Seen(3, "red").ID != 10 {
		t.Errorf("got %+v of the new disk of node 3, and %+v of the old one", got, d.Seen(3, "red"))
	}
}

// TestEmptyDirectoriesDoNotDisplaceARealOne begins with a file that has one line for each node.
func TestEmptyDirectoriesDoNotDisplaceARealOne(t *testing.T) {
	disk := vfs.NewMem()
	d := mustOpen(t, disk, 1)
	if err := vfs.WriteFileSync(disk, d.Path("peers.seen"), []byte("20=real,7,70,100\n")); err != nil {
		t.Fatal(err)
	}
	for _, empty := range "abcdefg" {
		disk = disk.DurableClone()
		mustOpen(t, disk, 1).Note(20, string(empty), Mark{Starts: 1, ID: 1, Frame: uint64(empty - 'a' + 1)})
	}
	d = mustOpen(t, disk.DurableClone(), 1)
	for directory, frame := range map[string]uint64{"real": 100, "d": 0, "e": 5, "f": 6, "g": 7} {
		if got := d.Seen(20, directory); got.Frame != frame {
			t.Errorf("got %+v of %s, want frame %d", got, directory, frame)
		}
	}
}

// TestAYoungDiskIsNotDisplacedByThoseBeforeIt: they have come farther, but it is the one in use.
func TestAYoungDiskIsNotDisplacedByThoseBeforeIt(t *testing.T) {
	d := mustOpen(t, vfs.NewMem(), 1)
	for _, broken := range []string{"a", "b", "c"} {
		d.Note(2, broken, Mark{Starts: 9, ID: 1, Frame: 1000})
	}
	d.Note(2, "young", Mark{Starts: 2, ID: 2, Frame: 100})
	d.Note(2, "empty", Mark{Starts: 1, ID: 3, Frame: 1})
	d.Note(2, "another", Mark{Starts: 1, ID: 4, Frame: 1})
	if got := d.Seen(2, "young"); got.Frame != 100 {
		t.Errorf("got %+v, want frame 100", got)
	}
}

// TestProgressDoesNotWaitForTheDisk: the links to all other nodes report it, and would fall silent together.
func TestProgressDoesNotWaitForTheDisk(t *testing.T) {
	d := mustOpen(t, vfs.NewMem(), 1)
	d.Note(2, "blue", Mark{Starts: 7, ID: 70, Frame: 100})
	d.flushMu.Lock() // as while the disk does not answer
	d.Note(2, "blue", Mark{Starts: 7, ID: 70, Frame: 101})
	if got := d.Seen(2, "blue"); got.Frame != 101 {
		t.Errorf("got %+v", got)
	}
	d.flushMu.Unlock()
}
