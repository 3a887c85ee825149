package replicamanager

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/storage/shard"
)

// This file describes the node to placement.ShardPlanner, and chooses the shard of a new replica.

// layout is a planner with the shards and replicas that its indexes stand for.
type layout struct {
	*placement.ShardPlanner
	shards   []*shard.Shard
	replicas []*partition.Replica
}

// newLayout describes the shards that are online, with their replicas and the moves that have a destination.
func (pl *shardPlanner) newLayout(replicas []*partition.Replica) *layout {
	l, settings := new(layout), pl.table.Settings()
	in := placement.Layout{
		Node: pl.cluster.self, Disks: pl.table.Disks(settings), Observed: pl.rates.observed,
		DiskPercent: settings.DiskPercent, Replicas: make([]placement.LocalReplica, 0, len(replicas)),
	}
	for _, s := range pl.places.shards.All() {
		if disk := slices.IndexFunc(in.Disks, func(d placement.Disk) bool { return d.Path == s.Disk }); disk >= 0 {
			described := placement.Shard{Disk: disk, Surplus: s.Surplus, Others: pl.places.countOn(s)}
			l.shards, in.Shards = append(l.shards, s), append(in.Shards, described)
		}
	}
	arrivals := maps.Clone(pl.table.Arrivals())
	for _, replica := range replicas {
		from := slices.Index(l.shards, replica.Shard())
		if from < 0 {
			continue
		}
		name := replica.Name()
		local := pl.describeReplica(replica, name)
		in.Disks[in.Shards[from].Disk].Replicas += local.Bytes
		in.Shards[from].Others = max(in.Shards[from].Others-1, 0)
		local.Bytes, local.Shard, local.To = max(local.Bytes, arrivals[replica.Group].Bytes), from, from
		delete(arrivals, replica.Group)
		if m := pl.byName[name]; m != nil && !m.undecided && slices.Contains(l.shards, m.to) {
			_, copied := m.progress.Copied()
			local.To = slices.Index(l.shards, m.to)
			in.Disks[in.Shards[local.To].Disk].Replicas += copied
		}
		l.replicas, in.Replicas = append(l.replicas, replica), append(in.Replicas, local)
	}
	for at := range in.Disks {
		mover.CountDepartures(&in.Disks[at], pl.departures)
		pl.overheads[in.Disks[at].Path] = mover.OverheadOf(in.Disks[at])
	}
	in.Expected = slices.Collect(maps.Values(arrivals))
	l.ShardPlanner = placement.NewShardPlanner(in)
	return l
}

// describeReplica returns a replica without its place.
func (pl *shardPlanner) describeReplica(replica *partition.Replica, name string) placement.LocalReplica {
	local := placement.LocalReplica{Group: replica.Group, Topic: replica.TopicID, WriteRate: pl.rates.of(name)}
	local.Bytes, local.Swing = mover.SizeOf(replica)
	p, exists := pl.cluster.image.TopicByID(replica.TopicID).Partition(replica.Partition)
	local.Leads = exists && p.Preferred().Broker() == pl.cluster.self
	switch {
	case pl.requests.pins.Partitions[name]:
		local.Mobility = placement.Pinned
	case !exists || p.Reassigning() || !replica.IsWhole() || *pl.ticks < pl.backoffs[name].until:
		local.Mobility = placement.Immobile
	case uint64(replica.Group) <= pl.requests.pins.UnknownThrough,
		len(p.Replicas) > 1 && len(pl.index.leaders.Of(p.Group).InSync) < len(p.Replicas): // Writes would pause.
		local.Mobility = placement.MovesForSpace
	}
	return local
}

// named returns a function that selects the shards that a directory of a client stands for.
func (l *layout) named(dir string) func(int) bool {
	return func(index int) bool { return l.shards[index].IsIn(dir) }
}

// shardAt returns nil for a negative index.
func (l *layout) shardAt(index int) *shard.Shard {
	if index < 0 {
		return nil
	}
	return l.shards[index]
}

// rateWindow is the time constant of the moving average of the write rates. A burst that is much shorter
// moves no replica.
const rateWindow = 10 * time.Minute

// writeRates averages what the replicas append.
type writeRates struct {
	byName   map[string]appends // without the replicas that have appended nothing
	sampled  time.Time
	observed time.Duration
	seconds  float64 // observed, with the same decay as appends.sum
}

type appends struct {
	replica *partition.Replica // A replica that moves gets a new handle, which counts from 0.
	last    int64
	sum     float64
}

// sample brings the averages up to date. The first call counts nothing, since replicas have replayed their
// logs.
func (w *writeRates) sample(now time.Time, replicas []*partition.Replica) {
	var elapsed time.Duration
	if w.byName != nil { // A step of the clock must not distort the average.
		elapsed = min(max(now.Sub(w.sampled), 0), 2*time.Minute)
	}
	decay, next := math.Exp(-elapsed.Seconds()/rateWindow.Seconds()), make(map[string]appends, len(w.byName))
	for _, replica := range replicas {
		appended := replica.Appended()
		if appended == 0 && len(w.byName) == 0 {
			continue
		}
		before := w.byName[replica.Name()]
		if before.replica != replica {
			before.last = 0
		}
		if w.byName != nil {
			before.sum = before.sum*decay + float64(appended-before.last)
		}
		if appended > 0 || before.sum >= 1 {
			next[replica.Name()] = appends{replica, appended, before.sum}
		}
	}
	w.byName, w.sampled = next, now
	w.observed, w.seconds = w.observed+elapsed, w.seconds*decay+elapsed.Seconds()
}

// of returns the bytes per second of a replica.
func (w *writeRates) of(name string) int64 { return int64(w.byName[name].sum / max(w.seconds, 1)) }

// place returns the shard of a replica or a witness, which may start after shardPlaces.save. A witness is too
// small to need a choice.
func (pl *shardPlanner) place(topic *image.Topic, p image.Partition, id image.ReplicaID) *shard.Shard {
	_, isReplica := p.ReplicaOn(pl.cluster.self)
	s := pl.places.keeps(shard.Replica{
		Group: p.Group, ID: uint64(id), Former: p.Former, Adopts: pl.adopts(p, id),
		AtHome: !isReplica,
	})
	if s == nil {
		s = pl.chooseShard(topic, p)
	}
	pl.places.assign(p.Group, uint64(id), s, p.Former...)
	return s
}

// adopts reports whether a replica needs the log that the former group of its partition has on this node. If
// the manager forgets a disk that was given up, the replica stays offline until the operator repeats that.
func (pl *shardPlanner) adopts(p image.Partition, id image.ReplicaID) bool {
	return id.Founder() && !id.Witness() && len(p.Former) > 0 && !pl.givenUp[p.Former[0]]
}

// chooseShard returns the shard of a new replica. That is one in the directory that a client has asked for,
// if it takes replicas.
func (pl *shardPlanner) chooseShard(topic *image.Topic, p image.Partition) *shard.Shard {
	name := directoryName(topic.Name, p.Index)
	dir := pl.requests.preferred[name]
	delete(pl.requests.preferred, name)
	if first := pl.places.firstShardOf(dir); first == nil || first.Offline() != nil ||
		pl.table.Settings().Cordons(first.Disk) {
		dir = ""
	}
	pl.requests.pins.set(dir != "", name)
	l := pl.placingLayout()
	replica, reserved := pl.describeNew(topic.ID, p)
	return l.shards[l.Place(replica, l.named(dir), reserved)]
}

// admitsGiveUp prepares for the replacement of a replica on a failed disk. It returns false if another copy
// does not fit on the node, as far as its size is known.
func (pl *shardPlanner) admitsGiveUp(topic image.TopicID, p image.Partition, newGroup bool) bool {
	if !newGroup && !pl.places.shardOf(p.Group).FailedAlone {
		replica, reserved := pl.describeNew(topic, p)
		if replica.Bytes != 0 && !pl.placingLayout().PlaceIfItFits(replica, reserved) {
			return false
		}
	}
	// A replica that is renewed in its group gets a log again, which a later group may need.
	pl.givenUp[p.Group] = newGroup
	return true
}

// placingLayout returns the layout that counts the new replicas of this turn.
func (pl *shardPlanner) placingLayout() *layout {
	if pl.placing == nil {
		pl.placing = pl.newLayout(slices.Collect(pl.index.eachReplica))
	}
	return pl.placing
}

// describeNew returns a replica that does not exist yet, and the disk that the controller has reserved for
// it.
func (pl *shardPlanner) describeNew(topic image.TopicID, p image.Partition) (placement.LocalReplica, string) {
	arrival := pl.table.Arrivals()[p.Group]
	return placement.LocalReplica{
		Group: p.Group, Topic: topic, Bytes: arrival.Bytes, Leads: p.Preferred().Broker() == pl.cluster.self,
	}, arrival.Disk
}
