package replicamanager

import (
	"cmp"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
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

// moveRequests holds the disks that clients have named for replicas. Each replica in requested is pinned.
type moveRequests struct {
	places    *shardPlaces
	requested map[string]string // disks or shards by the name of a replica
	unsaved   bool              // requested differs from the file
	preferred map[string]string // the same for replicas that do not exist yet
	pins      pins
}

func (a *Actor) onAlterLogDirs(c *kit.Context, m AlterLogDirs) {
	if a.cluster.image == nil {
		m.Refuse(nil)
		return
	}
	a.planner.settings = a.options.Moves.Settings()
	before, codes := maps.Clone(a.requests.requested), make([]protocol.Code, len(m.Replicas))
	var accepted []string
	for i, wanted := range m.Replicas {
		if codes[i] = a.planner.alterLogDir(wanted); codes[i] == protocol.None && a.options.Shards.Several() {
			accepted = append(accepted, directoryName(wanted.Topic, wanted.Partition))
		}
	}
	if !a.requests.commit(c, before, accepted) {
		for i, code := range codes {
			codes[i] = cmp.Or(code, protocol.KafkaStorageError)
		}
	}
	a.reviewMoves(c)
	m.ReplyTo.Tell(LogDirsAltered{Token: m.Token, Codes: codes})
}

// alterLogDir notes the disk of one replica. It checks in Kafka's order.
func (pl *shardPlanner) alterLogDir(wanted LogDir) protocol.Code {
	name := directoryName(wanted.Topic, wanted.Partition)
	replica, disk := pl.index.table.Lookup(wanted.Topic, wanted.Partition), pl.places.firstShardOf(wanted.Disk)
	switch {
	case len(wanted.Topic) > maxTopicName:
		return protocol.InvalidTopicException
	case disk == nil:
		return protocol.LogDirNotFound
	case disk.Offline() != nil:
		return protocol.KafkaStorageError
	case pl.settings.Cordons(disk.Disk) || disk.Surplus:
		return protocol.InvalidReplicaAssignment
	case replica == nil:
		if len(pl.requests.preferred) >= maxPreferred {
			clear(pl.requests.preferred) // Clients repeat the request until the replica exists.
		}
		pl.requests.preferred[name] = wanted.Disk
		if _, exists := pl.cluster.image.Topic(wanted.Topic).Partition(wanted.Partition); exists {
			return protocol.ReplicaNotAvailable
		}
		return protocol.UnknownTopicOrPartition
	case replica.Shard().Offline() != nil:
		return protocol.KafkaStorageError
	case pl.places.shardOf(replica.Group).IsIn(wanted.Disk):
		delete(pl.requests.requested, name)
	default:
		pl.requests.requested[name] = wanted.Disk
		if m := pl.byName[name]; m != nil {
			m.pause = 0
		}
	}
	return protocol.None
}

func (mr *moveRequests) load(c *kit.Context) {
	if !mr.places.shards.Several() {
		return
	}
	mr.loadPins(c)
	var err error
	if mr.requested, err = mr.places.shards.Home().Dir.Moves(); err != nil {
		c.Log().Warn().Err(err).Msg("cannot read which replicas were to move to another disk; request that again")
	}
	mr.pins.set(true, slices.Collect(maps.Keys(mr.requested))...)
}

// commit pins the accepted replicas and saves the requests. If that fails, it returns to those from before.
func (mr *moveRequests) commit(c *kit.Context, before map[string]string, accepted []string) bool {
	pinned := mr.pins.Partitions
	mr.pins.set(true, accepted...)
	mr.unsaved = mr.unsaved || !maps.Equal(before, mr.requested)
	if mr.savePins(c) && mr.save(c) {
		return true
	}
	mr.requested, mr.pins.Partitions, mr.pins.unsaved = before, pinned, mr.places.shards.Several()
	return false
}

func (mr *moveRequests) save(c *kit.Context) bool {
	write := func() error { return mr.places.shards.Home().Dir.SetMoves(mr.requested) }
	return saveChanged(c, &mr.unsaved, write, "cannot record which replicas are to move to another disk")
}

// saveChanged writes a file if it is out of date, and reports whether it is current afterwards.
func saveChanged(c *kit.Context, unsaved *bool, write func() error, warning string) bool {
	if *unsaved {
		var err error
		if c.Guard(func() { err = write() }); err != nil {
			c.Log().Warn().Err(err).Msg(warning)
		}
		*unsaved = err != nil
	}
	return !*unsaved
}

func (mr *moveRequests) drop(name string) {
	if _, requested := mr.requested[name]; requested {
		delete(mr.requested, name)
		mr.unsaved = true
	}
}

// A replica is pinned once a client has named its directory, and the planner leaves it there. The pin ends
// with the replica, or with a rebalance that releases what was placed by hand.

// pins is the manager's state about pinned replicas.
type pins struct {
	datadir.Pins      // Partitions is replaced, never changed, since it is published.
	unsaved      bool // they differ from the file
}

// loadPins reads the file. Without one, any replica of a node that has used further disks may have been
// placed by hand. Those replicas move only off a disk that is too full.
func (mr *moveRequests) loadPins(c *kit.Context) {
	shards := mr.places.shards
	stored, err := shards.Home().Dir.Pins()
	if mr.pins = (pins{stored, err != nil}); err == nil {
		return
	}
	if !vfs.IsNotExist(err) {
		c.Log().Warn().Err(err).Msg("cannot read which replicas were placed by hand; all stay until a rebalance")
	}
	inUse := func(s *shard.Shard) bool { return s.Disk != shards.Home().Disk && mr.places.countOn(s) > 0 }
	if !vfs.IsNotExist(err) || slices.ContainsFunc(slices.Concat(shards.All(), shards.Unopened()), inUse) {
		c.Guard(func() { mr.pins.UnknownThrough = uint64(slices.Max(append(shards.Placed(), 0))) })
	}
	mr.savePins(c)
}

func (mr *moveRequests) savePins(c *kit.Context) bool {
	write := func() error { return mr.places.shards.Home().Dir.SetPins(mr.pins.Pins) }
	return saveChanged(c, &mr.pins.unsaved, write, "cannot record which replicas were placed by hand")
}

// set pins or releases the replicas with some names.
func (p *pins) set(pinned bool, names ...string) {
	if !slices.ContainsFunc(names, func(name string) bool { return p.Partitions[name] != pinned }) {
		return
	}
	p.Partitions, p.unsaved = maps.Clone(p.Partitions), true
	for _, name := range names {
		if delete(p.Partitions, name); pinned {
			p.Partitions[name] = true
		}
	}
}

// releasePins follows the events of an image. A replica that is still on its way stays pinned.
func (mr *moveRequests) releasePins(events []image.Event) {
	unpinned := image.Event(image.PlacementAltered{Unpinned: true})
	if !mr.places.shards.Several() || !slices.Contains(events, unpinned) {
		return
	}
	mr.pins = pins{datadir.Pins{Partitions: map[string]bool{}}, true}
	mr.pins.set(true, slices.Collect(maps.Keys(mr.requested))...)
}
