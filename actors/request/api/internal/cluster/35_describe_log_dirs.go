package cluster

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/shard"
)

// DescribeLogDirs, versions 1-5 (KIP-113)
//
//	2    flexible
//	3    a top-level error code
//	4    size and free space of the file system (KIP-827)
//	5    cordoned directories (KIP-1066)
//
// A directory is an entry of data_dirs, with all its shards. Partitions that the broker does not have are
// left out, without an error, as in Kafka. The lag of a replica is 0, since its log contains only committed
// records. A replica that is to move is also listed at its destination, as a future replica, while it waits
// for its turn and while it is copied.
func DescribeLogDirs(env *request.Env, _ request.Client, r *protocol.Request) call.Task {
	return &logDirDescription{env: env, request: r.Body.(*kmsg.DescribeLogDirsRequest)}
}

// logDirDescription is the task of a DescribeLogDirs request.
type logDirDescription struct {
	env      *request.Env
	request  *kmsg.DescribeLogDirsRequest
	response *kmsg.DescribeLogDirsResponse
}

// Start implements call.Task. It blocks on the file system of the data directory.
func (d *logDirDescription) Start(*call.Questions) {
	d.response = kmsg.NewPtrDescribeLogDirsResponse()
	d.describeDisks()
	dirs, destinations := d.response.Dirs, d.destinations()
	add := func(s *shard.Shard, topic string, p kmsg.DescribeLogDirsResponseDirTopicPartition) {
		for i := range dirs {
			if dir := &dirs[i]; dir.ErrorCode == 0 && (len(dirs) == 1 || dir.Dir == s.Disk) {
				addPartition(dir, topic, p)
			}
		}
	}
	for _, replica := range d.replicas() {
		view := replica.View()
		p := kmsg.NewDescribeLogDirsResponseDirTopicPartition()
		if p.Partition = replica.Partition; view != nil {
			p.Size = view.Size()
		}
		add(replica.Shard(), replica.Topic, p)
		if move, moves := destinations[replica]; moves && view != nil {
			end, size := move.Progress.Copied()
			p.IsFuture, p.Size, p.OffsetLag = true, size, int64(max(0, view.End()-max(end, view.LocalStart())))
			add(move.To, replica.Topic, p)
		}
	}
}

// describeDisks adds the directories without their partitions. The space of a further disk is that of the
// janitor's last look, since the disk may hang.
func (d *logDirDescription) describeDisks() {
	home := kmsg.NewDescribeLogDirsResponseDir()
	path, space, err := d.env.Disk.Describe()
	if home.Dir = path; err != nil {
		d.env.Log.Warn().Err(err).Msg("cannot describe the data directory")
		home.ErrorCode = int16(protocol.KafkaStorageError)
	} else {
		home.TotalBytes, home.UsableBytes = space.Total, space.Free
	}
	d.response.Dirs = append(d.response.Dirs, home)
	moves := d.env.Moves
	if moves == nil {
		return
	}
	settings := moves.Settings()
	d.response.Dirs[0].IsCordoned = settings.Cordons(path)
	seen := map[string]bool{moves.Shards.Home().Disk: true}
	for _, s := range slices.Concat(moves.Shards.All(), moves.Shards.Unopened()) {
		if seen[s.Disk] {
			continue
		}
		seen[s.Disk] = true
		dir := kmsg.NewDescribeLogDirsResponseDir()
		if dir.Dir = s.Disk; s.Offline() != nil {
			dir.ErrorCode = int16(protocol.KafkaStorageError)
		} else {
			dir.TotalBytes, dir.UsableBytes, dir.IsCordoned = s.Space.Total(), s.Space.Free(), settings.Cordons(s.Disk)
		}
		d.response.Dirs = append(d.response.Dirs, dir)
	}
}

// destinations returns the moves that lead to another directory.
func (d *logDirDescription) destinations() map[*partition.Replica]mover.Move {
	found := map[*partition.Replica]mover.Move{}
	if moves := d.env.Moves; moves != nil {
		for _, move := range moves.Moves() {
			if move.To != nil && move.To.Disk != move.Replica.Shard().Disk {
				found[move.Replica] = move
			}
		}
	}
	return found
}

// addPartition adds a partition to a directory. The partitions of a topic must follow each other.
func addPartition(
	dir *kmsg.DescribeLogDirsResponseDir, name string, p kmsg.DescribeLogDirsResponseDirTopicPartition,
) {
	if n := len(dir.Topics); n == 0 || dir.Topics[n-1].Topic != name {
		topic := kmsg.NewDescribeLogDirsResponseDirTopic()
		topic.Topic = name
		dir.Topics = append(dir.Topics, topic)
	}
	last := &dir.Topics[len(dir.Topics)-1]
	last.Partitions = append(last.Partitions, p)
}

// replicas returns the wanted partitions that are here, ordered by topic and partition.
func (d *logDirDescription) replicas() (replicas []*partition.Replica) {
	if d.request.Topics == nil {
		d.env.Replicas.Each(func(t *partition.Topic) bool {
			replicas = append(replicas, t.Replicas...)
			return true
		})
	}
	for name, indexes := range kit.InOrder(d.wanted()) {
		topic := d.env.Replicas.Topic(name)
		for _, index := range indexes {
			replicas = append(replicas, topic.Replica(index))
		}
	}
	return slices.DeleteFunc(replicas, func(replica *partition.Replica) bool {
		// With one directory it is enough to list the open logs. With several, one that is being opened must
		// not make its directory look drained.
		return replica == nil || replica.View() == nil && len(d.response.Dirs) == 1
	})
}

// wanted returns the partitions that the client names by topic, each once, ascending.
func (d *logDirDescription) wanted() map[string][]int32 {
	byTopic := make(map[string][]int32, len(d.request.Topics))
	for _, topic := range d.request.Topics {
		byTopic[topic.Topic] = append(byTopic[topic.Topic], topic.Partitions...)
	}
	for name, indexes := range byTopic {
		slices.Sort(indexes)
		byTopic[name] = slices.Compact(indexes)
	}
	return byTopic
}

// Answer implements call.Task. The task expects no replies.
func (d *logDirDescription) Answer(*call.Questions, any) {}

// Response implements call.Task.
func (d *logDirDescription) Response() kmsg.Response { return d.response }

// Deadline implements call.Task. The response is complete when Start returns.
func (d *logDirDescription) Deadline() time.Duration { return 0 }
