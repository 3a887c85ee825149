package offline

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// checkpointsPerFrame is how many checkpoints share one write and fsync of the WAL.
const checkpointsPerFrame = 256

// nodeSorting is the state of one run of the command.
type nodeSorting struct {
	settings *config.Config
	fs       vfs.FS
	list     datadir.Shards
	atHome   []wal.GroupID // the groups in the WAL of the data directory
	assigned map[wal.GroupID]*replica
	current  *metadata.Current
	report   Report
}

// sorting is the part of a run that concerns one shard.
type sorting struct {
	*nodeSorting
	node     *storage.Stopped
	options  partition.Options
	replicas map[wal.GroupID]*replica
	failed   []error // of single partitions, which do not stop the others
}

// Sort moves the records of a stopped node into segment files; see the package comment. The caller must have
// checked that the data directory belongs to a node, because opening it would create one.
func Sort(ctx context.Context, fs vfs.FS, settings *config.Config) (_ Report, err error) {
	config := storageConfig(fs, settings)
	home, err := storage.OpenStopped(config)
	if err != nil {
		return Report{}, err
	}
	defer func() { err = errors.Join(err, home.Close()) }()
	all := &nodeSorting{settings: settings, fs: fs, report: Report{AwaitingBucket: []string{}}}
	if all.list, err = home.Dir.Shards(); err != nil {
		return Report{}, err
	}
	if all.assigned, err = all.readMetadata(home); err != nil {
		return Report{}, fmt.Errorf("sorting is not complete, and can be repeated: read the metadata: %w", err)
	}
	all.atHome = home.WAL.Groups()
	err = all.sortShard(ctx, home)
	config.Recorded = home.Dir.ShardMarks()
	found := shard.Find(fs, home.Dir, settings.Disks()[1:])
	for _, further := range found {
		config.Dir, config.WALDir, config.Parent = further.Path(), "", further.Parent
		node, failure := storage.OpenStopped(config)
		if failure == nil {
			if failure = home.Dir.VerifyList(node.Dir); failure == nil {
				failure = all.sortShard(ctx, node)
			}
			failure = errors.Join(failure, node.Close())
		}
		err = errors.Join(err, failure)
	}
	for _, path := range shard.Missing(all.list, found) {
		err = errors.Join(err, fmt.Errorf("%s is missing, or data_dirs does not list it", path))
	}
	if _, damaged := errors.AsType[*sharedlog.DamagedError](err); damaged {
		err = fmt.Errorf("%w; first start the node, so that it fetches the damaged batches from a replica, "+
			"or give them up with chronik-server storage salvage", err)
	}
	if err != nil {
		return Report{}, fmt.Errorf("sorting is not complete, and can be repeated: %w", err)
	}
	return all.report, nil
}

func storageConfig(fs vfs.FS, settings *config.Config) storage.Config {
	return storage.Config{
		FS: fs, Dir: settings.DataDir, WALDir: settings.Storage.WALDir, NodeID: settings.NodeID,
		WALFileBytes: int64(settings.Storage.WALFileBytes), Claims: partition.Claims,
	}
}

func (all *nodeSorting) sortShard(ctx context.Context, node *storage.Stopped) error {
	s := sorting{
		nodeSorting: all, node: node, replicas: map[wal.GroupID]*replica{},
		options: partition.Options{
			FS: all.fs, LogDir: node.Dir.Path("topics"), Shared: node.Shared, Log: zerolog.Nop(),
			Handles: partitionlog.NewHandleCache(0, 0),
		},
	}
	defer func() {
		for _, r := range s.replicas {
			r.close()
		}
	}()
	err := s.run(ctx)
	if err = errors.Join(append(s.failed, err)...); err != nil {
		return err
	}
	return node.FreeFiles()
}

func (s *sorting) run(ctx context.Context) error {
	if err := s.findReplicas(); err != nil {
		return err
	}
	var open []wal.GroupID
	for _, id := range s.node.WAL.Groups() {
		if err := ctx.Err(); err != nil {
			return err
		}
		if id == image.MetadataGroup {
			continue
		}
		if opened, err := s.replay(id); err != nil {
			s.fail(id, err)
		} else if opened {
			open = append(open, id)
		}
	}
	if err := s.checkpoint(open); err != nil {
		return err
	}
	sorted, err := s.node.SortAll(ctx, s.checkpoint)
	if err != nil {
		return err
	}
	s.report.Partitions += len(open)
	s.report.SortedBytes += sorted.Bytes
	s.options.Shared = nil // A log that still needs the shared log now fails to open.
	open = slices.DeleteFunc(open, func(id wal.GroupID) bool {
		err := sorted.Damaged[id]
		if s.replicas[id].close(); err == nil {
			err = s.replicas[id].open(&s.options)
		}
		if err != nil {
			s.fail(id, err)
		}
		return err != nil
	})
	return s.checkpoint(open)
}

// fail gives up one group.
func (s *sorting) fail(id wal.GroupID, err error) {
	name := fmt.Sprintf("Raft group %d", id)
	if r := s.replicas[id]; r != nil {
		name = r.name()
		r.close()
	}
	s.failed = append(s.failed, fmt.Errorf("%s: %w", name, err))
}

// replay opens the log of a group and applies its committed entries. It returns false if there is nothing to
// do.
func (s *sorting) replay(id wal.GroupID) (opened bool, err error) {
	state, _, err := s.node.WAL.Load(id)
	if err != nil {
		return false, err
	}
	r, reached := s.replicas[id], state.Checkpoint
	if r != nil && r.id != 0 {
		// An eviction needs the bucket, so it waits for a running node.
		if reached, err = group.Committed(state, r.id, partition.BeforeEviction(state.Entries)); err != nil {
			return false, err
		}
	}
	committed, pending := group.Proposals(state, reached.Index)
	s.report.PendingBatches += len(partition.Batches(pending))
	info := partition.DescribeCheckpoint(reached.Machine)
	if r != nil && info.Evicting {
		s.report.AwaitingBucket = append(s.report.AwaitingBucket, r.name())
	}
	if len(committed) == 0 && !info.Shared {
		return false, nil
	}
	r.checkpoint = reached
	if err := r.open(&s.options); err != nil {
		return false, err
	}
	_, err = r.machine.Apply(committed)
	return true, err
}

// checkpoint writes durable checkpoints of open logs.
func (s *sorting) checkpoint(groups []wal.GroupID) error {
	for chunk := range slices.Chunk(groups, checkpointsPerFrame) {
		var updates []wal.Update
		for _, id := range chunk {
			r := s.replicas[id]
			flush, err := r.machine.Capture()
			if err == nil {
				r.checkpoint.Machine, err = flush()
			}
			if err != nil {
				return err
			}
			updates = append(updates, wal.Update{Group: id, Checkpoint: new(r.checkpoint), Compaction: true})
		}
		if err := s.node.WAL.Append(updates); err != nil {
			return err
		}
		if err := s.node.WAL.Sync(); err != nil {
			return err
		}
		for _, u := range updates {
			s.replicas[u.Group].machine.Checkpointed(u.Checkpoint.Machine)
		}
	}
	return nil
}
