package storage

import (
	"errors"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// Stopped is the data directory of a node that does not run.
type Stopped struct {
	Dir    *datadir.Dir
	WAL    *wal.WAL
	Shared *partitionlog.Shared

	fs     vfs.FS
	unlock func() error
}

// OpenStopped locks and checks a data directory and replays its WAL, as a start does. It refuses the
// directory for the same reasons, above all when a running node uses it. The caller must close the result.
func OpenStopped(config Config) (*Stopped, error) {
	s := newStorage(config.withDefaults())
	silent := zerolog.Nop()
	log, err := s.open(&silent)
	if err != nil {
		return nil, err
	}
	return &Stopped{
		Dir: s.dir, WAL: log, Shared: s.shared, fs: s.config.FS, unlock: func() error { return s.unlock(s.dir) },
	}, nil
}

// Close closes the log and releases the directory.
func (s *Stopped) Close() error { return errors.Join(s.WAL.Close(), s.unlock()) }
