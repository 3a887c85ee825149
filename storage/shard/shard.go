package shard

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/scrubber"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// Shard is an open shard. Any goroutine may use it.
type Shard struct {
	Site
	Dir     *datadir.Dir         // The storage actor closes it, when it stops.
	WAL     kit.Address          // takes the messages of walactor
	Janitor kit.Address          // takes janitor.Register, Unregister, Wanted and CheckpointNow
	Space   *janitor.Space       // whether its disk has space
	Shared  *partitionlog.Shared // for the logs of the partitions
	Latency *walactor.Latency    // of the appends to the WAL
	Groups  []wal.GroupID        // the groups that the WAL had when it was opened, ascending

	Scrubber *scrubber.Scrubber
}

// ID returns the id of the shard's directory.
func (s *Shard) ID() string { return s.Dir.ID() }

// Topics returns the folder with the directories of the shard's partitions.
func (s *Shard) Topics() string { return s.Dir.Path("topics") }
