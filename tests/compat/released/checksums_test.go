package released

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// checksumFile lists all other files of a release, in the format of sha256sum.
const checksumFile = "SHA256SUMS"

// The record must not be edited by accident, or just to make a break pass.
func TestTheRecordIsUnchanged(t *testing.T) {
	if recording() {
		t.Skip("the checksums are written at the end")
	}
	for _, file := range changedFiles(t, recordDir(t)) {
		t.Errorf("%s was edited, added or removed after its release: restore it, and keep the product compatible",
			filepath.Join(recordDir(t), file))
	}
}

func TestAnEditedRecordIsNoticed(t *testing.T) {
	dir := t.TempDir()
	for _, file := range []string{"kept", "programs/edited", "removed"} {
		writeFile(t, filepath.Join(dir, file), []byte("released"))
	}
	if err := writeChecksums(dir); err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, "programs/edited"), []byte("edited"))
	if err := os.Rename(filepath.Join(dir, "removed"), filepath.Join(dir, "added")); err != nil {
		t.Fatal(err)
	}
	if got, want := changedFiles(t, dir), []string{"added", "programs/edited", "removed"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// changedFiles returns the files of a release that do not agree with its checksums.
func changedFiles(t *testing.T, dir string) (files []string) {
	t.Helper()
	present, err := checksums(dir)
	if err != nil {
		t.Fatal(err)
	}
	released := slices.Collect(strings.Lines(string(readFile(t, filepath.Join(dir, checksumFile)))))
	for _, line := range slices.Concat(released, present) {
		if !slices.Contains(released, line) || !slices.Contains(present, line) {
			_, file, _ := strings.Cut(strings.TrimSpace(line), "  ")
			files = append(files, file)
		}
	}
	slices.Sort(files)
	return slices.Compact(files)
}

func writeChecksums(dir string) error {
	lines, err := checksums(dir)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, checksumFile), []byte(strings.Join(lines, "")), 0o644)
}

func checksums(dir string) (lines []string, err error) {
	files := os.DirFS(dir)
	err = fs.WalkDir(files, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || path == checksumFile {
			return err
		}
		text, err := fs.ReadFile(files, path)
		lines = append(lines, fmt.Sprintf("%x  %s\n", sha256.Sum256(text), path))
		return err
	})
	return lines, err
}
