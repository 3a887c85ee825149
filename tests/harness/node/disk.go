package node

import (
	"os"

	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
)

// FormatDisk creates a directory that a node accepts as a new entry of data_dirs on any file system.
func FormatDisk(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return datadir.Format(vfs.OS(), dir)
}
