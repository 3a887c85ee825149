package wal_test

import (
	"slices"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// wantScan compares the entries that Scan finds in a file.
func wantScan(t *testing.T, disk vfs.FS, file uint32, want []placedEntry) {
	t.Helper()
	var got []placedEntry
	must(t, wal.Scan(disk, dir, file, func(position int64, _ wal.GroupID, data []byte) {
		got = append(got, placedEntry{file, position, string(data)})
	}))
	if !slices.Equal(got, want) {
		t.Fatalf("got %d entries, which are not the %d wanted ones", len(got), len(want))
	}
}

// TestScanLosesOnlyTheDamagedRecord flips a bit in every third byte after the file header, in a file that the
// log has completed.
func TestScanLosesOnlyTheDamagedRecord(t *testing.T) {
	const fileHeader, recordHeader = 64, 40
	var k recorder
	disk := vfs.NewMem()
	w := mustOpen(t, disk, k.options(1))
	for index := uint64(1); index < 10; index += 3 {
		mustAppend(t, w, numberedEntry(index, 100), numberedEntry(index+1, 600), numberedEntry(index+2, 30))
	}
	mustAppend(t, w, checkpoint(9))
	must(t, w.Release(true))
	for at := int64(fileHeader); at < k.added[8].position+1024; at += 3 {
		must(t, disk.FlipBit(wal.FilePath(dir, 1), at, uint(at%8)))
		wantScan(t, disk, 1, slices.DeleteFunc(slices.Clone(k.added), func(e placedEntry) bool {
			return at >= e.position-recordHeader && at < e.position+int64(len(e.data))
		}))
		must(t, disk.FlipBit(wal.FilePath(dir, 1), at, uint(at%8)))
	}
}

// TestScanEndsAtATornFrameAsTheReplayDoes, although parts of that frame and all of the next one are intact.
// These entries could replace acknowledged ones.
func TestScanEndsAtATornFrameAsTheReplayDoes(t *testing.T) {
	var k, next recorder
	disk := vfs.NewMem()
	w := mustOpen(t, disk, k.options(1))
	mustAppend(t, w, numberedEntry(1, 100))
	must(t, w.Append([]wal.Update{numberedEntry(1, 200), numberedEntry(2, 5000)}))
	must(t, w.Append([]wal.Update{numberedEntry(3, 100)}))
	must(t, disk.FlipBit(wal.FilePath(dir, 1), k.added[2].position+900, 0))
	wantScan(t, disk, 1, slices.Delete(slices.Clone(k.added), 2, 3)) // One bit does not tear a frame.
	must(t, disk.FlipBit(wal.FilePath(dir, 1), k.added[2].position+900, 1))
	mustOpen(t, disk, next.options(2))
	wantScan(t, disk, 1, k.added[:1])
	wantScan(t, disk, 1, next.added)
	wantScan(t, faults["cut"](t, disk, wal.FilePath(dir, 1), 4096), 1, next.added) // as the handover does
}

func TestScanIgnoresTheEarlierUseOfAFile(t *testing.T) {
	var k recorder
	disk := vfs.NewMem()
	w := mustOpen(t, disk, k.options(1))
	index := uint64(0)
	for entries := 12; entries > 0; entries-- {
		for range entries {
			index++
			mustAppend(t, w, numberedEntry(index, 100), checkpoint(index))
		}
		must(t, w.Release(true))
		wantScan(t, disk, k.kept[0], k.added)
		must(t, w.Reuse(k.kept))
		k = recorder{}
	}
}
