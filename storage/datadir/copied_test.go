package datadir

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

func TestCopyIsKnownUntilItIsAdopted(t *testing.T) {
	fs := vfs.NewMem()
	mustOpen(t, fs, 1)
	reopened := func() *Dir {
		fs = fs.DurableClone()
		return mustOpen(t, fs, 1)
	}
	if reopened().Copied() {
		t.Error("a power failure makes a copy")
	}
	fs.Recopy()
	for start := range 2 {
		d := reopened()
		if !d.Copied() {
			t.Errorf("the copy is not known at start %d", start+1)
		}
		if err := d.JoinCluster("blue"); err != nil { // writes the file anew
			t.Fatal(err)
		}
	}
	if err := reopened().Adopt(); err != nil {
		t.Fatal(err)
	}
	if reopened().Copied() {
		t.Error("an adopted directory is still a copy")
	}
}

func TestCopyOnTheDiskIsKnownAlsoOverALaterFile(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	root := t.TempDir()
	data, moved := filepath.Join(root, "data"), filepath.Join(root, "moved")
	start := func(dir string) (copied bool, identity []byte) {
		d, err := Open(vfs.OS(), dir, 1)
		must(err)
		defer d.Close()
		copied = d.Copied()
		must(d.Adopt())
		identity, err = os.ReadFile(d.Path(metaName))
		must(err)
		return copied, identity
	}
	_, backup := start(data)
	if !bytes.Contains(backup, []byte(keyBirth+"=")) {
		t.Skip("this file system does not say when a file was made")
	}
	must(os.Rename(data, moved))
	for identity := backup; bytes.Equal(identity, backup); { // until the coarse clock of the file system has gone on
		var copied bool
		if copied, identity = start(moved); copied {
			t.Fatal("a renamed directory counts as a copy")
		}
	}
	must(os.Mkdir(data, 0o700))
	for _, dir := range []string{data, moved} {
		must(os.WriteFile(filepath.Join(dir, metaName), backup, 0o600))
		if copied, _ := start(dir); !copied {
			t.Errorf("the copy in %s is not known", filepath.Base(dir))
		}
	}
}
