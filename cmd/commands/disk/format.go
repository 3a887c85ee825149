package disk

import (
	"fmt"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Format is chronik-server disk format. It works on this machine, and asks no node.
type Format struct {
	Dir string `arg:"" name:"dir" help:"An empty directory of data_dirs on this machine."`

	Force bool `name:"force" help:"Even if it is on the root file system."`

	fs vfs.FS // nil: the real one
}

// Run marks the directory, unless it looks like a bare mount point.
func (f *Format) Run(s *session.Session) error {
	fsys := f.fs
	if fsys == nil {
		fsys = vfs.OS()
	}
	disk, err := fsys.Free(f.Dir)
	if err != nil {
		return err
	}
	if disk.IsRoot && !f.Force {
		return fmt.Errorf("%s is on the root file system; mount the new disk there, or add --force", f.Dir)
	}
	if err := datadir.Format(fsys, f.Dir); err != nil {
		return err
	}
	return report(s, f.Dir+" is marked as a new disk; the node uses it from its next start")
}
