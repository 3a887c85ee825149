package offline

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/wal"
)

// replica is a partition that has a Raft group in the WAL.
type replica struct {
	topic     string
	topicID   [16]byte
	index     int32
	group     wal.GroupID
	id        uint64 // 0 if the metadata does not assign the group to this node
	firstTerm uint64
	config    *partition.Config

	checkpoint wal.Checkpoint
	machine    *partition.Machine // nil unless it is open
}

func (r *replica) name() string { return fmt.Sprintf("%s-%d", r.topic, r.index) }

// open opens the log at the last checkpoint.
func (r *replica) open(options *partition.Options) (err error) {
	handle := partition.NewReplica(r.topic, r.topicID, r.index, r.group, r.config)
	handle.Dir, handle.FirstTerm = filepath.Join(options.LogDir, r.name()), r.firstTerm
	handle.Voters = []uint64{r.id} // An initial voter deletes no log that it finds.
	r.machine, err = partition.OpenMachine(handle, options, r.checkpoint.Machine, false)
	return err
}

func (r *replica) close() {
	if r.machine != nil {
		r.machine.Close()
		r.machine = nil
	}
}

// readMetadata returns the replicas that the metadata assigns to this node. The stored commit index lags, so
// it also takes those of the later entries: the WAL has their groups only if these entries were committed.
func (s *nodeSorting) readMetadata(home *storage.Stopped) (map[wal.GroupID]*replica, error) {
	s.current = metadata.NewCurrent()
	state, found, err := home.WAL.Load(image.MetadataGroup)
	if err != nil || !found {
		return nil, err
	}
	machine, err := metadata.OpenMachine(metadata.MachineConfig{
		FS: s.fs, Dir: home.Dir.Path("metadata"), Current: s.current, Log: zerolog.Nop(),
	}, state.Checkpoint.Machine)
	if err != nil {
		return nil, err
	}
	defer machine.Close()
	assigned := map[wal.GroupID]*replica{}
	committed, later := group.Proposals(state, state.Hard.Commit)
	for _, entries := range [][]applier.Entry{committed, later} {
		if _, err := machine.Apply(entries); err != nil {
			return nil, err
		}
		s.addAssigned(assigned, s.current.Image())
	}
	s.report.MetadataFormat = s.current.Image().Format()
	return assigned, nil
}

func (s *nodeSorting) addAssigned(assigned map[wal.GroupID]*replica, i *image.Image) {
	static := map[string]string{
		"log.segment.bytes": strconv.FormatInt(min(int64(s.settings.Log.SegmentBytes), math.MaxInt32), 10),
		"log.roll.ms":       strconv.FormatInt(s.settings.Log.SegmentTime.Milliseconds(), 10),
	}
	for topic := range i.Topics() {
		config := partition.ConfigOf(kafkaconfig.LayersOf(i, s.settings.NodeID, static, topic))
		config.Log.Compact = false // Otherwise the first pass would sort all closed segments.
		for _, p := range topic.Partitions {
			if id, here := p.ReplicaOn(s.settings.NodeID); here && assigned[p.Group] == nil {
				assigned[p.Group] = &replica{
					topic: topic.Name, topicID: topic.ID, index: p.Index, group: p.Group, id: uint64(id),
					firstTerm: p.FirstTerm(), config: config,
				}
			}
		}
	}
}

// isElsewhere reports whether the list of shards has the replica of a group on another shard.
func (s *sorting) isElsewhere(id wal.GroupID) bool {
	for shard, record := range s.list {
		if _, listed := record.Replicas[uint64(id)]; listed {
			return shard != s.node.Dir.ID()
		}
	}
	return s.node.Dir.IsShard() && slices.Contains(s.atHome, id)
}

// findReplicas finds the partition of each group in the WAL, by the metadata or else by its checkpoint.
func (s *sorting) findReplicas() error {
	names := map[string]bool{}
	for _, id := range s.node.WAL.Groups() {
		loader := s.node.WAL.Read(id)
		r, info := s.assigned[id], partition.DescribeCheckpoint(loader.State().Checkpoint.Machine)
		loader.Close()
		if s.isElsewhere(id) {
			r = nil // What an interrupted move has left is sorted as far as its checkpoint goes.
		}
		if r == nil && info.Shared {
			dash := strings.LastIndexByte(info.Name, '-')
			index, err := strconv.ParseUint(info.Name[dash+1:], 10, 31)
			if dash <= 0 || err != nil {
				return fmt.Errorf("the checkpoint of Raft group %d names %q, which is no partition", id, info.Name)
			}
			r = &replica{
				topic: info.Name[:dash], topicID: info.TopicID, index: int32(index), group: id,
				config: new(partition.Config),
			}
		}
		if r == nil {
			continue
		}
		if names[r.name()] {
			return fmt.Errorf("the node stopped while it replaced its replica of %s: "+
				"start it, wait until it is ready, and stop it", r.name())
		}
		names[r.name()], s.replicas[id] = true, r
	}
	return nil
}
