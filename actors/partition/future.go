package partition

import (
	"cmp"
	"fmt"
	"path/filepath"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Future is the copy of a replica on the shard to which it moves, which Kafka calls a future replica. It
// takes snapshot transfers from the replica, each of which continues the last. Package mover describes the
// steps.
type Future struct {
	replica  *Replica
	options  *Options
	log      *partitionlog.Recopy
	incoming incomingTables
}

// NewFuture returns an empty copy of r on the shard of the options. It touches no file yet.
func (o *Options) NewFuture(r *Replica) *Future {
	log := partitionlog.NewShardCopy(o.FS, filepath.Join(o.LogDir, r.Name()), o.logConfig(r, r.Config()))
	return &Future{replica: r, options: o, log: log}
}

// Have returns the argument for the replica's OpenSnapshot.
func (f *Future) Have() []byte { return f.log.Have() }

// Progress returns the end of the copy and its size in bytes.
func (f *Future) Progress() (end protocol.Offset, size int64) { return f.log.Progress() }

// CheckRoom returns an error if the rest of the replica would reach into the reserve of the disk.
func (f *Future) CheckRoom() error {
	_, size := f.Progress()
	return f.checkRoom(max(0, f.replica.View().Size()-size))
}

func (f *Future) checkRoom(bytes int64) error {
	if fits := f.options.Fits; fits != nil && !fits(bytes) {
		return fmt.Errorf("the disk has no space for %d more bytes beyond its reserve", bytes)
	}
	return nil
}

// Restore takes the next chunk. first is set for the first chunk of a transfer.
func (f *Future) Restore(chunk []byte, first bool) error {
	if first {
		f.incoming = incomingTables{}
	}
	if isTablesChunk(chunk) {
		return f.incoming.take(chunk)
	}
	if err := f.checkRoom(int64(len(chunk))); err != nil {
		return err
	}
	return f.log.Restore(chunk, first)
}

// Finish follows the last chunk of a transfer. It makes the copy durable, and returns the state with which
// OpenMachine opens it. That state is outdated by the next transfer.
func (f *Future) Finish() ([]byte, error) {
	if err := f.incoming.complete(); err != nil {
		return nil, err
	}
	state, err := f.log.Finish(0)
	if err != nil {
		return nil, err
	}
	return encodeState(state, cmp.Or(f.incoming.tables, new(tables))), nil
}

// Close releases the files, and leaves them on the disk. f may be nil.
func (f *Future) Close() {
	if f != nil {
		f.log.Close()
	}
}

// RemoveLeftover removes the directories of a partition that does not run on the shard of the options. A
// directory of another topic stays, and with the zero id only an unfinished copy goes. log is nil unless this
// process has had the partition open there.
func (o *Options) RemoveLeftover(name string, topicID image.TopicID, log *partitionlog.Log) error {
	dir := filepath.Join(o.LogDir, name)
	if id, err := partitionlog.TopicIDOf(o.FS, dir); err == nil && id != topicID || topicID == [16]byte{} {
		return partitionlog.NewShardCopy(o.FS, dir, partitionlog.Config{}).Discard()
	}
	if log != nil {
		return log.Delete()
	}
	return partitionlog.Remove(o.FS, dir, topicID)
}

// HoldCheckpoints keeps a replica from writing checkpoints, or ends that. Its WAL so keeps the entries that
// follow a snapshot. A restart of the replica's actor ends it too.
func (r *Replica) HoldCheckpoints(hold bool) { r.holding.Store(hold) }

// HasStopped reports whether the Raft group of a replica has stopped after a Delete. Deleted says so too, but
// may arrive after the news that the actor has terminated.
func (r *Replica) HasStopped() bool { return r.stopped.Load() }

// CheckpointIndex returns the Raft index of the last checkpoint of a replica, or 0.
func (r *Replica) CheckpointIndex() uint64 {
	if status := r.status.Load(); status != nil {
		return status.View().Checkpoint
	}
	return 0
}

// IsWhole reports whether a replica has everything that was committed when it started, without known damage.
func (r *Replica) IsWhole() bool {
	status := r.status.Load()
	return status != nil && status.View().CaughtUp && r.Log() != nil && !r.IsDamaged() && !r.Offline() &&
		r.shard.Offline() == nil
}
