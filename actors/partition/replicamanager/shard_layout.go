package replicamanager

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/storage/shard"
)

// This file describes the node to the planner.

// layout is a planner with the shards and replicas that its indexes stand for.
type layout struct {
	*placement.ShardPlanner
	shards   []*shard.Shard
	replicas []*partition.Replica
}

// eachReplica iterates over the replicas in the table, ordered by topic and partition.
func (a *Actor) eachReplica(yield func(*partition.Replica) bool) {
	for topic := range a.options.Table.Each {
		for _, replica := range topic.Replicas {
			if replica != nil && !yield(replica) {
				return
			}
		}
	}
}

// newLayout describes the shards that are online, with their replicas and the moves that have a destination.
func (a *Actor) newLayout(replicas []*partition.Replica) *layout {
	l, settings := new(layout), a.options.Moves.Settings()
	in := placement.Layout{
		Node: a.options.NodeID, Disks: a.options.Moves.Disks(settings), Observed: a.moves.rates.observed,
		DiskPercent: settings.DiskPercent, Replicas: make([]placement.LocalReplica, 0, len(replicas)),
	}
	for _, s := range a.options.Shards.All() {
		if disk := slices.IndexFunc(in.Disks, func(d placement.Disk) bool { return d.Path == s.Disk }); disk >= 0 {
			l.shards = append(l.shards, s)
			in.Shards = append(in.Shards, placement.Shard{Disk: disk, Surplus: s.Surplus, Others: a.countOn(s)})
		}
	}
	arrivals := maps.Clone(a.options.Moves.Arrivals())
	for _, replica := range replicas {
		from := slices.Index(l.shards, partition.ShardOf(replica))
		if from < 0 {
			continue
		}
		name := replica.Name()
		local := a.describeReplica(replica, name)
		in.Disks[in.Shards[from].Disk].Replicas += local.Bytes
		in.Shards[from].Others = max(in.Shards[from].Others-1, 0)
		local.Bytes, local.Shard, local.To = max(local.Bytes, arrivals[replica.Group].Bytes), from, from
		delete(arrivals, replica.Group)
		if m := a.moves.byName[name]; m != nil && !m.undecided && slices.Contains(l.shards, m.to) {
			_, copied := m.progress.Copied()
			local.To = slices.Index(l.shards, m.to)
			in.Disks[in.Shards[local.To].Disk].Replicas += copied
		}
		l.replicas, in.Replicas = append(l.replicas, replica), append(in.Replicas, local)
	}
	for at := range in.Disks {
		mover.CountDepartures(&in.Disks[at], a.moves.departures)
		a.moves.overheads[in.Disks[at].Path] = mover.OverheadOf(in.Disks[at])
	}
	in.Expected = slices.Collect(maps.Values(arrivals))
	l.ShardPlanner = placement.NewShardPlanner(in)
	return l
}

// describeReplica returns a replica without its place.
func (a *Actor) describeReplica(replica *partition.Replica, name string) placement.LocalReplica {
	local := placement.LocalReplica{
		Group: replica.Group, Topic: replica.TopicID, WriteRate: a.moves.rates.of(name),
	}
	local.Bytes, local.Swing = mover.SizeOf(replica)
	p, exists := a.image.TopicByID(replica.TopicID).Partition(replica.Partition)
	local.Leads = exists && p.Preferred().Broker() == a.options.NodeID
	switch {
	case a.moves.pins.Partitions[name]:
		local.Mobility = placement.Pinned
	case !exists || p.Reassigning() || !partition.IsWhole(replica) || a.ticks < a.moves.backoffs[name].until:
		local.Mobility = placement.Immobile
	case uint64(replica.Group) <= a.moves.pins.UnknownThrough,
		len(p.Replicas) > 1 && len(a.options.Leaders.Of(p.Group).InSync) < len(p.Replicas): // Writes would pause.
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
