package replicamanager

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/wal"
)

// announceAfter is how long leader and ISR changes are batched before they are announced: when a node
// fails, thousands of groups elect leaders within a few milliseconds.
const announceAfter = 2 * time.Millisecond

// While a topic has at least manyLeaderless partitions without a leader, many more changes are about to
// follow, and they are batched for announceManyAfter. Each announcement wakes every node of the cluster.
const (
	manyLeaderless    = 100
	announceManyAfter = 20 * time.Millisecond
)

// refreshBackoff paces the requests to other nodes for the leaders of leaderless partitions.
var refreshBackoff = backoff.Policy{Min: 250 * time.Millisecond, Max: 10 * time.Second}

// trackedPartition identifies the partition that a Raft group replicates.
type trackedPartition struct {
	topic   image.TopicID
	index   int32
	ready   bool    // whether it was last counted as having a ready leader
	leader  int32   // the node of the last ready leader, or partition.NoLeader
	lagging []int32 // the nodes that are known to have left the ISR
}

// trackTopic starts tracking the leaders of a topic's partitions that are new or have a new Raft group.
// Their leaders may have been announced already.
func (a *Actor) trackTopic(c *kit.Context, topic *image.Topic) {
	before := a.followed[topic.ID]
	a.followed[topic.ID] = topic
	unready := 0
	for _, p := range topic.Partitions {
		old, known := before.Partition(p.Index)
		if known && old.Group == p.Group {
			continue
		}
		leader := int32(partition.NoLeader)
		if known {
			leader = a.tracked[old.Group].leader
			if !a.tracked[old.Group].ready {
				unready--
			}
			a.forget(old.Group)
		}
		one := &trackedPartition{
			topic: topic.ID, index: p.Index, ready: a.served(a.options.Leaders.Of(p.Group)), leader: leader,
		}
		a.tracked[p.Group] = one
		if !one.ready {
			unready++
		}
		if known := a.options.Leaders.Of(p.Group); known.Node != partition.NoLeader {
			a.tellMoved(p.Group, known)
		}
	}
	a.leaderWaiters.topicAdded(topic.ID, unready)
	if unready > 0 {
		a.scheduleRefresh(c)
	}
}

// onAwaitLeaders registers the request, without topics that were deleted since the caller read its image.
func (a *Actor) onAwaitLeaders(m AwaitLeaders) {
	if a.image != nil && m.Last < a.image.NextGroup() {
		m.Topics = slices.DeleteFunc(slices.Clone(m.Topics), func(id image.TopicID) bool {
			return a.image.TopicByID(id) == nil
		})
	}
	a.leaderWaiters.add(m)
}

// untrackTopic stops tracking the partitions of a deleted topic.
func (a *Actor) untrackTopic(id image.TopicID) {
	if topic := a.followed[id]; topic != nil {
		delete(a.followed, id)
		for _, p := range topic.Partitions {
			a.forget(p.Group)
		}
	}
	a.leaderWaiters.topicRemoved(id) // A request may wait for one that came and went between two images.
}

// forget drops the leadership of a group that does not belong to a partition any more.
func (a *Actor) forget(id wal.GroupID) {
	delete(a.tracked, id)
	delete(a.unannounced, id)
	delete(a.repeats, id)
	a.guard(func() { a.options.Leaders.Forget(id) })
}

// sweepLeaders drops the leaderships of deleted partitions, which late announcements may have added again.
func (a *Actor) sweepLeaders() {
	if a.image == nil {
		return
	}
	for id := range a.options.Leaders.Each {
		if a.tracked[id] == nil && id < a.image.NextGroup() {
			a.guard(func() { a.options.Leaders.Forget(id) })
		}
	}
}

// local returns the replica of a group on this node, nil if there is none.
func (a *Actor) local(id wal.GroupID) *partition.Replica {
	if one := a.tracked[id]; one != nil {
		return a.options.Table.LookupID(one.topic, one.index)
	}
	return nil
}

// onLed handles a change of leader, ISR or membership that a local replica reports. When the leader shrinks
// or expands the ISR, this is where the new ISR enters the table of leaders and is queued for announcement
// to the other nodes. The controller takes no part.
func (a *Actor) onLed(c *kit.Context, m partition.Led) {
	one := a.hosting(m.Replica)
	if one == nil || one.state != serving {
		return
	}
	one.leadership, one.members = m.Replica.Leadership(), m.Replica.Members()
	a.learn(c, m.Replica.Group, one.leadership, a.options.NodeID)
	if p, current := a.assigned(m.Replica.Group); current == one {
		a.syncGroup(c, p, one)
	}
}

// withdrawLeadership records that this node no longer leads the partition of a replica that is being
// deleted.
func (a *Actor) withdrawLeadership(c *kit.Context, replica *partition.Replica) {
	if l := a.options.Leaders.Of(replica.Group); l.Node == a.options.NodeID {
		none := &partition.Leadership{Node: partition.NoLeader, Epoch: l.Epoch}
		a.learn(c, replica.Group, none, a.options.NodeID)
	}
}

// learn stores the leader and ISR that node from reports for a group, unless the table has newer
// information. A change of this node's own leadership is queued for announcement.
func (a *Actor) learn(c *kit.Context, id wal.GroupID, next *partition.Leadership, from int32) {
	var before *partition.Leadership
	var changed bool
	a.guard(func() { before, changed = a.options.Leaders.Learn(id, next, from) })
	if !changed {
		return
	}
	if a.recount(c, id, next); a.tracked[id] != nil {
		a.publishISRChange(a.tracked[id], before, next)
	}
	if next.Node != before.Node || next.Epoch != before.Epoch || next.Ready != before.Ready {
		a.tellMoved(id, next)
	}
	mine := next.Node == a.options.NodeID || next.Node == partition.NoLeader && before.Node == a.options.NodeID
	if !mine || a.options.Peers == nil {
		return
	}
	if len(a.unannounced) == 0 {
		a.timers.After(c, a.announceDelay(id), announce{})
	}
	a.unannounced[id] = struct{}{}
	a.repeats[id] = announcementRepeats
}

// announceDelay returns how long a batch that begins with a change of this group stays open.
func (a *Actor) announceDelay(id wal.GroupID) time.Duration {
	if one := a.tracked[id]; one != nil && a.leaderWaiters.unready[one.topic] >= manyLeaderless {
		return announceManyAfter
	}
	return announceAfter
}

// tellMoved publishes the current leader of a partition.
func (a *Actor) tellMoved(id wal.GroupID, l *partition.Leadership) {
	one := a.tracked[id]
	if one == nil || a.options.Moved.IsZero() {
		return
	}
	changed := l.Ready && one.leader != partition.NoLeader && one.leader != l.Node
	from := one.leader
	if l.Ready {
		one.leader = l.Node
	}
	if topic := a.followed[one.topic]; topic != nil {
		if changed {
			a.publishLeaderChange(topic, one.index, from, l.Node)
		}
		a.options.Moved.Tell(Moved{Topic: topic.Name, Partition: one.index, Leadership: l, Changed: changed})
	}
}

// recount updates the waiting requests when a partition gets or loses its leader.
func (a *Actor) recount(c *kit.Context, id wal.GroupID, l *partition.Leadership) {
	one := a.tracked[id]
	if one == nil {
		return
	}
	was := one.ready
	one.ready = a.served(l)
	a.leaderWaiters.led(one.topic, was, one.ready)
	if !one.ready {
		a.scheduleRefresh(c)
	}
}

// served reports whether a partition has a leader that accepts appends, on a node that serves clients.
func (a *Actor) served(l *partition.Leadership) bool { return l.Ready && a.routes().Serves(l.Node) }

func (a *Actor) alive(node int32) bool {
	return node == a.options.NodeID || a.options.Peers != nil && a.options.Peers.Alive(node)
}

// canLead reports whether another node is linked, serves clients and is not shutting down. Preferred leader
// election must not move leadership back to a node that is transferring its leaderships away.
func (a *Actor) canLead(node int32) bool {
	return a.alive(node) && a.routes().Serves(node) && !a.options.Peers.Leaving(node)
}

// onAnnounce sends the batched changes to all nodes. A node that is down gets a full sync when it is back.
func (a *Actor) onAnnounce() {
	changes := make([]leadershipChange, 0, len(a.unannounced))
	for id := range kit.InOrder(a.unannounced) {
		if change, tell := changeOf(id, a.options.Leaders.Of(id), a.options.NodeID); tell {
			changes = append(changes, change)
		}
	}
	clear(a.unannounced)
	for _, body := range encodeAll(changes, false) {
		for _, node := range a.options.Peers.Nodes() {
			a.sendAnnouncement(node, body)
		}
	}
}

// onUp sends a node the full list of partitions that are led here, since earlier announcements may not have
// arrived, and asks for its list, since the node may have sent that before this manager existed.
func (a *Actor) onUp(c *kit.Context, m link.Up) {
	a.links.Note(m.Node, true)
	a.noteLink(c, m.Node, true)
	if a.linked == nil {
		a.linked = map[int32]time.Time{}
	}
	a.linked[m.Node] = c.Now()
	a.exchangeFullSyncs(m.Node)
	a.syncIndirect()
	a.recountLed(c, m.Node)
}

func (a *Actor) onDown(c *kit.Context, m link.Down) {
	a.links.Note(m.Node, false)
	a.noteLink(c, m.Node, false)
	a.syncIndirect()
	a.recountLed(c, m.Node)
}

// sendFullSync sends a node the list of all partitions that this node leads.
func (a *Actor) sendFullSync(node int32) {
	var changes []leadershipChange
	for _, id := range a.ledBy(a.options.NodeID) {
		if change, tell := changeOf(id, a.options.Leaders.Of(id), a.options.NodeID); tell && change.leads {
			changes = append(changes, change)
		}
	}
	for _, body := range encodeAll(changes, true) {
		a.sendAnnouncement(node, body)
	}
}

// requestFullSync asks a node for the list of all partitions that it leads.
func (a *Actor) requestFullSync(node int32) {
	request := announcement{ask: true}
	a.sendAnnouncement(node, request.encode())
}

// scheduleRefresh arranges for a full sync from all nodes if a partition is still leaderless after a
// backoff. Announcements are not acknowledged, so a lost one would otherwise go unnoticed until the
// leadership changes again.
func (a *Actor) scheduleRefresh(c *kit.Context) {
	if a.options.Peers != nil && !a.timers.Runs(refreshLeaders{}) {
		a.refreshAfter = refreshBackoff.Next(a.refreshAfter)
		a.timers.After(c, a.refreshAfter, refreshLeaders{})
	}
}

func (a *Actor) onRefreshLeaders(c *kit.Context) {
	if !a.leaderWaiters.any() {
		a.refreshAfter = 0
		return
	}
	for _, node := range a.options.Peers.Nodes() {
		a.requestFullSync(node)
	}
	a.scheduleQuorumCheck(c)
	a.scheduleRefresh(c)
}

// recountLed updates the readiness of the partitions that a node leads, after its link went down or came
// up.
func (a *Actor) recountLed(c *kit.Context, node int32) {
	for _, id := range a.ledBy(node) {
		a.recount(c, id, a.options.Leaders.Of(id))
	}
}

// onNoticed applies an announcement from another node. At the end of a full sync, the sender no longer
// leads any partition that it did not list: it lost those while it was disconnected or stopped.
func (a *Actor) onNoticed(c *kit.Context, m link.Noticed, neighbour int32) {
	received, err := decodeAnnouncement(m.Body)
	if err != nil {
		c.Log().Warn().Err(err).Int32("peer", m.From).Msg("cannot decode an announcement from another node")
		return
	}
	a.notePath(m.From, neighbour)
	if received.ask {
		a.sendFullSync(m.From)
	}
	if received.first {
		a.fullSyncs[m.From] = make(map[wal.GroupID]struct{}, len(received.changes))
	}
	fullSync := a.fullSyncs[m.From]
	for i := range received.changes {
		change := &received.changes[i]
		if fullSync != nil {
			fullSync[change.group] = struct{}{}
		}
		a.learn(c, change.group, change.leadership(m.From), m.From)
	}
	if received.last && fullSync != nil {
		delete(a.fullSyncs, m.From)
		a.dropUnmentioned(c, m.From, fullSync)
	}
}

func (a *Actor) dropUnmentioned(c *kit.Context, node int32, mentioned map[wal.GroupID]struct{}) {
	for _, id := range a.ledBy(node) {
		if _, told := mentioned[id]; !told {
			epoch := a.options.Leaders.Of(id).Epoch
			a.learn(c, id, &partition.Leadership{Node: partition.NoLeader, Epoch: epoch}, node)
		}
	}
}
