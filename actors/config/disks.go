package config

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

const maxDisks = 64

// Disks returns the absolute paths of the node's directories: data_dir, and then the others of data_dirs.
func (c *Config) Disks() []string {
	disks := []string{absolutePath(c.DataDir)}
	for _, disk := range splitPaths(c.DataDirs) {
		if disk = absolutePath(disk); !slices.Contains(disks, disk) {
			disks = append(disks, disk)
		}
	}
	return disks
}

// splitPaths returns the entries of a list of folders. People also write a TOML array into a variable.
func splitPaths(list string) (paths []string) {
	if inner, opened := strings.CutPrefix(trim(list), "["); opened && strings.HasSuffix(inner, "]") {
		list = strings.TrimSuffix(inner, "]")
	}
	for entry := range strings.SplitSeq(list, ",") {
		if entry = clean(entry); entry != "" {
			paths = append(paths, entry)
		}
	}
	return paths
}

func expandPathList(list, home string) (_ string, err error) {
	paths := splitPaths(list)
	for i, path := range paths {
		if paths[i], err = expandPath(path, home); err != nil {
			return "", err
		}
	}
	return strings.Join(paths, ","), nil
}

func absolutePath(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		return absolute
	}
	return filepath.Clean(path)
}

func (v validator) disks(c *Config) {
	v.ranges("storage.shards")
	disks := c.Disks()
	if len(disks) > maxDisks {
		v.found.add("", "data_dirs", fmt.Sprintf("has %d directories; at most %d can be", len(disks), maxDisks))
		return
	}
	if len(disks) > 1 && c.IsLoaded() && !c.Names(dataDirKey) {
		v.found.add("", "data_dirs", "needs data_dir too, which names the directory with the metadata; without "+
			"it that would be "+disks[0])
	}
	if c.Storage.WALDir != "" && (len(disks) > 1 || c.Storage.Shards > 1) {
		v.found.add("", "storage.wal_dir", "holds one write-ahead log, and data_dirs or storage.shards ask for "+
			"several; remove one of these settings")
	}
	for _, outer := range disks {
		for _, inner := range disks {
			if inside, err := filepath.Rel(outer, inner); err == nil && inner != outer && filepath.IsLocal(inside) {
				v.found.add("", "data_dirs", fmt.Sprintf("%s lies inside %s; name separate directories", inner, outer))
			}
		}
	}
}
