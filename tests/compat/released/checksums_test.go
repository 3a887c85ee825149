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

// A record must not be edited to make a break pass.
func TestRecordsAreUnchanged(t *testing.T) {
	entries, err := os.ReadDir("testdata")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if !entry.IsDir() || entry.Name() == *record {
			continue
		}
		dir := releaseDir(entry.Name())
		for _, file := range changedFiles(t, dir) {
			t.Errorf("%s was edited, added or removed after its release: restore it, and keep the product compatible",
				filepath.Join(dir, file))
		}
	}
}

// The checksums cannot tell that a whole release was deleted, or recorded again from less.
func TestRecordsAreComplete(t *testing.T) {
	for _, want := range []struct {
		file, prefix string
		subjects     int
	}{
		{"0.1.0/settings.txt", "", 86},
		{"0.1.0/metrics.txt", "chronik_", 47},
		{"0.1.0/routes.txt", "", 18},
		{"0.2.0/settings.txt", "", 118},
		{"0.2.0/metrics.txt", "chronik_", 92},
		{"0.2.0/routes.txt", "", 28},
		{"0.2.0/flags.txt", "", 46},
		{"0.3.0/settings.txt", "", 170},
		{"0.3.0/metrics.txt", "chronik_", 114},
		{"0.3.0/routes.txt", "", 76},
		{"0.3.0/flags.txt", "", 98},
		{"0.3.0/exposed.txt", "", 238},
		{"0.4.0/settings.txt", "", 188},
		{"0.4.0/metrics.txt", "chronik_", 152},
		{"0.4.0/routes.txt", "", 101},
		{"0.4.0/flags.txt", "", 132},
		{"0.4.0/exposed.txt", "", 251},
	} {
		if recording() && filepath.Dir(want.file) == *record {
			continue
		}
		got := 0
		for subject := range parseBaseline(string(readFile(t, releaseDir(want.file)))) {
			if strings.HasPrefix(subject, want.prefix) {
				got++
			}
		}
		if got != want.subjects {
			t.Errorf("%s has %d subjects, want %d", want.file, got, want.subjects)
		}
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
