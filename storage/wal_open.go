package storage

import (
	"encoding/base64"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// openLog replays the WAL, which must reach the durable position that the data directory has recorded. A node
// whose WAL has lost its end would forget its votes and acknowledgements, and could contradict them.
func (s *storage) openLog(dir *datadir.Dir, logger *zerolog.Logger) (*wal.WAL, error) {
	minimum, err := minPositionOf(dir)
	if err != nil {
		return nil, err
	}
	if err := s.lockLog(dir, minimum); err != nil {
		return nil, s.refusal(dir, err)
	}
	initial := s.config.initialWALFileBytes()
	s.config = s.config.fitted(logger)
	durable := new(atomic.Uint64)
	dir.Follow(durable)
	s.shared = partitionlog.NewShared(sharedlog.New(s.config.FS, s.logDir(dir), s.config.Claims))
	log, err := wal.Open(s.config.FS, s.logDir(dir), wal.Options{
		Keeper:           s.shared.Store(),
		FileBytes:        s.config.WALFileBytes,
		InitialFileBytes: initial,
		Incarnation:      s.config.Incarnation,
		Root:             dir.Path(""),
		Syncs:            walactor.Syncs,
		MinPosition:      minimum,
		Durable:          durable,
		Owner:            ownerOf(dir),
		RecordPosition: func(m wal.DurablePosition) error {
			return dir.RecordWALPosition(datadir.WALPosition(m))
		},
	})
	if _, corrupt := errors.AsType[*wal.CorruptError](err); corrupt {
		return nil, fmt.Errorf("%w; check the disk, then start a node of a cluster with an empty data directory "+
			"and write-ahead log, so that it copies everything from the others, or restore a single node from a "+
			"backup", err)
	}
	if err != nil {
		return nil, s.refusal(dir, err)
	}
	for _, damage := range log.Skipped() {
		logger.Error().Err(damage).Msg("skipped a damaged part of the write-ahead log that Raft does not need")
	}
	if err := dir.SetLogDir(s.config.WALDir); err != nil {
		return nil, errors.Join(err, log.Close())
	}
	return log, nil
}

// ownerOf returns the id of the directory in the form that the log uses. A foreign id gives zero.
func ownerOf(dir *datadir.Dir) (owner [16]byte) {
	if id, err := base64.RawURLEncoding.DecodeString(dir.ID()); err == nil && len(id) == len(owner) {
		copy(owner[:], id)
	}
	return owner
}

// minPositionOf returns the position that the WAL must reach. A directory that has recorded none, but has
// been used, must have at least one WAL file.
func minPositionOf(dir *datadir.Dir) (wal.DurablePosition, error) {
	minimum := wal.DurablePosition(dir.WALPosition())
	if minimum.File > 0 {
		return minimum, nil
	}
	used, err := dir.Used(walName)
	if used {
		minimum.File = 1
	}
	return minimum, err
}
