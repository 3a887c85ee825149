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
func LacksSpace(r *Replica) bool { return r.shard != nil && r.shard.Opened() && r.shard.Space.Low() }

// LacksDisk reports whether a replica is the only one of its partition, and its disk is offline. As in Kafka,
// clients then get KAFKA_STORAGE_ERROR, since no other node can lead.
func LacksDisk(r *Replica) bool {
	if r.shard.Offline() == nil {
		return false
	}
	if want := r.Want(); want != nil {
		return len(want.Voters) == 1
	}
	return !r.Replicated
}

// StorageOf returns where a shard keeps Raft logs. The result for nil stands for the data directory.
func StorageOf(s *shard.Shard) raftactor.Storage {
	if s == nil {
		return raftactor.Storage{}
	}
	storage := raftactor.Storage{WAL: s.WAL, Janitor: s.Janitor}
	if s.Condition != nil {
		storage.Disk = s
	}
	return storage
}
