package storage

import "github.com/chronik-go/chronik/storage/shard"

// Opened tells the parent that the directory is ready.
type Opened struct{ *shard.Shard }

// Failed tells the parent that the data directory cannot be used, or not any more. Err is fit to be shown
// to the operator.
type Failed struct {
	Err  error
	Site shard.Site
}

// CaughtUp says that all replicas of the node are in sync, which ends Shard.Salvaged. It may be repeated.
type CaughtUp struct{}

// Recovered says that a node that has set its damaged data aside has a complete copy again. It may be
// repeated.
type Recovered struct {
	Shards []string // the ids of the shards for datadir.Dir.DiscardShards
}

// DamagedShardError is in Failed.Err if the WAL of a shard inside the data directory is damaged. A member of
// a cluster goes on without that shard.
type DamagedShardError struct{ error }

// Unwrap returns the refusal of the shard.
func (e *DamagedShardError) Unwrap() error { return e.error }
