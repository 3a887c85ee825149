package shard

import (
	"path"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/scrubber"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// Shard is a shard of the node. Any goroutine may use it. One that could not be opened has only its Site, its
// ID and its Failure.
type Shard struct {
	Site
	FS      vfs.FS               // for the files of its replicas; it does not wait for a disk that hangs
	Dir     *datadir.Dir         // The storage actor closes it, when it stops.
	WAL     kit.Address          // takes the messages of walactor
	Janitor kit.Address          // takes janitor.Register, Unregister, Wanted and CheckpointNow
	Space   *janitor.Space       // whether its disk has space
	Shared  *partitionlog.Shared // for the logs of the partitions
	Latency *walactor.Latency    // of the appends to the WAL
	Groups  []wal.GroupID        // the groups that the WAL had when it was opened, ascending
	Dropped int64                // the bytes of a last write that the WAL has taken for a torn one

	Scrubber *scrubber.Scrubber
	Metrics  prometheus.Gatherer // of this shard alone; see package shardmetrics
	Salvaged *atomic.Bool        // Dir.Salvaged for those who must not wait for the disk; see storage.CaughtUp

	// FailedAlone says that the shard lies inside the data directory, and could not be opened. FitsTwice says
	// that the disk had space for a second copy of it then.
	FailedAlone, FitsTwice bool

	recordedID    string // of a shard that could not be opened
	recordedFirst string // its datadir.Shard.First
}

// Opened reports whether the shard was opened at the start of the node. It may have failed since.
func (s *Shard) Opened() bool { return s.recordedID == "" }

// ID returns the id of the shard's directory.
func (s *Shard) ID() string {
	if !s.Opened() {
		return s.recordedID
	}
	return s.Dir.ID()
}

// Failure returns why the disk of the shard is offline, or nil. It never blocks, and s may be nil. A disk
// stays offline until the node restarts, and nothing may touch it meanwhile, since it may hang.
func (s *Shard) Failure() error {
	if s == nil {
		return nil
	}
	return s.Condition.Failure()
}

// Offline is like Failure, and also reports a disk that hangs and may still answer.
func (s *Shard) Offline() error {
	if s == nil {
		return nil
	}
	return s.Condition.Offline()
}

// Impaired reports whether the replicas of a shard that is not Offline should not lead.
func (s *Shard) Impaired() bool { return s.Condition.Slow() || s.Space.Low() }

// Fail takes the disk of the shard offline. It must not be the disk of the data directory.
func (s *Shard) Fail(err error) { s.Condition.Fail(err) }

// Topics returns the folder with the directories of the shard's partitions.
func (s *Shard) Topics() string { return path.Join(s.Path(), "topics") }
