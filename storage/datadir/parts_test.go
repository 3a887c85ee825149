package datadir

import (
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

func newFolder(t *testing.T) *folder {
	t.Helper()
	files := &folder{fsys: vfs.NewMem(), path: "/data", outdated: map[string]bool{}}
	must(t, files.fsys.MkdirAll(files.path))
	return files
}

func TestAFolderReadsTheCopyOfADamagedFile(t *testing.T) {
	files := newFolder(t)
	must(t, files.writeProperties("file"+copySuffix, []byte("key=value\n")))
	must(t, vfs.WriteFileSync(files.fsys, files.join("file"), []byte(checksumPrefix+"0\nkey=other\n")))
	values, from, err := files.readTwice("file")
	must(t, err)
	if values["key"] != "value" || from != "file"+copySuffix || len(files.damage) != 1 || !files.outdated["file"] {
		t.Fatalf("got %v from %s with damage %v, want the copy and one damaged file", values, from, files.damage)
	}
}

func TestAHistoryFileCountsOneStartForEachProcess(t *testing.T) {
	files := newFolder(t)
	for start := range uint64(3) {
		file := historyFile{dir: files}
		must(t, file.load())
		if file.content.starts != start || file.mark.Load() != nil {
			t.Fatalf("got %d starts and mark %v, want %d and none", file.content.starts, file.mark.Load(), start)
		}
		must(t, file.record(WALPosition{Frame: 2 * start}))
		must(t, file.record(WALPosition{Frame: 2*start + 1}))
		file.close()
	}
}

func TestAPeerTableKeepsTheHighestPosition(t *testing.T) {
	table, highest := peerTable{dir: newFolder(t)}, Mark{Starts: 1, ID: 7, Frame: 90}
	for _, frame := range []uint64{10, 90, 50} {
		table.Note(2, "directory", Mark{Starts: 1, ID: 7, Frame: frame})
	}
	table.FlushPeers()
	reloaded := peerTable{dir: table.dir}
	if reloaded.loadPeers(); reloaded.Seen(2, "directory") != highest {
		t.Fatalf("got %v, want %v", reloaded.AllSeen(), highest)
	}
}
