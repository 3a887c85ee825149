package replicamanager

import (
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/shard"
)

// AlterLogDirs asks to move local replicas to other disks (KIP-113). The reply, LogDirsAltered, comes when
// the request is durable. Naming the disk that has a replica cancels its move. Either pins the replica.
type AlterLogDirs struct {
	Replicas []LogDir
	ReplyTo  kit.Address
	Token    uint64
}

// LogDir names the disk for the local replica of a partition.
type LogDir struct {
	Topic     string
	Partition int32
	Disk      string // an entry of data_dirs, or the name of a shard
}

// Refuse implements kit.Request.
func (m AlterLogDirs) Refuse(error) { m.ReplyTo.Tell(LogDirsAltered{Token: m.Token}) }

// LogDirsAltered answers AlterLogDirs with a code for each replica. Codes is nil if the outcome is unknown.
type LogDirsAltered struct {
	Token uint64
	Codes []protocol.Code
}

// IsReply implements kit.Reply.
func (LogDirsAltered) IsReply() {}

// maxPreferred bounds the disks that are remembered for replicas that do not exist yet.
const maxPreferred = 50_000

// maxTopicName is the length of the longest name of a topic.
const maxTopicName = 249

func (a *Actor) onAlterLogDirs(c *kit.Context, m AlterLogDirs) {
	if a.image == nil {
		m.Refuse(nil)
		return
	}
	a.moves.settings = a.options.Moves.Settings()
	before, codes := maps.Clone(a.moves.requested), make([]protocol.Code, len(m.Replicas))
	var accepted []string
	for i, wanted := range m.Replicas {
		if codes[i] = a.alterLogDir(wanted); codes[i] == protocol.None && a.hasShards() {
			accepted = append(accepted, directoryName(wanted.Topic, wanted.Partition))
		}
	}
	pinned := a.moves.pins.Partitions
	a.moves.pins.set(true, accepted...)
	a.moves.unsaved = a.moves.unsaved || !maps.Equal(before, a.moves.requested)
	if !a.savePins(c) || !a.saveRequests(c) {
		a.moves.requested, a.moves.pins.Partitions, a.moves.pins.unsaved = before, pinned, a.hasShards()
		for i, code := range codes {
			if code == protocol.None {
				codes[i] = protocol.KafkaStorageError
			}
		}
	}
	a.reviewMoves(c)
	m.ReplyTo.Tell(LogDirsAltered{Token: m.Token, Codes: codes})
}

// alterLogDir notes the disk of one replica. It checks in Kafka's order.
func (a *Actor) alterLogDir(wanted LogDir) protocol.Code {
	name := directoryName(wanted.Topic, wanted.Partition)
	replica, disk := a.options.Table.Lookup(wanted.Topic, wanted.Partition), a.firstShardOf(wanted.Disk)
	switch {
	case len(wanted.Topic) > maxTopicName:
		return protocol.InvalidTopicException
	case disk == nil:
		return protocol.LogDirNotFound
	case disk.Offline() != nil:
		return protocol.KafkaStorageError
	case a.moves.settings.Cordons(disk.Disk) || disk.Surplus:
		return protocol.InvalidReplicaAssignment
	case replica == nil:
		if len(a.moves.preferred) >= maxPreferred {
			clear(a.moves.preferred) // Clients repeat the request until the replica exists.
		}
		a.moves.preferred[name] = wanted.Disk
		if _, exists := a.image.Topic(wanted.Topic).Partition(wanted.Partition); exists {
			return protocol.ReplicaNotAvailable
		}
		return protocol.UnknownTopicOrPartition
	case partition.ShardOf(replica).Offline() != nil:
		return protocol.KafkaStorageError
	case a.shardOf(replica.Group).IsIn(wanted.Disk):
		delete(a.moves.requested, name)
	default:
		a.moves.requested[name] = wanted.Disk
		if m := a.moves.byName[name]; m != nil {
			m.pause = 0
		}
	}
	return protocol.None
}

// firstShardOf returns a shard that a directory stands for, or nil if the node has none.
func (a *Actor) firstShardOf(dir string) *shard.Shard {
	all := slices.Concat(a.options.Shards.All(), a.options.Shards.Unopened())
	if i := slices.IndexFunc(all, func(s *shard.Shard) bool { return dir != "" && s.IsIn(dir) }); i >= 0 {
		return all[i]
	}
	return nil
}

func (a *Actor) loadRequests(c *kit.Context) {
	if !a.hasShards() {
		return
	}
	a.loadPins(c)
	var err error
	if a.moves.requested, err = a.options.Shards.Home().Dir.Moves(); err != nil {
		c.Log().Warn().Err(err).Msg("cannot read which replicas were to move to another disk; request that again")
	}
	a.moves.pins.set(true, slices.Collect(maps.Keys(a.moves.requested))...)
}

// saveRequests makes the requested moves durable, and reports whether that has worked.
func (a *Actor) saveRequests(c *kit.Context) bool {
	if !a.moves.unsaved {
		return true
	}
	var err error
	if a.guard(func() { err = a.options.Shards.Home().Dir.SetMoves(a.moves.requested) }); err != nil {
		c.Log().Warn().Err(err).Msg("cannot record which replicas are to move to another disk")
	}
	a.moves.unsaved = err != nil
	return err == nil
}

func (a *Actor) dropRequest(name string) {
	if _, requested := a.moves.requested[name]; requested {
		delete(a.moves.requested, name)
		a.moves.unsaved = true
	}
}
