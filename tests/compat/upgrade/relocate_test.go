package upgrade

import (
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// dirVariable stands, in an archive, for the folder that has the data directory.
const dirVariable = "$DIR"

// withPaths matches the text files in which a node stores the paths of its bucket and its disks. The first group is
// the folder that has the data directory.
var withPaths = regexp.MustCompile(
	`^(.*)/data\d[^/]*/(remote-claim|(shards|moves)\.properties(\.copy)?|.*/salvage\.json|events/.*\.jsonl)$`)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// copyRelocatable copies a folder. It makes the paths in the configuration files relative, puts dirVariable into the
// files of withPaths, and fails if another file names the folder.
func copyRelocatable(dir, to string) error {
	if err := os.CopyFS(to, os.DirFS(dir)); err != nil {
		return err
	}
	return filepath.WalkDir(to, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		switch {
		case err != nil || !strings.Contains(string(content), dir):
			return err
		case withPaths.MatchString(path):
			return replaceIn(path, dir, dirVariable)
		case strings.HasSuffix(path, ".toml"):
			return replaceIn(path, dir+"/", "")
		}
		return fmt.Errorf("%s contains the path of its directory", path)
	})
}

// relocate replaces dirVariable in an unpacked archive.
func relocate(dir string) error {
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if match := withPaths.FindStringSubmatch(path); err == nil && match != nil {
			return replaceIn(path, dirVariable, match[1])
		}
		return err
	})
}

// replaceIn replaces a piece of a text file, and keeps its checksum right.
func replaceIn(path, piece, replacement string) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if withChecksum(string(content)) != string(content) {
		return fmt.Errorf("the release computes the checksum of %s in another way", path)
	}
	return os.WriteFile(path, []byte(withChecksum(strings.ReplaceAll(string(content), piece, replacement))), 0o600)
}

// withChecksum computes the first line of a file of properties again, if that is a checksum. It does so as the
// releases do, without the code under test.
func withChecksum(text string) string {
	const prefix = "# crc32c "
	if !strings.HasPrefix(text, prefix) {
		return text
	}
	_, properties, _ := strings.Cut(text, "\n")
	sorted := strings.Join(slices.Sorted(strings.Lines(properties)), "")
	return fmt.Sprintf("%s%08x\n%s", prefix, crc32.Checksum([]byte(sorted), castagnoli), properties)
}
