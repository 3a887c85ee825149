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
	if err := s.checkSalvageComplete(dir); err != nil {
		return nil, err
	}
	minimum, err := minPositionOf(dir)
	if err != nil {
		return nil, err
	}
	if _, recorded := s.config.Recorded[dir.ID()]; recorded {
		minimum.File = max(minimum.File, 1)
	}
	if err := s.lockLog(dir, minimum); err != nil {
		return nil, s.refusal(dir, err)
	}
	initial := s.config.initialWALFileBytes()
	s.config = s.config.fitted(logger)
	durable := new(atomic.Uint64)
	dir.Follow(durable)
	open := func(minimum wal.DurablePosition) (*wal.WAL, error) {
		options := s.logOptions(dir, minimum)
		options.InitialFileBytes, options.Durable = initial, durable
		return wal.Open(s.walFS, s.logDir(dir), options)
	}
	log, err := open(minimum)
	if states := s.statesWithHoles(dir, minimum, err); states != nil {
		if failure := wal.Rewrite(s.config.FS, s.logDir(dir), s.logOptions(dir, minimum), states); failure != nil {
			return nil, fmt.Errorf("%w; the node cannot repair that by itself: %w", s.refusal(dir, err), failure)
		}
		logger.Error().Err(err).Msg("the write-ahead log has lost entries, which the other replicas send again")
		log, err = open(minimum)
	}
	if isDamage(err) {
		if err := s.replace(dir, err, logger); err != nil {
			return nil, err
		}
		log, err = open(wal.DurablePosition{})
	}
	if err != nil {
		return nil, s.refusal(dir, err)
	}
	for _, damage := range dir.Damage() {
		logger.Warn().Str("file", damage.File).Str("reason", damage.Reason).Msg("replacing a damaged file")
	}
	for _, damage := range log.Skipped() {
		logger.Error().Err(damage).Msg("corrected or skipped a damaged part of the write-ahead log")
	}
	if bytes := log.Dropped(); bytes > 0 {
		logger.Warn().Int64("bytes", bytes).Msg("dropped the incomplete last write of the write-ahead log")
	}
	if err := dir.SetLogDir(s.config.WALDir); err != nil {
		return nil, errors.Join(err, log.Close())
	}
	return log, nil
}

// logOptions returns the options of the WAL, with a new shared log as its keeper.
func (s *storage) logOptions(dir *datadir.Dir, minimum wal.DurablePosition) wal.Options {
	if s.shared != nil {
		s.shared.Store().Close()
	}
	s.shared = partitionlog.NewShared(sharedlog.New(s.config.FS, s.logDir(dir), s.config.Claims))
	budgets := s.config.budgets()
	s.shared.LimitIndexes(budgets.activeIndexes)
	s.shared.Store().LimitCache(budgets.cachedIndexes)
	s.shared.Store().LimitBuffers(budgets.buffers)
	return wal.Options{
		Keeper:        s.shared.Store(),
		FileBytes:     s.config.WALFileBytes,
		Incarnation:   s.config.Incarnation,
		Root:          dir.Path(""),
		IsRootDurable: true,
		Syncs:         walactor.Syncs,
		MinPosition:   minimum,
		Owner:         ownerOf(dir),
		RecordPosition: func(m wal.DurablePosition) error {
			return dir.RecordWALPosition(datadir.WALPosition(m))
		},
	}
}

// statesWithHoles returns the states with which a member continues after its WAL was refused. It returns nil
// unless the digest proves that nothing is lost but entries of groups with other replicas.
func (s *storage) statesWithHoles(dir *datadir.Dir, minimum wal.DurablePosition, refusal error) []wal.State {
	_, damaged := errors.AsType[*wal.CorruptError](refusal)
	if !damaged || !s.config.MayRejoin || s.config.Salvaged == nil || dir.LogDir() != s.config.WALDir {
		return nil
	}
	options := s.logOptions(dir, minimum)
	options.Keeper = nil
	found, err := wal.Inspect(s.config.FS, s.logDir(dir), options)
	if err != nil || !found.Exact || found.LostBytes == 0 {
		return nil // The caller reports the refusal.
	}
	var states []wal.State
	for _, g := range found.Groups {
		state, replicated := s.config.Salvaged(g)
		if !replicated && len(g.Holes) > 0 {
			return nil
		}
		states = append(states, state)
	}
	return states
}

// isDamage is false for a log that is absent, foreign or half moved, which is left to the operator.
func isDamage(err error) bool {
	_, damaged := errors.AsType[*wal.CorruptError](err)
	if missing, is := errors.AsType[*wal.MissingError](err); is {
		damaged = !missing.Absent && !missing.Foreign
	}
	return damaged
}

// replace answers a damaged WAL by setting the data aside, so that the node copies it again. The others must
// be a quorum without the node. If they are not, it returns the refusal.
func (s *storage) replace(dir *datadir.Dir, damage error, logger *zerolog.Logger) error {
	refusal := s.refusal(dir, damage)
	switch {
	case s.config.MayRejoin && dir.IsShard() && s.config.Site.Condition == nil:
		return &DamagedShardError{refusal}
	case !s.config.MayRejoin || dir.Fresh() || dir.LogDir() != s.config.WALDir || len(dir.Others()) < 2:
		return refusal
	}
	if err := dir.Replace(); err != nil {
		return fmt.Errorf("%w; the node cannot copy its data again by itself: %w", refusal, err)
	}
	logger.Error().Err(damage).Str("kept", dir.Replaced()).
		Msg("the write-ahead log is damaged, so this node copies its data from the others again")
	return nil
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
