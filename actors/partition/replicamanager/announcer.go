package replicamanager

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/wal"
)

// announcementRepeats is at how many scans a change is announced again. A node that has missed it may still
// know a former leader, and would never ask.
const announcementRepeats = 2

// announcer decides what the other nodes are told about the leaderships of this node, and follows the full
// syncs that they send. Each change is sent at least once, and a node whose announcements may have been lost
// or reordered is asked for a full sync. The announcer has no timers, and changes no leadership.
type announcer struct {
	cluster *clusterView
	index   *groupIndex

	unannounced map[wal.GroupID]struct{}           // groups whose leadership is yet to be announced
	repeats     map[wal.GroupID]int                // how often a leadership is yet to be announced again
	fullSyncs   map[int32]map[wal.GroupID]struct{} // by node: groups in its full sync so far
	paths       map[int32]int32                    // by node: the neighbour that delivered its last announcement
}

// add puts a group into the next batch, and reports whether that begins a batch.
func (an *announcer) add(id wal.GroupID) (first bool) {
	first = len(an.unannounced) == 0
	an.unannounced[id], an.repeats[id] = struct{}{}, announcementRepeats
	return first
}

// flush sends the batched changes to all nodes. A node that is down gets a full sync when it is back.
func (an *announcer) flush() {
	changes := make([]leadershipChange, 0, len(an.unannounced))
	for id := range kit.InOrder(an.unannounced) {
		if change, tell := changeOf(id, an.index.leaders.Of(id), an.cluster.self); tell {
			changes = append(changes, change)
		}
	}
	clear(an.unannounced)
	for _, body := range encodeAll(changes, false) {
		for _, node := range an.cluster.peers.Nodes() {
			an.send(node, body)
		}
	}
}

func (an *announcer) repeat() {
	for id := range an.repeats {
		an.unannounced[id] = struct{}{}
		if an.repeats[id]--; an.repeats[id] == 0 {
			delete(an.repeats, id)
		}
	}
	an.flush()
}

// sendFullSync sends a node the list of all partitions that this node leads.
func (an *announcer) sendFullSync(node int32) {
	var changes []leadershipChange
	for _, id := range an.index.ledBy(an.cluster.self) {
		if change, tell := changeOf(id, an.index.leaders.Of(id), an.cluster.self); tell && change.leads {
			changes = append(changes, change)
		}
	}
	for _, body := range encodeAll(changes, true) {
		an.send(node, body)
	}
}

// requestFullSync asks a node for the list of all partitions that it leads.
func (an *announcer) requestFullSync(node int32) {
	request := announcement{ask: true}
	an.send(node, request.encode())
}

func (an *announcer) send(node int32, body []byte) {
	an.cluster.routes.Link(node).Tell(link.Notice{Service: link.ServiceLeaders, Body: body})
}

func (an *announcer) exchangeFullSyncs(node int32) {
	an.sendFullSync(node)
	an.requestFullSync(node)
}

// syncIndirect makes up for the announcements that were lost on their way through a third node. It runs when
// a link of this node changes, and periodically, because no event reports the links of the third node.
func (an *announcer) syncIndirect() {
	for _, node := range an.cluster.routes.View().Nodes {
		if node.Reach == health.Indirect {
			an.exchangeFullSyncs(node.ID)
		}
	}
}

// receive follows an announcement of a node that a neighbour has delivered. At the end of a full sync, it
// returns all groups that the sync has listed. Otherwise it returns nil.
//
// An announcement that takes another path than the last may be older than that. It cannot lower an epoch, but
// may bring an outdated ISR, or the end of another full sync than the one in progress. So a new full sync
// follows.
func (an *announcer) receive(node, neighbour int32, received *announcement) map[wal.GroupID]struct{} {
	if last, known := an.paths[node]; known && last != neighbour {
		delete(an.fullSyncs, node)
		an.requestFullSync(node)
	}
	an.paths[node] = neighbour
	if received.ask {
		an.sendFullSync(node)
	}
	if received.first {
		an.fullSyncs[node] = make(map[wal.GroupID]struct{}, len(received.changes))
	}
	listed := an.fullSyncs[node]
	for i := 0; listed != nil && i < len(received.changes); i++ {
		listed[received.changes[i].group] = struct{}{}
	}
	if !received.last {
		return nil
	}
	delete(an.fullSyncs, node)
	return listed
}
