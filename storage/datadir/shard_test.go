package datadir

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

// rootFS is the root file system of a machine.
type rootFS struct{ vfs.FS }

func (r rootFS) Free(name string) (vfs.Space, error) {
	_, err := r.Stat(name)
	return vfs.Space{IsRoot: err == nil}, err
}

func TestANewDiskOnTheRootFileSystemNeedsAFormat(t *testing.T) {
	fsys := rootFS{vfs.NewMem()}
	open := func(dir string, isDisk bool) error {
		d, err := Parent{Owner: "home", IsDisk: isDisk}.Open(fsys, dir, 1)
		if err != nil {
			return err
		}
		return d.Close()
	}
	if err := vfs.MkdirAllSync(fsys, "/mnt/bare"); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"/mnt/bare", "/mnt/absent"} {
		err := open(dir, true)
		if err == nil || !strings.Contains(err.Error(), "disk format --force "+dir) {
			t.Errorf("%s: got %v", dir, err)
		}
		if names, _ := fsys.List(dir); len(names) > 0 {
			t.Errorf("%s has got %v", dir, names)
		}
	}
	for step, err := range []error{
		Format(fsys, "/mnt/bare"), open("/mnt/bare", true), open("/mnt/bare", true), open("/mnt/bare/shard-1", false),
	} {
		if err != nil {
			t.Errorf("step %d: %v", step, err)
		}
	}
	if isFormatted(fsys, "/mnt/bare") {
		t.Error("the format outlasts its use")
	}
}
