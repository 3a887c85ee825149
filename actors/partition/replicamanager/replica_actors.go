package replicamanager

import (
	"slices"
	"strconv"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/wal"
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
	queued     bool              // the group is in leaderBalancer.queue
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

// terminated follows the end of the actor, and reports whether another one has to be built.
func (h *hosted) terminated() (rebuilds bool) {
	rebuilds = h.failed || h.state == serving || h.state == deletingNext
	if h.state == deletingNext {
		h.state = deleting
	}
	return rebuilds
}

func (h *hosted) hasNews() bool {
	return h.leadership != h.replica.Leadership() || h.members != h.replica.Members()
}

// lacksTarget reports whether the replica has another target membership than it should.
func (h *hosted) lacksTarget() bool {
	if known := h.replica.Want(); known != nil {
		return !h.want.Equal(*known)
	}
	return !h.want.Equal(initialTarget(h.replica))
}

// partitionRestarts is the restart backoff of a replica's actor.
var partitionRestarts = kit.Restarts{
	Limit: kit.NoLimit, Within: 30 * time.Second, Min: 10 * time.Millisecond, Max: time.Second,
}

// replicaActors has the actors of the local replicas, by the name of the child. Replicas of the same name use
// the same directory, so one has an actor, and at most one more waits for that to stop.
type replicaActors struct {
	cluster *clusterView
	index   *groupIndex
	places  *shardPlaces
	names   map[string]*hosted
	stash   map[string]*hosted // those that wait
}

// hosting returns the state of a replica, nil if it is not hosted.
func (ra *replicaActors) hosting(replica *partition.Replica) *hosted {
	name := childName(replica.Topic, replica.Partition)
	for _, local := range []*hosted{ra.names[name], ra.stash[name]} {
		if local != nil && local.replica == replica {
			return local
		}
	}
	return nil
}

// usesDirectory reports whether a child with that name has its directory on a shard, or is about to.
func (ra *replicaActors) usesDirectory(name string, s *shard.Shard) bool {
	return slices.ContainsFunc([]*hosted{ra.names[name], ra.stash[name]}, func(child *hosted) bool {
		return child != nil && child.replica.Shard() == s
	})
}

// start spawns the actor of a replica. If an older actor of the same name still runs, the start is
// postponed until it has stopped, because both use the same directory.
func (ra *replicaActors) start(c *kit.Context, local *hosted) {
	name := childName(local.replica.Topic, local.replica.Partition)
	if ra.names[name] != nil {
		ra.stash[name] = local
	} else {
		ra.spawn(c, name, local)
	}
}

// spawn builds the actor of a replica.
func (ra *replicaActors) spawn(c *kit.Context, name string, local *hosted) {
	ra.names[name], local.failed = local, false
	options := ra.places.on(local.replica.Shard())
	if local.state != serving {
		local.child = c.Spawn(name, partition.DeletionSpec(local.replica, options, local.deletion()))
		return
	}
	local.child = c.Spawn(name, partition.Spec(local.replica, options))
	if local.replica.Want() != nil || local.lacksTarget() {
		local.child.Tell(partition.SetMembers{Want: local.want})
	}
}

// onRebuild respawns the actor of a replica after its backoff. If the replica was deleted meanwhile, the
// new actor completes the deletion.
func (ra *replicaActors) onRebuild(c *kit.Context, m rebuild) {
	name := childName(m.local.replica.Topic, m.local.replica.Partition)
	if ra.names[name] == m.local {
		ra.spawn(c, name, m.local)
	}
}

// dismiss ends the actor of a replica that has left the table, and reports whether the replica may have run.
// A replica hosted by an earlier incarnation of the manager gets an actor just for the deletion.
func (ra *replicaActors) dismiss(c *kit.Context, replica *partition.Replica, keepLog bool) bool {
	name, state, afterPause := childName(replica.Topic, replica.Partition), deleting, deletingNext
	if keepLog {
		state, afterPause = handingOver, handingOver
	}
	switch local, waiting := ra.names[name], ra.stash[name]; {
	case waiting != nil && waiting.replica == replica:
		if delete(ra.stash, name); local.state == handingOver && !keepLog {
			local.stop(deleting)
		}
		return false
	case local == nil:
		ra.start(c, &hosted{replica: replica, state: state, restarts: partitionRestarts})
	case local.replica == replica && local.state == serving:
		local.stop(state)
	case local.replica == replica && local.state == pausing:
		local.state = afterPause
	}
	return true
}

// startNext forgets an actor that has terminated for good. It starts the replica that has waited for the
// name, and reports whether there was one.
func (ra *replicaActors) startNext(c *kit.Context, name string) bool {
	next := ra.stash[name]
	if delete(ra.names, name); next != nil {
		delete(ra.stash, name)
		ra.start(c, next)
	}
	return next != nil
}

// assigned returns the partition of a group and its local replica, which is nil if there is none.
func (ra *replicaActors) assigned(id wal.GroupID) (image.Partition, *hosted) {
	if replica := ra.index.local(id); replica != nil && ra.cluster.registered() {
		p, found := ra.cluster.image.TopicByID(replica.TopicID).Partition(replica.Partition)
		if found && p.Group == replica.Group {
			return p, ra.hosting(replica)
		}
	}
	return image.Partition{}, nil
}

func childName(topic string, index int32) string { return "partition-" + directoryName(topic, index) }

// directoryName returns what partition.Replica.Name does.
func directoryName(topic string, index int32) string { return topic + "-" + strconv.Itoa(int(index)) }
