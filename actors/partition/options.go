package partition

import (
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Options is what every replica of this node shares.
type Options struct {
	FS      vfs.FS
	LogDir  string                    // holds the directories of all partitions
	Handles *partitionlog.HandleCache // bounds the open files of all logs
	Cache   *partitionlog.PartCache   // of remote segments; nil: the node has no bucket
	Raft    kit.Address               // host of the Raft groups
	Scarce  func() bool               // tells whether the disk has no room for a copy; nil: it has
	// Deleted tells whether a topic that is not known was deleted; nil: of none. The directories of others are
	// set aside.
	Deleted func(topicID [16]byte) bool
	Log     zerolog.Logger
}

// SetAside keeps a log that this node does not know under another name.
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
	config.TopicID, config.Handles, config.Placer = r.TopicID, o.Handles, r.placer.Load()
	config.Topic, config.Partition, config.Cache = r.Topic, r.Partition, o.Cache
	return config
}

// clearPredecessor removes the rest of a log that was deleted before this one was created and that a crash
// left behind. It belonged to an earlier topic of the same name, since the image has only one topic of a
// name, or to an earlier replica of this partition on this node. The latter is certain only for a replica
// that joins its group, since that begins empty. If a replica founds its group and finds a log, the
// write-ahead log has been lost; opening the log reports that.
func (o *Options) clearPredecessor(r *Replica) error {
	if placer := r.placer.Load(); placer != nil && placer.Loaded() {
		return nil // the write-ahead log refers to its files
	}
	id, err := partitionlog.TopicIDOf(o.FS, r.Dir)
	if vfs.IsNoSpace(err) {
		return err
	}
	if err != nil {
		return nil // nothing there, or nothing that names a topic: opening it decides
	}
	if founds := len(r.Voters) > 0; founds && id == r.TopicID {
		return nil
	}
	if id != r.TopicID && (o.Deleted == nil || !o.Deleted(id)) {
		return o.SetAside(r.Dir, id)
	}
	return partitionlog.Remove(o.FS, r.Dir, id)
}
