package damage

import (
	"errors"
	"math/rand/v2"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

func TestBadSectorFailsUntilItIsOverwritten(t *testing.T) {
	disk, content := &Disk{Mem: vfs.NewMem()}, make([]byte, 3*sectorBytes)
	must(vfs.WriteFileSync(disk, "file", content))
	file, err := disk.OpenReadWrite("file")
	must(err)
	from, to := disk.Apply(ReadError, "file", sectorBytes+1, rand.New(rand.NewPCG(1, 1)))
	must(disk.Rename("file", "renamed"))
	must(vfs.WriteFileSync(disk, "file", content))
	if _, err := vfs.ReadFile(disk, "file", blockBytes); err != nil {
		t.Errorf("a new file of the same name: %v", err)
	}
	if n, err := file.ReadAt(content, 0); n != sectorBytes || !errors.Is(err, syscall.EIO) {
		t.Errorf("got %d bytes and %v, want one sector and EIO", n, err)
	}
	if _, err := file.ReadAt(content[to:], to); err != nil {
		t.Errorf("the next sector: %v", err)
	}
	_, err = file.WriteAt(content[from:to], from)
	must(err)
	if _, err := file.ReadAt(content, 0); err != nil {
		t.Errorf("after a write: %v", err)
	}
}
