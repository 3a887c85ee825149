package storage

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"path/filepath"

	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	// walName is the directory of the write-ahead log in the data directory, unless it has a folder elsewhere.
	walName = "wal"
	// logLockName is a file in such a folder. It is that of a data directory too, so that no folder can be both.
	logLockName = ".lock"
)

// logDir returns the folder of the log.
func (s *storage) logDir(dir *datadir.Dir) string { return cmp.Or(s.config.WALDir, dir.Path(walName)) }

// lockLog locks a WAL folder outside the data directory, which the directory's lock does not protect: two new
// nodes with the same setting would both write there. The folder is created only for a new WAL, since an
// existing WAL may be on a volume that is not mounted.
func (s *storage) lockLog(dir *datadir.Dir, minimum wal.DurablePosition) error {
	folder := s.config.WALDir
	if folder == "" {
		return nil
	}
	if inside, err := filepath.Rel(dir.Path(""), folder); err == nil && filepath.IsLocal(inside) {
		return &datadir.RefusedError{Dir: dir.Path(""), Reason: fmt.Sprintf("cannot have its write-ahead log in "+
			"%s, among its other files; name a folder outside of it in storage.wal_dir", folder)}
	}
	if minimum.File == 0 {
		if err := vfs.MkdirAllSync(s.config.FS, folder); err != nil {
			return fmt.Errorf("make the folder of the write-ahead log: %w", err)
		}
	}
	lock, err := s.config.FS.Lock(path.Join(folder, logLockName))
	switch {
	case vfs.IsNotExist(err):
		return &wal.MissingError{Dir: folder, Reason: "is missing, though it was there before", Absent: true}
	case errors.Is(err, vfs.ErrLocked):
		reason := fmt.Sprintf("cannot have its write-ahead log in %s, which another process uses; "+
			"give each node a folder of its own in storage.wal_dir", folder)
		return &datadir.RefusedError{Dir: dir.Path(""), Reason: reason, Transient: true}
	case err != nil:
		return fmt.Errorf("lock the folder of the write-ahead log: %w", err)
	}
	s.logLock = lock
	return nil
}

// SalvageAdvice is the remedy in a refusal of damaged data.
const SalvageAdvice = "run chronik-server storage salvage, which shows what is lost and keeps the rest"

// refusal turns the error of a log that is not there, or not whole, into one that says what to do.
func (s *storage) refusal(dir *datadir.Dir, err error) error {
	if corrupt, is := errors.AsType[*wal.CorruptError](err); is {
		return &datadir.RefusedError{
			Dir: dir.Path(""), Reason: fmt.Sprintf("is damaged: %v; check the disk, and %s", corrupt, SalvageAdvice),
		}
	}
	missing, is := errors.AsType[*wal.MissingError](err)
	if !is {
		return err
	}
	was := cmp.Or(dir.LogDir(), dir.Path(walName))
	all := "the whole directory"
	if s.config.WALDir != "" {
		all = "this directory and " + missing.Dir
	}
	reason := fmt.Sprintf("is incomplete: %v; mount the volume or restore the missing files, or empty %s: "+
		"then a node of a cluster copies everything from the others, and a single node starts empty", missing, all)
	switch {
	case missing.Foreign && s.config.WALDir != "":
		reason = fmt.Sprintf("cannot have its write-ahead log in %s, which holds that of another data directory; "+
			"give each node a folder of its own in storage.wal_dir, or empty this one if its data is not needed",
			missing.Dir)
	case was != missing.Dir:
		reason = fmt.Sprintf("has its write-ahead log in %s, and not in %s; move all files of the log there, or "+
			"let storage.wal_dir say where they are", was, missing.Dir)
	case !missing.Absent && !missing.Foreign:
		reason = fmt.Sprintf("is incomplete: %v; restore the missing files, or %s", missing, SalvageAdvice)
	}
	return &datadir.RefusedError{Dir: dir.Path(""), Reason: reason, Transient: missing.Absent}
}
