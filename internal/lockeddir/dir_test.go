package lockeddir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyReplaceChangesAFileAndNoTemporaryFileStays(t *testing.T) {
	d, err := Make(filepath.Join(t.TempDir(), "a", "b") + "/")
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	has := func(want string, mode fs.FileMode) {
		t.Helper()
		entries, _ := os.ReadDir(d.File("."))
		text, _ := os.ReadFile(d.File("file"))
		if info, err := os.Stat(d.File("file")); err != nil || string(text) != want || info.Mode() != mode || len(entries) != 1 {
			t.Errorf("got %q (%v, %v) among %v, want only %q with the mode %v", text, info, err, entries, want, mode)
		}
	}
	if err := errors.Join(os.WriteFile(d.File(TemporaryPrefix+"1"), nil, 0o600), d.Create("file", []byte("first"), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{d.Create("file", []byte("second"), 0o644), d.Symlink("file", "other")} {
		if !errors.Is(err, fs.ErrExist) {
			t.Errorf("got %v, want that the file exists", err)
		}
	}
	has("first", 0o600)
	if err := d.Replace("file", []byte("third"), 0o644); err != nil {
		t.Fatal(err)
	}
	has("third", 0o644)
}
