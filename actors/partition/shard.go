package partition

import (
	"path/filepath"

	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/storage/shard"
)

// PlaceOn puts a new replica on the shard of the options. A handle never changes its shard.
func (o *Options) PlaceOn(r *Replica) {
	r.shard, r.Dir = o.Shard, filepath.Join(o.LogDir, r.Name())
}

// Shard returns the storage shard of a replica.
func (r *Replica) Shard() *shard.Shard { return r.shard }

// LacksSpace reports whether the disk of a replica is too full for new records.
func (r *Replica) LacksSpace() bool { return r.shard != nil && r.shard.Opened() && r.shard.Space.Low() }

// LacksDisk reports whether a replica is the only one of its partition, and its disk is offline. As in Kafka,
// clients then get KAFKA_STORAGE_ERROR, since no other node can lead.
func (r *Replica) LacksDisk() bool {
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
