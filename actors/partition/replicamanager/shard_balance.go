package replicamanager

import (
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/storage/shard"
)

// This file decides when the planner looks for moves that nobody has asked for: off a disk that is too full,
// or for balance. Such a move that has not begun is dropped and planned anew each time. One that fails is
// dropped without an alarm, and its replica stays for a while.

const (
	// improveTicks is the time between two plans while nothing changes, and before the first.
	improveTicks = 10
	// That time grows with the replicas, so that many of them cost an idle node little.
	replicasPerTick, maxImproveTicks = 100, 100
	// maxOpeningTicks is how long the first plan waits for the replicas to open.
	maxOpeningTicks = 600
	// maxImprovements is how many such moves are planned ahead.
	maxImprovements = 16
	// After its first failed move a replica stays for minBackoff ticks, and twice as long after each further
	// one.
	minBackoff, maxBackoff = 60, 3600
)

// improvement is the manager's state about the moves that nobody has asked for.
type improvement struct {
	planned   int                // the tick of the last plan; 0 before the first
	version   uint64             // the image's PlacementVersion then
	arrivals  placement.Arrivals // those that were announced then
	pause     int                // the ticks until the next plan, if nothing changes
	balancing bool
	held      []mover.Move // would be made if automatic moves were on
	immobile  map[*partition.Replica]bool
}

// moveBackoff keeps a replica in place until a tick.
type moveBackoff struct{ until, ticks int }

func (m *move) automatic() bool { return m.reason != image.ByHand }

// improvementDue reports whether the planner has to look now.
func (pl *shardPlanner) improvementDue() bool {
	last, version := &pl.improvement, pl.cluster.image.PlacementVersion()
	requested := pl.cluster.image.Balancing() == image.BalancingOnRequest && last.version != version
	if last.planned == 0 {
		return *pl.ticks >= maxOpeningTicks || (requested || *pl.ticks >= improveTicks) &&
			!slices.ContainsFunc(slices.Collect(pl.index.eachReplica), mover.IsOpening)
	}
	waits := func(m *move) bool { return m.automatic() && m.phase == waiting }
	return *pl.ticks-last.planned >= last.pause || last.version != version ||
		last.balancing && (!maps.Equal(last.arrivals, pl.table.Arrivals()) ||
			*pl.ticks > last.planned && !slices.ContainsFunc(pl.planned, waits))
}

// keepsImproving reports whether an automatic move goes on, and starts the backoff of one that has failed.
func (pl *shardPlanner) keepsImproving(m *move, replanning bool) bool {
	switch {
	case pl.requests.pins.Partitions[m.name] || m.to.Offline() != nil || pl.settings.Cordons(m.to.Disk):
		return false
	case m.failure != nil || m.phase == waiting && m.obstacle != nil,
		m.phase == copying && m.progress.FallsBehind():
		ticks := min(max(2*pl.backoffs[m.name].ticks, minBackoff), maxBackoff)
		pl.backoffs[m.name] = moveBackoff{*pl.ticks + ticks, ticks}
		return false
	}
	return m.phase != waiting || !replanning
}

// improve returns the automatic moves that follow those which are running.
func (pl *shardPlanner) improve(l *layout) (moves []*move) {
	last, version := pl.improvement, pl.cluster.image.PlacementVersion()
	requested := pl.cluster.image.Balancing() == image.BalancingOnRequest
	next := improvement{planned: max(*pl.ticks, 1), version: version, arrivals: pl.table.Arrivals()}
	next.pause = min(improveTicks+len(l.replicas)/replicasPerTick, maxImproveTicks)
	defer func() { pl.improvement = next }()
	if pl.cluster.image.StateOf(pl.cluster.self) != image.Active {
		return nil
	}
	for _, planned := range l.Improve(maxImprovements, last.balancing || requested && version != last.version) {
		replica, to := l.replicas[planned.Replica], l.shards[planned.To]
		if pl.settings.Automatic || requested {
			m := newMove(replica)
			m.to, m.reason = to, planned.Reason
			moves = append(moves, m)
		} else {
			next.held = append(next.held, mover.Move{Replica: replica, To: to, Reason: planned.Reason})
		}
	}
	for _, m := range slices.Concat(moves, pl.planned) {
		next.balancing = next.balancing || m.automatic()
	}
	for index, replica := range l.replicas {
		if l.Replicas[index].Mobility == placement.Immobile {
			if next.immobile == nil {
				next.immobile = make(map[*partition.Replica]bool)
			}
			next.immobile[replica] = true
		}
	}
	return moves
}

// isReplaced reports whether a new disk works in the place of a shard's, and automatic moves are on. It waits
// until the controller has had the time to announce the sizes of the replicas.
func (pl *shardPlanner) isReplaced(s *shard.Shard) bool {
	inPlace := func(other *shard.Shard) bool { return other.Disk == s.Disk && other.Offline() == nil }
	return !s.Opened() && !s.FailedAlone && pl.settings.Automatic && *pl.ticks >= 2*improveTicks &&
		slices.ContainsFunc(pl.places.shards.All(), inPlace)
}
