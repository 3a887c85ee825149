package replicamanager

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/raftactor/health"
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

// leaderTracker keeps the table of leaders up to date from the reports of the local replicas and from the
// announcements of other nodes. waiters counts exactly the tracked partitions that are not ready.
type leaderTracker struct {
	cluster     *clusterView
	index       *groupIndex
	nextRefresh kit.Alarm   // sends refreshLeaders
	moved       kit.Address // see Options.Moved
	announcer   announcer
	waiters     leaderWaiters

	knownRoutes  map[int32]route
	refreshAfter time.Duration // current backoff of the refreshLeaders timer
}

// trackTopic starts tracking the leaders of a topic's partitions that are new or have a new Raft group.
// Their leaders may have been announced already.
func (lt *leaderTracker) trackTopic(c *kit.Context, topic *image.Topic) {
	before := lt.index.followed[topic.ID]
	lt.index.followed[topic.ID] = topic
	unready := 0
	for _, p := range topic.Partitions {
		old, known := before.Partition(p.Index)
		if known && old.Group == p.Group {
			continue
		}
		leader := int32(partition.NoLeader)
		if known {
			leader = lt.index.tracked[old.Group].leader
			if !lt.index.tracked[old.Group].ready {
				unready--
			}
			lt.forget(c, old.Group)
		}
		l := lt.index.leaders.Of(p.Group)
		tracked := &trackedPartition{topic: topic.ID, index: p.Index, ready: lt.cluster.served(l), leader: leader}
		lt.index.tracked[p.Group] = tracked
		if !tracked.ready {
			unready++
		}
		if l.Node != partition.NoLeader {
			lt.tellMoved(c, tracked, l)
		}
	}
	lt.waiters.topicAdded(topic.ID, unready)
	if unready > 0 {
		lt.scheduleRefresh(c)
	}
}

// onAwaitLeaders registers the request, without topics that were deleted since the caller read its image.
func (lt *leaderTracker) onAwaitLeaders(m AwaitLeaders) {
	if lt.cluster.image != nil && m.Last < lt.cluster.image.NextGroup() {
		m.Topics = slices.DeleteFunc(slices.Clone(m.Topics), func(id image.TopicID) bool {
			return lt.cluster.image.TopicByID(id) == nil
		})
	}
	lt.waiters.add(m)
}

// untrackTopic stops tracking the partitions of a deleted topic.
func (lt *leaderTracker) untrackTopic(c *kit.Context, id image.TopicID) {
	if topic := lt.index.followed[id]; topic != nil {
		delete(lt.index.followed, id)
		for _, p := range topic.Partitions {
			lt.forget(c, p.Group)
		}
	}
	lt.waiters.topicRemoved(id) // A request may wait for one that came and went between two images.
}

// forget drops the leadership of a group that does not belong to a partition any more.
func (lt *leaderTracker) forget(c *kit.Context, id wal.GroupID) {
	delete(lt.index.tracked, id)
	delete(lt.announcer.unannounced, id)
	delete(lt.announcer.repeats, id)
	c.Guard(func() { lt.index.leaders.Forget(id) })
}

// sweep drops the leaderships of deleted partitions, which late announcements may have added again.
func (lt *leaderTracker) sweep(c *kit.Context) {
	if lt.cluster.image == nil {
		return
	}
	for id := range lt.index.leaders.Each {
		if lt.index.tracked[id] == nil && id < lt.cluster.image.NextGroup() {
			c.Guard(func() { lt.index.leaders.Forget(id) })
		}
	}
}

// withdraw records that a node no longer leads a group, if the table says that it does.
func (lt *leaderTracker) withdraw(c *kit.Context, id wal.GroupID, node int32) {
	if l := lt.index.leaders.Of(id); l.Node == node {
		lt.learn(c, id, &partition.Leadership{Node: partition.NoLeader, Epoch: l.Epoch}, node)
	}
}

// learn stores the leader and ISR that node from reports for a group, unless the table has newer
// information. A change of this node's own leadership is queued for announcement.
func (lt *leaderTracker) learn(c *kit.Context, id wal.GroupID, next *partition.Leadership, from int32) {
	var before *partition.Leadership
	var changed bool
	c.Guard(func() { before, changed = lt.index.leaders.Learn(id, next, from) })
	if !changed {
		return
	}
	delay := announceAfter
	if tracked := lt.index.tracked[id]; tracked != nil {
		lt.recount(c, tracked, next)
		for _, event := range lt.cluster.isrEvents(lt.index.followed[tracked.topic], tracked, before, next) {
			c.Publish(event)
		}
		if next.Node != before.Node || next.Epoch != before.Epoch || next.Ready != before.Ready {
			lt.tellMoved(c, tracked, next)
		}
		if lt.waiters.unready[tracked.topic] >= manyLeaderless {
			delay = announceManyAfter
		}
	}
	mine := next.Node == lt.cluster.self || next.Node == partition.NoLeader && before.Node == lt.cluster.self
	if mine && lt.cluster.peers != nil && lt.announcer.add(id) {
		c.After(delay, announce{})
	}
}

// tellMoved publishes the current leader of a partition.
func (lt *leaderTracker) tellMoved(c *kit.Context, tracked *trackedPartition, l *partition.Leadership) {
	if lt.moved.IsZero() {
		return
	}
	changed := l.Ready && tracked.leader != partition.NoLeader && tracked.leader != l.Node
	from := tracked.leader
	if l.Ready {
		tracked.leader = l.Node
	}
	topic := lt.index.followed[tracked.topic]
	if changed && from != lt.cluster.self && c.Now().Sub(lt.cluster.linked[l.Node]).Abs() >= catchUpTime {
		c.Publish(lt.cluster.leaderChangeEvent(topic, tracked.index, from, l.Node))
	}
	lt.moved.Tell(Moved{Topic: topic.Name, Partition: tracked.index, Leadership: l, Changed: changed})
}

// recount updates the waiting requests when a partition gets or loses its leader.
func (lt *leaderTracker) recount(c *kit.Context, tracked *trackedPartition, l *partition.Leadership) {
	ready := lt.cluster.served(l)
	lt.waiters.led(tracked.topic, tracked.ready, ready)
	if tracked.ready = ready; !ready {
		lt.scheduleRefresh(c)
	}
}

// onUp sends a node the full list of partitions that are led here, since earlier announcements may not have
// arrived, and asks for its list, since the node may have sent that before this manager existed.
func (lt *leaderTracker) onUp(c *kit.Context, m link.Up) {
	lt.cluster.noteLink(c.Now(), m.Node, true)
	lt.cluster.linked[m.Node] = c.Now()
	lt.announcer.exchangeFullSyncs(m.Node)
	lt.announcer.syncIndirect()
	lt.recountLed(c, m.Node)
}

func (lt *leaderTracker) onDown(c *kit.Context, m link.Down) {
	lt.cluster.noteLink(c.Now(), m.Node, false)
	lt.announcer.syncIndirect()
	lt.recountLed(c, m.Node)
}

// route is the part of a node's health that decides how announcements reach it, and whether its leaders
// count. The zero value is that of a node for which the link alone decides.
type route struct {
	indirect, stalled, cannotDial bool
	via                           int32
}

// followRoutes treats a new route to a node like a link that has come up or gone down.
func (lt *leaderTracker) followRoutes(c *kit.Context, view *health.View) {
	for _, node := range view.Nodes {
		next := route{node.Reach == health.Indirect, node.Grade == health.Stalled, node.CannotDial, node.Via}
		if next == lt.knownRoutes[node.ID] {
			continue
		}
		lt.knownRoutes[node.ID] = next
		if node.ID != lt.cluster.self {
			lt.cluster.noteLink(c.Now(), node.ID, lt.cluster.routes.Runs(node.ID))
			lt.announcer.exchangeFullSyncs(node.ID)
		}
		lt.recountLed(c, node.ID)
	}
}

// scheduleRefresh arranges for a full sync from all nodes if a partition is still leaderless after a
// backoff. Announcements are not acknowledged, so a lost one would otherwise go unnoticed until the
// leadership changes again.
func (lt *leaderTracker) scheduleRefresh(c *kit.Context) {
	if lt.cluster.peers != nil && !lt.nextRefresh.IsSet() {
		lt.refreshAfter = refreshBackoff.Next(lt.refreshAfter)
		lt.nextRefresh.Set(c, lt.refreshAfter, refreshLeaders{})
	}
}

// refresh asks all nodes for a full sync if a partition has no leader, and reports whether that is so.
func (lt *leaderTracker) refresh() bool {
	if !lt.waiters.any() {
		lt.refreshAfter = 0
		return false
	}
	for _, node := range lt.cluster.peers.Nodes() {
		lt.announcer.requestFullSync(node)
	}
	return true
}

// recountLed updates the readiness of the partitions that a node leads, after a change of its link.
func (lt *leaderTracker) recountLed(c *kit.Context, node int32) {
	for _, id := range lt.index.ledBy(node) {
		if tracked := lt.index.tracked[id]; tracked != nil {
			lt.recount(c, tracked, lt.index.leaders.Of(id))
		}
	}
}

// onNoticed applies an announcement from another node. At the end of a full sync, the sender no longer
// leads any partition that it did not list: it lost those while it was disconnected or stopped.
func (lt *leaderTracker) onNoticed(c *kit.Context, m link.Noticed, neighbour int32) {
	received, err := decodeAnnouncement(m.Body)
	if err != nil {
		c.Log().Warn().Err(err).Int32("peer", m.From).Msg("cannot decode an announcement from another node")
		return
	}
	listed := lt.announcer.receive(m.From, neighbour, received)
	for _, change := range received.changes {
		lt.learn(c, change.group, change.leadership(m.From), m.From)
	}
	if listed != nil {
		for _, id := range lt.index.ledBy(m.From) {
			if _, told := listed[id]; !told {
				lt.withdraw(c, id, m.From)
			}
		}
	}
}
