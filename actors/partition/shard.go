package partition

import (
	"path/filepath"

	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/storage/shard"
)

// Embedding programs can reach a Replica, so a field or a method for its shard would become supported API.

// PlaceOn puts a new replica on the shard of the options. A handle never changes its shard.
func (o *Options) PlaceOn(r *Replica) {
	r.shard, r.Dir = o.Shard, filepath.Join(o.LogDir, r.Name())
}

// ShardOf returns the storage shard of a replica.
func ShardOf(r *Replica) *shard.Shard { return r.shard }

// LacksSpace reports whether the disk of a replica is too full for new records.
func LacksSpace(r *Replica) bool { return r.shard != nil && r.shard.Space.Low() }

// StorageOf returns where a shard keeps Raft logs. The result for nil stands for the data directory.
func StorageOf(s *shard.Shard) raftactor.Storage {
	if s == nil {
		return raftactor.Storage{}
	}
	return raftactor.Storage{WAL: s.WAL, Janitor: s.Janitor}
}
