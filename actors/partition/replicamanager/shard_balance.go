package replicamanager

import (
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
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
func (a *Actor) improvementDue() bool {
	last := &a.moves.improvement
	requested := a.image.Balancing() == image.BalancingOnRequest && last.version != a.image.PlacementVersion()
	if last.planned == 0 {
		return a.ticks >= maxOpeningTicks || (requested || a.ticks >= improveTicks) &&
			!slices.ContainsFunc(slices.Collect(a.eachReplica), mover.IsOpening)
	}
	waits := func(m *move) bool { return m.automatic() && m.phase == waiting }
	return a.ticks-last.planned >= last.pause || last.version != a.image.PlacementVersion() ||
		last.balancing && (!maps.Equal(last.arrivals, a.options.Moves.Arrivals()) ||
			a.ticks > last.planned && !slices.ContainsFunc(a.moves.planned, waits))
}

// keepsImproving reports whether an automatic move goes on, and starts the backoff of one that has failed.
func (a *Actor) keepsImproving(m *move, replanning bool) bool {
	switch {
	case a.moves.pins.Partitions[m.name] || m.to.Offline() != nil || a.moves.settings.Cordons(m.to.Disk):
		return false
	case m.failure != nil || m.phase == waiting && m.obstacle != nil,
		m.phase == copying && m.progress.FallsBehind():
		ticks := min(max(2*a.moves.backoffs[m.name].ticks, minBackoff), maxBackoff)
		a.moves.backoffs[m.name] = moveBackoff{a.ticks + ticks, ticks}
		return false
	}
	return m.phase != waiting || !replanning
}

// improve returns the automatic moves that follow those which are running.
func (a *Actor) improve(l *layout) (moves []*move) {
	last, version := a.moves.improvement, a.image.PlacementVersion()
	requested := a.image.Balancing() == image.BalancingOnRequest
	next := improvement{planned: max(a.ticks, 1), version: version, arrivals: a.options.Moves.Arrivals()}
	next.pause = min(improveTicks+len(l.replicas)/replicasPerTick, maxImproveTicks)
	defer func() { a.moves.improvement = next }()
	if a.image.StateOf(a.options.NodeID) != image.Active || !a.spreads() {
		return nil
	}
	for _, planned := range l.Improve(maxImprovements, last.balancing || requested && version != last.version) {
		replica, to := l.replicas[planned.Replica], l.shards[planned.To]
		if a.moves.settings.Automatic || requested {
			m := newMove(replica)
			m.to, m.reason = to, planned.Reason
			moves = append(moves, m)
		} else {
			next.held = append(next.held, mover.Move{Replica: replica, To: to, Reason: planned.Reason})
		}
	}
	for _, m := range slices.Concat(moves, a.moves.planned) {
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
