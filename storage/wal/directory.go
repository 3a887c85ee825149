package wal

import (
	"fmt"
	"path"

	"github.com/chronik-go/chronik/storage/vfs"
)

// directory is the directory of a log. It knows the names of the files, and whether a write or a sync has
// failed. From then on the content of the disk is unknown, and nothing more may be written.
type directory struct {
	fsys   vfs.FS
	path   string
	names  vfs.Dir // open for as long as the log: to sync a name must not take another descriptor
	failed error   // set once, by fail or by WAL.Close
}

// fail remembers the first failure; nothing is written after it.
func (d *directory) fail(err error) error {
	if d.failed == nil {
		d.failed = fmt.Errorf("%w: %w", ErrFailed, err)
	}
	return d.failed
}

// checkSync fails the log if the sync of the named file has returned an error.
func (d *directory) checkSync(name string, err error) error {
	if err != nil {
		return d.fail(fmt.Errorf("sync %s: %w", name, err))
	}
	return nil
}

func (d *directory) syncNames() error { return d.checkSync(d.path, d.names.Sync()) }

func (d *directory) logPath(sequence uint64) string {
	return path.Join(d.path, fileName(sequence, logSuffix))
}

func (d *directory) sparePath(number uint64) string {
	return path.Join(d.path, fileName(number, spareSuffix))
}

// list returns the sequences of the log files and of the spare files, ascending. Other names are not ours.
func (d *directory) list() (logs, spares []uint64, err error) {
	names, err := d.fsys.List(d.path)
	if err != nil {
		return nil, nil, err
	}
	for _, name := range names {
		if sequence, ok := parseName(name, logSuffix); ok {
			logs = append(logs, sequence)
		} else if sequence, ok := parseName(name, spareSuffix); ok {
			spares = append(spares, sequence)
		}
	}
	return logs, spares, nil
}

// publish durably gives a spare the name of a log file.
func (d *directory) publish(from, to string) error {
	if err := d.fsys.Rename(from, to); err != nil {
		return fmt.Errorf("name %s: %w", path.Base(to), err)
	}
	if err := d.names.Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", d.path, err)
	}
	return nil
}

// hasFree reports whether the disk is known to have so many free bytes. The janitor reports an error.
func (d *directory) hasFree(bytes int64) bool {
	space, err := d.fsys.Free(d.path)
	return err == nil && space.Free >= bytes
}
