package replicamanager

import (
	"slices"
	"strconv"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
)

// hostedState says what the actor of a replica has been told to do.
//
//	state         the actor                           when it has stopped
//	serving       runs the replica                    it is rebuilt
//	pausing       stops for a move to another shard   the move goes on; the replica has stayed in the table
//	handingOver   stops, and keeps the log            the replica of the new Raft group adopts the log
//	deleting      stops, and removes the files        the next replica or witness of that name starts
//	deletingNext  stops as in pausing                 another actor is built for deleting
//
//	from          event                               to
//	serving       the copy on another shard is ready  pausing
//	serving       the replica leaves the table        deleting, or handingOver if its log is adopted
//	pausing       the replica leaves the table        deletingNext, or handingOver if its log is adopted
//	handingOver   the adopting replica is dropped     deleting
//	deletingNext  the actor has stopped               deleting
//
// An actor can fail in each state. It is then rebuilt for that state, after a backoff.
type hostedState uint8

const (
	serving hostedState = iota
	pausing
	handingOver
	deleting
	deletingNext
)

// hosted is the state of one replica on this node.
type hosted struct {
	replica  *partition.Replica
	state    hostedState
	child    kit.Address // zero while an older actor of the same name is stopping
	failed   bool        // the actor has failed and is not rebuilt yet
	restarts kit.Restarts

	want       group.Want            // target membership of the group
	leadership *partition.Leadership // as of the last partition.Led
	members    *group.MembersChanged
	queued     bool              // the group is in Actor.transferQueue
	leavingFor int               // in scans; see resyncReplicas
	validated  uint64            // the last term in which this replica, as the leader, has passed a read barrier
	released   []image.ReplicaID // dismissed witnesses whose removal from the group a quorum has confirmed
}

// deletion returns the message that stops the actor in a state other than serving.
func (h *hosted) deletion() partition.Delete {
	return partition.Delete{Yield: h.state == pausing || h.state == handingOver}
}

// stop tells the actor to stop as state says.
func (h *hosted) stop(state hostedState) {
	h.state = state
	h.child.Tell(h.deletion())
}

// host creates and deletes the local replicas of a topic to match the image.
func (a *Actor) host(c *kit.Context, topic *image.Topic) {
	a.reconcileWitnesses(c, topic, topic.Partitions...)
	gone := a.updateTable(c, topic, topic.Partitions)
	a.configure(topic)
	a.trackTopic(c, topic)
	a.updateActors(c, topic.ID, topic.Partitions, gone)
}

// updateTable publishes the local replicas of some partitions, and returns the replicas that it has dropped.
// Replicas that are already in the table keep their handle, since connections and a running group use it. If
// the replica id has changed, the old replica is deleted with its data, and the new one replicates the whole
// log from the others. A replica that has moved to another shard gets a new handle.
func (a *Actor) updateTable(
	c *kit.Context, topic *image.Topic, partitions []image.Partition,
) (gone []*partition.Replica) {
	known, mine := a.options.Table.TopicByID(topic.ID), a.registered()
	differs := func(p image.Partition) bool { return mine && !a.matches(known.Replica(p.Index), p) }
	complete := known != nil && len(known.Replicas) == len(topic.Partitions)
	if complete && !slices.ContainsFunc(partitions, differs) {
		return nil
	}
	next := &partition.Topic{Name: topic.Name, ID: topic.ID}
	next.Replicas = make([]*partition.Replica, len(topic.Partitions))
	if known != nil {
		copy(next.Replicas, known.Replicas)
	}
	config := a.options.Configure(a.image, topic)
	added := false
	var moved []*partition.Replica
	for _, p := range partitions {
		if !differs(p) {
			continue
		}
		old := known.Replica(p.Index)
		if next.Replicas[p.Index] = nil; old != nil && a.isAssigned(old, p) {
			moved = append(moved, old)
		} else if old != nil {
			gone = append(gone, old)
		}
		if id, here := p.ReplicaOn(a.options.NodeID); here && !a.witnessStays(topic.ID, p) {
			fresh := a.newReplica(c, topic, p, id, config)
			fresh.Reopens = old != nil && old.Log() != nil && fresh.Succeeds(old)
			next.Replicas[p.Index], added = fresh, true
		}
	}
	if added && !a.savePlaces(c) {
		return nil
	}
	a.guard(func() { a.options.Table.Put(next) })
	for _, old := range moved {
		a.forgetMove(c, old)
	}
	return gone
}

// matches reports whether replica, which may be nil, is what a partition assigns to this node, and is on the
// right shard.
func (a *Actor) matches(replica *partition.Replica, p image.Partition) bool {
	return a.isAssigned(replica, p) && (replica == nil || !a.hasMoved(replica))
}

func (a *Actor) isAssigned(replica *partition.Replica, p image.Partition) bool {
	id, here := p.ReplicaOn(a.options.NodeID)
	if replica == nil {
		return !here
	}
	return here && replica.Group == p.Group && replica.ID == uint64(id)
}

// updateActors deletes the replicas that are gone, and runs those that the table has for some partitions.
func (a *Actor) updateActors(
	c *kit.Context, topic image.TopicID, partitions []image.Partition, gone []*partition.Replica,
) {
	for _, replica := range gone {
		a.retire(c, replica)
	}
	known, mine := a.options.Table.TopicByID(topic), a.registered()
	for _, p := range partitions {
		if replica := known.Replica(p.Index); replica != nil && mine && a.matches(replica, p) {
			a.ensureHosted(c, p, replica)
		}
	}
}

// registered reports whether the image knows this node with the data directory that it has.
func (a *Actor) registered() bool {
	broker := a.image.Broker(a.options.NodeID)
	return a.options.Directory == [16]byte{} || broker != nil && broker.Directory == a.options.Directory
}

// newReplica returns the handle of a new replica. An initial voter of the group is given the list of all
// initial voters. A replica that is added later starts without knowing any member.
func (a *Actor) newReplica(c *kit.Context, topic *image.Topic, p image.Partition, id image.ReplicaID,
	config *partition.Config,
) *partition.Replica {
	replica := partition.NewReplica(topic.Name, topic.ID, p.Index, p.Group, config)
	replica.ID, replica.Replicated = uint64(id), len(p.Brokers()) > 1
	replica.Former, replica.FirstTerm, replica.BaseTerm = p.Former, p.FirstTerm(), p.BaseTerm
	if partition.SetTruncation(replica, p); p.Skips {
		partition.SkipFormer(replica, p)
	}
	if id.Founder() {
		replica.Voters, replica.Preferred = raftIDs(p.Founders), uint64(p.Preferred())
	}
	a.on(a.place(topic, p, id)).PlaceOn(replica)
	replica.Core = a.options.Raft.Child("group-" + replica.Name())
	replica.Waiters = byName(c).Child(childName(topic.Name, p.Index))
	return replica
}

// byName returns an address that resolves to whichever incarnation of the manager is running. Replica
// handles and Raft groups outlive this incarnation, whose own address is dead after a restart.
func byName(c *kit.Context) kit.Address {
	if parent := c.Parent(); !parent.IsZero() {
		return parent.Child(c.Self().Name())
	}
	return c.Self() // an actor at the top is not rebuilt
}

// ensureHosted starts the actor of a replica if necessary, and sends the Raft group its target membership.
func (a *Actor) ensureHosted(c *kit.Context, p image.Partition, replica *partition.Replica) {
	one := a.hosting(replica)
	if one == nil && a.holdsBack(replica) {
		return
	}
	if one == nil {
		a.takeOverLeftover(replica)
		one = &hosted{replica: replica, want: targetMembers(p, 0), restarts: partitionRestarts}
		a.start(c, one)
	}
	a.syncGroup(c, p, one)
}

// hosting returns the state of a replica, nil if it is not hosted.
func (a *Actor) hosting(replica *partition.Replica) *hosted {
	name := childName(replica.Topic, replica.Partition)
	for _, one := range []*hosted{a.names[name], a.stash[name]} {
		if one != nil && one.replica == replica {
			return one
		}
	}
	return nil
}

// start spawns the actor of a replica. If an older actor of the same name still runs, the start is
// postponed until it has stopped, because both use the same directory.
func (a *Actor) start(c *kit.Context, one *hosted) {
	name := childName(one.replica.Topic, one.replica.Partition)
	if older := a.names[name]; older != nil {
		a.stash[name] = one
		return
	}
	a.names[name] = one
	a.spawn(c, name, one)
}

// spawn builds the actor of a replica.
func (a *Actor) spawn(c *kit.Context, name string, one *hosted) {
	one.failed = false
	options := a.on(partition.ShardOf(one.replica))
	if one.state != serving {
		one.child = c.Spawn(name, partition.DeletionSpec(one.replica, options, one.deletion()))
		return
	}
	one.child = c.Spawn(name, partition.Spec(one.replica, options))
	if one.replica.Want() != nil || one.lacksTarget() {
		one.child.Tell(partition.SetMembers{Want: one.want})
	}
}

// remove deletes the replicas of a topic that is gone and takes it out of the tables at once.
func (a *Actor) remove(c *kit.Context, id image.TopicID) {
	a.untrackTopic(id)
	a.stopWitnessesOf(c, id)
	topic := a.options.Table.TopicByID(id)
	if topic == nil {
		return
	}
	a.guard(func() { a.options.Table.Drop(topic) })
	for _, replica := range topic.Replicas {
		if replica != nil {
			a.retire(c, replica)
		}
	}
}

// retire deletes a replica that is no longer assigned to this node. Its log is kept if the replica of a new
// Raft group adopts it. A replica hosted by an earlier incarnation of the manager gets an actor just for
// the deletion.
func (a *Actor) retire(c *kit.Context, replica *partition.Replica) {
	name := childName(replica.Topic, replica.Partition)
	next := a.options.Table.LookupID(replica.TopicID, replica.Partition)
	keepLog := next != nil && next.Succeeds(replica)
	if a.forgetMove(c, replica); !keepLog {
		a.dropRequest(replica.Name())
		delete(a.moves.backoffs, replica.Name())
	}
	if next == nil {
		a.moves.pins.set(false, replica.Name())
	}
	state, afterPause := deleting, deletingNext
	if keepLog {
		state, afterPause = handingOver, handingOver
	}
	if one := a.stash[name]; one != nil && one.replica == replica {
		delete(a.stash, name)
		if older := a.names[name]; older.state == handingOver && !keepLog {
			older.stop(deleting)
		}
		return
	}
	switch one := a.names[name]; {
	case one == nil:
		a.start(c, &hosted{replica: replica, state: state, restarts: partitionRestarts})
	case one.replica == replica && one.state == serving:
		one.stop(state)
	case one.replica == replica && one.state == pausing:
		one.state = afterPause
	}
	a.withdrawLeadership(c, replica)
}

// configure publishes the effective configuration of a topic to its replicas.
func (a *Actor) configure(topic *image.Topic) {
	if known := a.options.Table.TopicByID(topic.ID); known != nil {
		a.guard(func() {
			config := a.options.Configure(a.image, topic)
			for _, replica := range known.Replicas {
				if replica != nil {
					replica.Reconfigure(config)
				}
			}
		})
	}
}

func (a *Actor) onChildFailed(c *kit.Context, m kit.ChildFailed) {
	a.onMoverFailed(c, m.Who.Name())
	if child := a.names[m.Who.Name()]; child != nil {
		child.failed = true
	}
}

// onTerminated starts a replica that waited for the name of the stopped child, restarts a child that
// failed, or subscribes again if the metadata actor has stopped.
func (a *Actor) onTerminated(c *kit.Context, m kit.Terminated) {
	if m.Who.Equal(a.options.Metadata) {
		a.timers.After(c, resubscribeAfter, resubscribe{})
		return
	}
	name := m.Who.Name()
	if name == nameCleaner {
		wait, _ := a.cleaning.Failed(c.Now()) // without a limit there is always a wait
		a.timers.After(c, wait, clean{})
		return
	}
	one := a.names[name]
	if a.onMoverTerminated(c, name) || one == nil {
		return
	}
	if one.failed || one.state == serving || one.state == deletingNext {
		if one.state == deletingNext {
			one.state = deleting
		}
		wait, _ := one.restarts.Failed(c.Now()) // There is no limit. The Raft group keeps running meanwhile.
		a.timers.After(c, wait, rebuild{one})
		return
	}
	delete(a.names, name)
	if one.state == pausing {
		a.onSourceStopped(c, one)
		return
	}
	if next := a.stash[name]; next != nil {
		delete(a.stash, name)
		a.start(c, next)
		return
	}
	topic := a.image.TopicByID(one.replica.TopicID)
	if p, found := topic.Partition(one.replica.Partition); found {
		a.reconcileWitnesses(c, topic, p)
	}
}

// onRebuild respawns the actor of a replica after its backoff. If the replica was deleted meanwhile, the
// new actor completes the deletion.
func (a *Actor) onRebuild(c *kit.Context, m rebuild) {
	name := childName(m.one.replica.Topic, m.one.replica.Partition)
	if a.names[name] == m.one {
		a.spawn(c, name, m.one)
	}
}

// onDeleted logs a failure to remove a replica's files. The actor of the replica stops by itself.
func (a *Actor) onDeleted(c *kit.Context, m partition.Deleted) {
	if m.Err != nil {
		c.Log().Warn().Err(m.Err).Str("topic", m.Replica.Topic).Int32("partition", m.Replica.Partition).
			Msg("cannot remove the files of a deleted partition")
		return
	}
	a.release(m.Replica.Group)
}

// partitionRestarts is the restart backoff of a replica's actor.
var partitionRestarts = kit.Restarts{
	Limit: kit.NoLimit, Within: 30 * time.Second, Min: 10 * time.Millisecond, Max: time.Second,
}

func childName(topic string, index int32) string { return "partition-" + directoryName(topic, index) }

// directoryName returns what partition.Replica.Name does.
func directoryName(topic string, index int32) string { return topic + "-" + strconv.Itoa(int(index)) }
