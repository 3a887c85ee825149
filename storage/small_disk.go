package storage

import (
	"cmp"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/storage/vfs"
)

// The limits on a small disk: at most a quarter stays free, an eighth is for the log's empty files and an
// eighth for its data between two checkpoints. The other half is for records.
const (
	reserveShare    = 4
	checkpointShare = 8
	walFileShare    = 32 // four files: the current one and three that wait

	smallestWALFile = 1 << 20
	defaultWALFile  = 64 << 20

	defaultCheckpointBytes = 256 << 20
)

// initialWALFileBytes returns the size of the files of a new WAL. With the default size they start small. An
// operator who has chosen another size gets it from the start.
func (c Config) initialWALFileBytes() int64 {
	if c.WALFilesGrow || cmp.Or(c.WALFileBytes, defaultWALFile) == defaultWALFile {
		return smallestWALFile
	}
	return c.WALFileBytes
}

// fit lowers the disk reserve and the WAL sizes if they would fill the disks by themselves. data and log are
// the sizes of the two disks, or 0 if unknown. The defaults fit a disk of 2 GiB or more.
func (c Config) fit(data, log int64) Config {
	if data > 0 {
		c.ReserveBytes = min(c.ReserveBytes, data/reserveShare)
	}
	if log > 0 {
		c.WALFileBytes = min(cmp.Or(c.WALFileBytes, defaultWALFile), max(log/walFileShare, smallestWALFile))
		c.CheckpointBytes = min(cmp.Or(c.CheckpointBytes, defaultCheckpointBytes),
			max(log/checkpointShare, c.WALFileBytes))
	}
	return c
}

// fitted applies fit to the disks of the data directory and the WAL, and logs a warning if that lowers a
// limit. If the disk sizes cannot be read, the janitor reports the error.
func (c Config) fitted(log *zerolog.Logger) Config {
	data, _ := c.FS.Free(c.Dir)
	logs, _ := c.FS.Free(cmp.Or(c.WALDir, c.Dir))
	small := c.fit(data.Total, logs.Total)
	if small.ReserveBytes != c.ReserveBytes || small.WALFileBytes < cmp.Or(c.WALFileBytes, defaultWALFile) {
		log.Warn().Int64("disk", min(data.Total, logs.Total)).Int64("storage.reserve_bytes", small.ReserveBytes).
			Int64("storage.wal_file_bytes", small.WALFileBytes).
			Int64("storage.checkpoint_bytes", small.CheckpointBytes).
			Msg("disk is small; lowered the storage limits to fit")
	}
	return small
}

// warnIfCopyOnWrite warns that a full disk is more dangerous on a file system that copies on write.
func warnIfCopyOnWrite(log *zerolog.Logger, rewriting vfs.Rewriting) {
	if rewriting != vfs.InPlace {
		log.Warn().Msg("this file system copies on write, so the space that the write-ahead log " +
			"sets aside may be missing when the disk is full; keep more of the disk free " +
			"(storage.reserve_bytes)")
	}
}
