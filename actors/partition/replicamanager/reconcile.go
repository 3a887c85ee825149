package replicamanager

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor"
)

// onStarted subscribes to the image and to the links; everything else follows from that.
func (a *Actor) onStarted(c *kit.Context) {
	a.connect(c)
	c.Every(tickInterval, tick{})
	a.requests.load(c)
	c.Follow(a.options.Metadata, metadata.Subscribe{Who: c.Self()})
	a.retention.suspension = a.options.Suspension
	c.Every(a.options.RetentionInterval, sweep{})
	if a.options.EraseAfter > 0 {
		c.Every(min(max(a.options.EraseAfter/4, minFolderSweep), maxFolderSweep), sweepFolders{})
	}
	a.spawnCleaner(c)
	if a.options.Peers != nil {
		a.options.Raft.Tell(raftactor.Subscribe{Who: c.Self()})
		c.Every(a.options.BalanceInterval, balance{})
	}
}

// onImageChanged makes this node follow the image.
func (a *Actor) onImageChanged(c *kit.Context, m metadata.ImageChanged) {
	isFirst := a.cluster.image == nil
	adopted, whole := a.cluster.follow(m)
	if !adopted {
		return
	}
	if !isFirst {
		a.requests.releasePins(m.Events)
	}
	if whole {
		a.reconcile(c)
	} else {
		for _, event := range m.Events {
			a.onEvent(c, event)
		}
	}
	if m.CaughtUp && !a.strays.cleared {
		a.strays.cleared = true
		if a.cluster.image.ClusterID() != "" { // Without a cluster the image has no topics.
			a.strays.clearAll(c)
			a.reviewMoves(c)
		}
	}
}

// reconcile compares the whole image with the local replicas. It is used when events have been missed, as
// after a start of this actor.
func (a *Actor) reconcile(c *kit.Context) {
	gone := make(map[image.TopicID]struct{})
	for topic := range a.options.Table.Each {
		gone[topic.ID] = struct{}{}
	}
	for id := range a.index.followed {
		gone[id] = struct{}{}
	}
	for topic := range a.cluster.image.Topics() {
		delete(gone, topic.ID)
	}
	for id := range kit.InOrderOf(gone, image.TopicID.Compare) {
		a.remove(c, id)
	}
	for topic := range a.cluster.image.Topics() {
		a.follow(c, topic.ID)
	}
	a.tracker.waiters.seen(a.cluster.image)
}

// onEvent finds the topics that an event concerns. Their current state is in the image, which may be newer.
func (a *Actor) onEvent(c *kit.Context, event image.Event) {
	switch e := event.(type) {
	case image.TopicCreated:
		a.follow(c, e.Topic.ID)
	case image.PartitionsCreated:
		a.follow(c, e.Topic.ID)
	case image.TopicDeleted:
		a.follow(c, e.Topic.ID)
	case image.PartitionsReassigned:
		a.followPartitions(c, e.Topic.ID, e.Partitions...)
	case image.ReassignmentCompleted:
		a.followPartitions(c, e.Topic.ID, e.Partition)
	case image.BrokerRegistered:
		a.onBrokerRegistered(c, e)
		if e.Previous == nil { // The default of min.insync.replicas depends on the number of brokers.
			a.configureAll(c)
		}
	case image.PlacementAltered:
		a.balancer.checkAll(c)
		a.reviewMoves(c)
	case image.TopicConfigured:
		a.configure(c, e.Topic)
	case image.BrokerConfigured, image.BrokerUnregistered:
		a.configureAll(c)
		a.reviewMoves(c)
		if a.cluster.avoidsLeading(a.options.NodeID) {
			a.balancer.checkAll(c)
		}
	}
}

func (a *Actor) configureAll(c *kit.Context) {
	if a.cluster.image == nil {
		return
	}
	for topic := range a.cluster.image.Topics() {
		a.configure(c, topic)
	}
}

// onBrokerRegistered reconciles the topics in which a broker that lost its disk has got new replica ids. If
// this node has registered with a new directory, it reconciles everything, because it could host nothing
// until now.
func (a *Actor) onBrokerRegistered(c *kit.Context, e image.BrokerRegistered) {
	if e.Broker.ID == a.options.NodeID && (e.Previous == nil || e.Previous.Directory != e.Broker.Directory) {
		a.reconcile(c)
		return
	}
	for _, topic := range e.Topics {
		a.follow(c, topic.ID)
	}
	if len(e.Topics) > 0 {
		a.recovery.scheduleCheck(c) // the lost disk may have cost partitions their quorum
	}
}

// followPartitions brings the replicas of some partitions in line with the image. It follows the whole topic
// if that is gone, or if one of the partitions has a new Raft group.
func (a *Actor) followPartitions(c *kit.Context, id image.TopicID, indexes ...int32) {
	topic := a.cluster.image.TopicByID(id)
	var partitions []image.Partition
	for _, index := range indexes {
		p, found := topic.Partition(index)
		if !found || a.index.tracked[p.Group] == nil {
			a.follow(c, id)
			return
		}
		partitions = append(partitions, p)
	}
	if len(partitions) > 0 {
		a.witnesses.reconcile(c, topic, partitions...)
		a.updateActors(c, id, partitions, a.updateTable(c, topic, partitions))
	}
	for _, p := range partitions {
		if p.Epoch != 0 && !p.Pinned { // A format without epochs does not mark the changes of clients.
			a.balancer.check(c, p, a.index.local(p.Group))
		}
	}
}

// follow creates and deletes the local replicas of a topic to match the image.
func (a *Actor) follow(c *kit.Context, id image.TopicID) {
	topic := a.cluster.image.TopicByID(id)
	if topic == nil {
		a.remove(c, id)
		return
	}
	a.witnesses.reconcile(c, topic, topic.Partitions...)
	gone := a.updateTable(c, topic, topic.Partitions)
	a.configure(c, topic)
	a.tracker.trackTopic(c, topic)
	a.updateActors(c, id, topic.Partitions, gone)
}

func (a *Actor) onPlaceAgain(c *kit.Context) {
	if a.places.save(c) {
		a.reconcile(c)
	}
}
