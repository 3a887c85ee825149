package reconciler

import (
	"math"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/storage/wal"
)

// trafficWindow is the time constant of the moving average of the traffic. A burst that is much shorter moves
// no leader.
const trafficWindow = 10 * time.Minute

// usage is what the controller knows of the sizes and the traffic. It is independent of the actor.
type usage struct {
	nodes            map[int32]*nodeUsage // those that answered the last poll
	groups           map[wal.GroupID]groupUsage
	complete         bool          // a poll has ended
	placementVersion uint64        // of the image when that poll began
	polled           time.Time     // when it began
	observed         time.Duration // how long the traffic has been measured
	seconds          float64       // observed, with the same decay as groupUsage.served

	poll *poll  // nil if none is in progress
	told Report // what the last poll has sent to the nodes
}

type groupUsage struct {
	bytes, swing int64
	served       float64 // a sum of bytes that decays with trafficWindow
	places       []placement.Place
}

// poll is one collection of the usage of all nodes.
type poll struct {
	began            time.Time
	placementVersion uint64
	pending          map[uint64]int32 // nodes by the token of their call
	answers          map[int32]*nodeUsage
	arrivals         map[int32]placement.Arrivals // that it announces
	held             *heldPlan                    // nil unless a plan waits for that
}

// heldPlan is a plan whose moves start when their nodes know of them.
type heldPlan struct {
	placement.Plan
	image *image.Image
}

// hasAnnounced reports whether the nodes know of some arrivals.
func (u *usage) hasAnnounced(arrivals map[int32]placement.Arrivals) bool {
	for id, ofNode := range arrivals {
		if u.nodes[id] == nil {
			return false
		}
		for group, arrival := range ofNode {
			known, is := u.nodes[id].arrivals[group]
			if !is || arrival.Disk != "" && arrival.Disk != known.Disk {
				return false
			}
		}
	}
	return true
}

// endPoll replaces the usage with the answers of the poll in progress.
func (u *usage) endPoll() {
	var elapsed time.Duration
	if u.complete { // a step of the clock must not distort the average
		elapsed = min(max(u.poll.began.Sub(u.polled), 0), maxWhileSteady+time.Minute)
	}
	decay := math.Exp(-elapsed.Seconds() / trafficWindow.Seconds())
	groups, served := make(map[wal.GroupID]groupUsage, len(u.groups)), make(map[wal.GroupID]int64)
	for id, node := range u.poll.answers {
		node.arrivals = u.poll.arrivals[id]
		for group, arrival := range node.arrivals { // The node creates these replicas on the reserved disks.
			if at := node.diskAt(arrival.Disk); at > 0 && node.Replicas != nil && node.Replicas[group].Disk == 0 {
				node.Replicas[group] = replicaUsage{Disk: at}
			}
		}
		for group, replica := range node.Replicas {
			if before := u.nodes[id]; before != nil && replica.Served > before.Replicas[group].Served {
				served[group] += replica.Served - before.Replicas[group].Served
			}
			one := groups[group]
			if place, known := node.placeOf(id, replica); known {
				one.places = append(one.places, place)
			}
			groups[group] = groupUsage{
				bytes: max(one.bytes, replica.Bytes), swing: max(one.swing, replica.Swing),
				served: u.groups[group].served*decay + float64(served[group]), places: one.places,
			}
		}
	}
	for _, node := range u.poll.answers {
		node.discountOpening(groups)
	}
	u.observed, u.seconds = u.observed+elapsed, u.seconds*decay+elapsed.Seconds()
	u.nodes, u.groups, u.complete = u.poll.answers, groups, true
	u.placementVersion, u.polled, u.poll = u.poll.placementVersion, u.poll.began, nil
}

// load returns the size and the traffic of a partition.
func (u *usage) load(group wal.GroupID) placement.Load {
	one := u.groups[group]
	return placement.Load{
		Bytes: one.bytes, Swing: one.swing, Traffic: int64(one.served / max(u.seconds, 1)), Places: one.places,
	}
}

// missing returns how many bytes of a partition a node has yet to copy.
func (u *usage) missing(group wal.GroupID, node int32) int64 {
	if reported := u.nodes[node]; reported != nil {
		return u.groups[group].bytes - reported.Replicas[group].Bytes
	}
	return u.groups[group].bytes
}
