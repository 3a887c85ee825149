package storage

import (
	"cmp"

	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
)

// SalvageJournal is the file in a data directory that exists while a salvage exchanges files.
const SalvageJournal = ".salvaged-incomplete/salvage.json"

// checkSalvageComplete refuses a directory whose checkpoints may describe files that are not in place yet.
func (s *storage) checkSalvageComplete(dir *datadir.Dir) error {
	_, err := s.config.FS.Stat(dir.Path(SalvageJournal))
	if vfs.IsNotExist(err) {
		return nil
	}
	return cmp.Or[error](err, &datadir.RefusedError{
		Dir: dir.Path(""), Reason: "has an interrupted salvage; to complete it, run chronik-server storage salvage",
	})
}
