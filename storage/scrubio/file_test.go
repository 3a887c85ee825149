package scrubio

import (
	"bytes"
	"io"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

func TestReadsNeedNoAlignmentAndLeaveThePageCacheAlone(t *testing.T) {
	name, want := t.TempDir()+"/file", make([]byte, 2*bufferBytes+777)
	for i := range want {
		want[i] = byte(i % 251)
	}
	disk := &Disk{FS: vfs.OS()}
	if disk.EnsureContent(name, want); len(disk.Repaired) != 1 {
		t.Fatalf("got %+v, want a missing file that is written", disk.Result)
	}
	opened, err := disk.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer opened.Close()
	opened.Evict()
	inner := opened.(*file)
	cached := vfs.Cached(inner.File, bufferBytes)
	for _, position := range []int{0, 1, alignment, alignment + 5, len(want) - 3, len(want), len(want) + 9} {
		for _, length := range []int{1, 3, alignment, bufferBytes + 1, len(want)} {
			got, rest := make([]byte, length), want[min(position, len(want)):]
			n, err := opened.ReadAt(got, int64(position))
			if !bytes.Equal(got[:n], rest[:min(length, len(rest))]) || (err == io.EOF) != (n < length) {
				t.Errorf("%d bytes at %d: got %d, %v", length, position, n, err)
			}
		}
	}
	if inner.direct && vfs.Cached(inner.File, bufferBytes) != cached {
		t.Error("the reads have changed the page cache")
	}
}
