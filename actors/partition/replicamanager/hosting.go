package replicamanager

import (
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor"
)

// updateTable publishes the local replicas of some partitions, and returns the replicas that it has dropped.
// Replicas that are already in the table keep their handle, since connections and a running group use it. If
// the replica id has changed, the old replica is deleted with its data, and the new one replicates the whole
// log from the others. A replica that has moved to another shard gets a new handle.
func (a *Actor) updateTable(
	c *kit.Context, topic *image.Topic, partitions []image.Partition,
) (gone []*partition.Replica) {
	known, mine := a.options.Table.TopicByID(topic.ID), a.cluster.registered()
	differs := func(p image.Partition) bool { return mine && !a.places.matches(known.Replica(p.Index), p) }
	complete := known != nil && len(known.Replicas) == len(topic.Partitions)
	if complete && !slices.ContainsFunc(partitions, differs) {
		return nil
	}
	next := &partition.Topic{Name: topic.Name, ID: topic.ID}
	next.Replicas = make([]*partition.Replica, len(topic.Partitions))
	if known != nil {
		copy(next.Replicas, known.Replicas)
	}
	config := a.options.Configure(a.cluster.image, topic)
	added := false
	var moved []*partition.Replica
	for _, p := range partitions {
		if !differs(p) {
			continue
		}
		old := known.Replica(p.Index)
		if next.Replicas[p.Index] = nil; old != nil && a.cluster.isAssigned(old, p) {
			moved = append(moved, old)
		} else if old != nil {
			gone = append(gone, old)
		}
		id, here := p.ReplicaOn(a.options.NodeID)
		// The replica waits until a witness of its group has left this node.
		if witness := a.index.witness(topic.ID, p.Index); here && (witness == nil || witness.Group != p.Group) {
			fresh := a.newReplica(c, topic, p, id, config)
			fresh.Reopens = old != nil && old.Log() != nil && fresh.Succeeds(old)
			next.Replicas[p.Index], added = fresh, true
		}
	}
	if added && !a.places.save(c) {
		return nil
	}
	c.Guard(func() { a.options.Table.Put(next) })
	for _, old := range moved {
		a.forgetMove(c, old)
	}
	return gone
}

// updateActors deletes the replicas that are gone, and runs those that the table has for some partitions.
func (a *Actor) updateActors(
	c *kit.Context, topic image.TopicID, partitions []image.Partition, gone []*partition.Replica,
) {
	for _, replica := range gone {
		a.retire(c, replica)
	}
	known, mine := a.options.Table.TopicByID(topic), a.cluster.registered()
	for _, p := range partitions {
		if replica := known.Replica(p.Index); replica != nil && mine && a.places.matches(replica, p) {
			a.ensureHosted(c, p, replica)
		}
	}
}

// newReplica returns the handle of a new replica. An initial voter of the group is given the list of all
// initial voters. A replica that is added later starts without knowing any member.
func (a *Actor) newReplica(c *kit.Context, topic *image.Topic, p image.Partition, id image.ReplicaID,
	config *partition.Config,
) *partition.Replica {
	replica := partition.NewReplica(topic.Name, topic.ID, p.Index, p.Group, config)
	replica.ID, replica.Replicated = uint64(id), len(p.Brokers()) > 1
	replica.Former, replica.FirstTerm, replica.BaseTerm = p.Former, p.FirstTerm(), p.BaseTerm
	if replica.SetTruncation(p); p.Skips {
		replica.SkipFormer(p)
	}
	if id.Founder() {
		replica.Voters, replica.Preferred = raftIDs(p.Founders), uint64(p.Preferred())
	}
	a.places.on(a.planner.place(topic, p, id)).PlaceOn(replica)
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
	local := a.actors.hosting(replica)
	if local == nil {
		if a.holdsBack(replica) {
			return
		}
		a.leftovers.handOver(replica)
		local = &hosted{replica: replica, want: targetMembers(p, 0), restarts: partitionRestarts}
		a.actors.start(c, local)
	}
	a.reassignments.syncGroup(c, p, local)
}

// remove deletes the replicas of a topic that is gone and takes it out of the tables at once.
func (a *Actor) remove(c *kit.Context, id image.TopicID) {
	a.tracker.untrackTopic(c, id)
	a.witnesses.stopTopic(c, id)
	topic := a.options.Table.TopicByID(id)
	if topic == nil {
		return
	}
	c.Guard(func() { a.options.Table.Drop(topic) })
	for _, replica := range topic.Replicas {
		if replica != nil {
			a.retire(c, replica)
		}
	}
}

// retire deletes a replica that is no longer assigned to this node. Its log is kept if the replica of a new
// Raft group adopts it.
func (a *Actor) retire(c *kit.Context, replica *partition.Replica) {
	next := a.options.Table.LookupID(replica.TopicID, replica.Partition)
	keepLog := next != nil && next.Succeeds(replica)
	if a.forgetMove(c, replica); !keepLog {
		a.requests.drop(replica.Name())
		delete(a.planner.backoffs, replica.Name())
	}
	if next == nil {
		a.requests.pins.set(false, replica.Name())
	}
	if a.actors.dismiss(c, replica, keepLog) {
		a.tracker.withdraw(c, replica.Group, a.options.NodeID)
	}
}

// configure publishes the effective configuration of a topic to its replicas.
func (a *Actor) configure(c *kit.Context, topic *image.Topic) {
	if known := a.options.Table.TopicByID(topic.ID); known != nil {
		c.Guard(func() {
			config := a.options.Configure(a.cluster.image, topic)
			for _, replica := range known.Replicas {
				if replica != nil {
					replica.Reconfigure(config)
				}
			}
		})
	}
}

// onChildFailed gives up the move of a mover at once, since that may hang, and so not terminate.
func (a *Actor) onChildFailed(c *kit.Context, m kit.ChildFailed) {
	name, isMover := strings.CutPrefix(m.Who.Name(), moverPrefix)
	if w := a.leftovers.workers[name]; isMover && w != nil && w.move != nil {
		a.failMove(c, w.move, errMoverFailed)
	} else if local := a.actors.names[m.Who.Name()]; local != nil {
		local.failed = true
	}
}

// onTerminated follows the end of a child.
func (a *Actor) onTerminated(c *kit.Context, m kit.Terminated) {
	name := m.Who.Name()
	switch local := a.actors.names[name]; {
	case name == nameCleaner:
		wait, _ := a.cleaning.Failed(c.Now()) // without a limit there is always a wait
		c.After(wait, clean{})
	case strings.HasPrefix(name, moverPrefix):
		a.onMoverTerminated(c, name[len(moverPrefix):])
	case local == nil:
	case local.terminated():
		wait, _ := local.restarts.Failed(c.Now()) // There is no limit. The Raft group keeps running meanwhile.
		c.After(wait, rebuild{local})
	case local.state == pausing:
		delete(a.actors.names, name)
		a.onSourceStopped(c, local)
	case !a.actors.startNext(c, name):
		topic := a.cluster.image.TopicByID(local.replica.TopicID)
		if p, found := topic.Partition(local.replica.Partition); found {
			a.witnesses.reconcile(c, topic, p)
		}
	}
}

// onDeleted logs a failure to remove a replica's files. The actor of the replica stops by itself.
func (a *Actor) onDeleted(c *kit.Context, m partition.Deleted) {
	if m.Err != nil {
		c.Log().Warn().Err(m.Err).Str("topic", m.Replica.Topic).Int32("partition", m.Replica.Partition).
			Msg("cannot remove the files of a deleted partition")
		return
	}
	a.places.release(m.Replica.Group)
}

// onLed handles a change of leader, ISR or membership that a local replica reports. When the leader shrinks
// or expands the ISR, this is where the new ISR enters the table of leaders and is queued for announcement
// to the other nodes. The controller takes no part.
func (a *Actor) onLed(c *kit.Context, m partition.Led) {
	local := a.actors.hosting(m.Replica)
	if local == nil || local.state != serving {
		return
	}
	local.leadership, local.members = m.Replica.Leadership(), m.Replica.Members()
	a.tracker.learn(c, m.Replica.Group, local.leadership, a.options.NodeID)
	if p, current := a.actors.assigned(m.Replica.Group); current == local {
		a.reassignments.syncGroup(c, p, local)
	}
}

// onGroupStopped starts whatever has waited for a witness to stop, or goes on with the removal of a stray.
func (a *Actor) onGroupStopped(c *kit.Context, m raftactor.Stopped) {
	if ended, is := a.witnesses.stopping[m.Group]; !is {
		a.strays.onForgotten(c, m)
	} else if a.witnesses.onStopped(c, m, ended) {
		a.followPartitions(c, ended.topic, ended.index)
	}
}

// nameCleaner is the child that compacts logs; no replica bears such a name.
const nameCleaner = "cleaner"

// cleanerRestarts is the restart backoff of the log cleaner. It has no limit, because compacted logs only
// grow without a cleaner. A cleaner that keeps failing does so on the same log, so the backoff quickly
// rises to the longest delay that compaction can tolerate.
var cleanerRestarts = kit.Restarts{
	Limit: kit.NoLimit, Within: time.Minute, Min: 50 * time.Millisecond, Max: 10 * time.Second,
}

// clean is the timer message that restarts the cleaner after its backoff.
type clean struct{}

// spawnCleaner starts the log cleaner, if compaction is enabled on this node.
func (a *Actor) spawnCleaner(c *kit.Context) {
	if a.options.Cleaner != nil {
		c.Spawn(nameCleaner, a.cleaner)
	}
}
