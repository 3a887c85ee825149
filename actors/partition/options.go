package partition

import (
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Options holds the dependencies that all replicas on one shard share.
type Options struct {
	FS      vfs.FS
	Shard   *shard.Shard
	LogDir  string                    // holds the directories of all partitions
	Handles *partitionlog.HandleCache // bounds the open files of all logs
	Cache   *partitionlog.PartCache   // caches remote segments; nil without a bucket
	Shared  *partitionlog.Shared      // leaves batches in the shared log; nil writes them to segments
	Raft    kit.Address               // host of the Raft groups
	Mirrors kit.Address               // receives CopyLed
	Scarce  func() bool               // reports whether the disk is nearly full; may be nil
	// RefusesBatch reports whether a follower has no disk space for a batch of that size. It may be nil.
	RefusesBatch func(bytes int) bool
	// Fits reports whether so many more bytes leave the reserve of the disk free. It may be nil.
	Fits func(bytes int64) bool
	// ReportLoss is told that an operator has given up the data of a replica. It may be nil.
	ReportLoss func(replica string)
	// Deleted reports whether a topic that the image lacks is known to have been deleted. The directories
	// of other unknown topics are renamed instead of removed. If Deleted is nil, all of them are.
	Deleted func(topicID [16]byte) bool
	Account *capacity.Account // admits new producers; may be nil
	Log     zerolog.Logger

	firstMissing atomic.Pointer[Replica] // see looksUnmounted
}

// SetAside renames the directory of an unknown partition, so that its records are kept. The replica manager
// adds those that are in the WAL; see NewStrayCopy.
func (o *Options) SetAside(dir string, topicID [16]byte) error {
	to, err := partitionlog.SetAside(o.FS, dir, topicID)
	if err != nil {
		return err
	}
	o.Log.Warn().Str("directory", dir).Str("kept", to).
		Msg("renamed the directory of an unknown partition; " +
			"remove it once nobody needs its records")
	return nil
}

// logConfig adds the settings of the replica and the node to the configuration of a topic.
func (o *Options) logConfig(r *Replica, c *Config) partitionlog.Config {
	config := c.Log
	config.TopicID, config.Handles = r.TopicID, o.Handles
	config.Topic, config.Partition, config.Cache = r.Topic, r.Partition, o.Cache
	return o.Shared.Attach(config, r.Group)
}

// clearPredecessor clears the directory of a new replica, if a crash interrupted the deletion of an earlier
// log there. That log belonged to an earlier topic of the same name, or to an earlier replica of this
// partition on this node. The latter is certain only for a replica that joins an existing group, since it
// starts empty. If an initial voter finds a log of its own topic, the WAL has been lost, and opening the
// log reports that.
func (o *Options) clearPredecessor(r *Replica) error {
	id, err := partitionlog.TopicIDOf(o.FS, r.Dir)
	if vfs.IsNoSpace(err) {
		return err
	}
	if err != nil {
		return nil // nothing there, or nothing that names a topic: opening it decides
	}
	if initialVoter := len(r.Voters) > 0; initialVoter && id == r.TopicID {
		return nil
	}
	if id != r.TopicID && (o.Deleted == nil || !o.Deleted(id)) {
		return o.SetAside(r.Dir, id)
	}
	return partitionlog.Remove(o.FS, r.Dir, id)
}
