package replicamanager

import (
	"fmt"
	"path/filepath"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
)

// hosted is the state of one replica on this node.
type hosted struct {
	replica *partition.Replica
	child   kit.Address // zero while an older actor of the same name is still leaving
	want    group.Want  // intended members of its group; no voters: the founders
	leaving bool
	yields  bool // its data goes to the replica that replaces it
	repairs kit.Restarts
}

// host brings the replicas of a topic on this node in line with the image. Replicas that are in the table
// keep their handle, since connections and a running group use it. A replica with another id is another
// replica: the old one is deleted with its data, and the new one gets everything from the others.
func (a *Actor) host(c *kit.Context, topic *image.Topic) {
	a.tendWitnesses(c, topic.ID, topic)
	known := a.options.Table.TopicByID(topic.ID)
	next := &partition.Topic{Name: topic.Name, ID: topic.ID}
	next.Replicas = make([]*partition.Replica, len(topic.Partitions))
	config := a.options.Configure(a.image, topic)
	mine := a.registered()
	var gone []*partition.Replica
	for _, p := range topic.Partitions {
		old := known.Replica(p.Index)
		id, here := p.ReplicaOn(a.options.NodeID)
		switch {
		case !mine || here && old != nil && old.Group == p.Group && old.ID == uint64(id):
			next.Replicas[p.Index] = old
			continue
		case here && a.witnessStays(topic.ID, p): // until that has gone
		case here:
			fresh := a.newReplica(c, topic, p, id, config)
			fresh.Reopens = old != nil && old.Log() != nil && fresh.Succeeds(old)
			next.Replicas[p.Index] = fresh
		}
		if old != nil {
			gone = append(gone, old)
		}
	}
	a.options.Table.Put(next)
	reconfigure(next, config)
	a.count(c, topic)
	for _, replica := range gone {
		a.retire(c, replica)
	}
	for i, replica := range next.Replicas {
		if replica != nil && mine {
			a.enroll(c, topic.Partitions[i], replica)
		}
	}
}

// registered tells whether the image knows this node with the data directory that it has.
func (a *Actor) registered() bool {
	broker := a.image.Broker(a.options.NodeID)
	return a.options.Directory == [16]byte{} || broker != nil && broker.Directory == a.options.Directory
}

// newReplica returns the handle of a new replica. If its group began with it, it knows the other founders; if
// it comes later, it knows no other member.
func (a *Actor) newReplica(c *kit.Context, topic *image.Topic, p image.Partition, id image.ReplicaID,
	config *partition.Config,
) *partition.Replica {
	replica := partition.NewReplica(topic.Name, topic.ID, p.Index, p.Group, config)
	replica.ID = uint64(id)
	replica.Former, replica.FirstTerm = p.Former, p.FirstTerm()
	if id.Founder() {
		replica.Voters, replica.Preferred = numbers(p.Founders), uint64(p.Preferred())
	}
	replica.Dir = filepath.Join(a.options.Partition.LogDir, replica.Name())
	replica.Core = a.options.Partition.Raft.Child("group-" + replica.Name())
	replica.Waiters = byName(c).Child(childName(topic.Name, p.Index))
	return replica
}

// byName returns the address of the current manager. The handle of a replica, and the group that sends its
// news there, outlive this incarnation, whose own address would be dead after a rebuild.
func byName(c *kit.Context) kit.Address {
	if parent := c.Parent(); !parent.IsZero() {
		return parent.Child(c.Self().Name())
	}
	return c.Self() // an actor at the top is not rebuilt
}

// enroll makes sure that a replica is hosted and that its group knows its intended members.
func (a *Actor) enroll(c *kit.Context, p image.Partition, replica *partition.Replica) {
	want := wanted(p)
	if asFounded(p) && replica.Want() == nil && !lacksVoters(p, replica.Members()) {
		want = group.Want{}
	}
	one := a.hosting(replica)
	if one == nil {
		a.start(c, &hosted{replica: replica, want: want, repairs: partitionRepairs})
		return
	}
	changed := !sameWant(one.want, want)
	if changed {
		one.want = want
		one.child.Tell(partition.SetMembers{Want: want})
	}
	// The members may be there already. They are if a move has begun and was called off since the last image.
	if changed || p.Reassigning() {
		a.maybeComplete(c, replica)
	}
}

// hosting returns the state of a replica, nil if it is not hosted.
func (a *Actor) hosting(replica *partition.Replica) *hosted {
	name := childName(replica.Topic, replica.Partition)
	for _, one := range []*hosted{a.names[name], a.postponed[name]} {
		if one != nil && one.replica == replica {
			return one
		}
	}
	return nil
}

// start spawns the actor of a replica, or leaves it waiting until an older one of the same name has gone:
// both use the same directory.
func (a *Actor) start(c *kit.Context, one *hosted) {
	name := childName(one.replica.Topic, one.replica.Partition)
	if older := a.names[name]; older != nil {
		a.postponed[name] = one
		return
	}
	a.names[name] = one
	a.spawn(c, name, one)
}

// spawn builds the actor of a replica.
func (a *Actor) spawn(c *kit.Context, name string, one *hosted) {
	one.child = c.Spawn(name, partition.Spec(one.replica, a.options.Partition))
	if one.leaving {
		one.child.Tell(partition.Delete{Yield: one.yields})
		return
	}
	if len(one.want.Voters) > 0 {
		one.child.Tell(partition.SetMembers{Want: one.want})
	}
}

// remove deletes the replicas of a topic that is gone and takes it out of the tables at once.
func (a *Actor) remove(c *kit.Context, id image.TopicID) {
	a.discount(id)
	a.tendWitnesses(c, id, nil)
	topic := a.options.Table.TopicByID(id)
	if topic == nil {
		return
	}
	a.options.Table.Drop(topic)
	for _, replica := range topic.Replicas {
		if replica != nil {
			a.retire(c, replica)
		}
	}
}

// retire deletes a replica that does not belong here any more, except for data that another one takes over.
// An earlier incarnation of this actor may have hosted it; then it gets an actor for the deletion.
func (a *Actor) retire(c *kit.Context, replica *partition.Replica) {
	name := childName(replica.Topic, replica.Partition)
	next := a.options.Table.LookupID(replica.TopicID, replica.Partition)
	yields := next != nil && next.Succeeds(replica)
	if one := a.postponed[name]; one != nil && one.replica == replica {
		delete(a.postponed, name)
		if older := a.names[name]; older.yields && !yields { // its data is not taken over any more
			older.yields = false
			older.child.Tell(partition.Delete{})
		}
		return
	}
	one := a.names[name]
	if one == nil {
		a.start(c, &hosted{replica: replica, leaving: true, yields: yields, repairs: partitionRepairs})
	} else if one.replica == replica && !one.leaving {
		one.leaving, one.yields = true, yields
		one.child.Tell(partition.Delete{Yield: yields})
	}
	a.resigned(c, replica)
}

// configure publishes the effective configuration of a topic to its replicas.
func (a *Actor) configure(topic *image.Topic) {
	if known := a.options.Table.TopicByID(topic.ID); known != nil {
		reconfigure(known, a.options.Configure(a.image, topic))
	}
}

func reconfigure(topic *partition.Topic, config *partition.Config) {
	for _, replica := range topic.Replicas {
		if replica != nil {
			replica.Reconfigure(config)
		}
	}
}

// onTerminated makes room for a replica that waited for the name, repairs a child that failed, or
// subscribes again when the metadata actor was rebuilt.
func (a *Actor) onTerminated(c *kit.Context, m kit.Terminated) {
	if m.Who.Equal(a.options.Metadata) {
		c.After(resubscribeAfter, resubscribe{})
		return
	}
	name := m.Who.Name()
	if name == nameCleaner {
		wait, _ := a.cleaning.Failed(c.Now()) // without a limit there is always a wait
		c.After(wait, clean{})
		return
	}
	one := a.names[name]
	if one == nil {
		return
	}
	delete(a.names, name)
	if next := a.postponed[name]; next != nil {
		delete(a.postponed, name)
		a.start(c, next)
		return
	}
	if !one.leaving {
		a.repair(c, one)
	} else if topic := a.image.TopicByID(one.replica.TopicID); topic != nil {
		a.tendWitnesses(c, topic.ID, topic)
	}
}

// repair builds the actor of a replica again; the group has gone on without it.
func (a *Actor) repair(c *kit.Context, one *hosted) {
	wait, ok := one.repairs.Failed(c.Now())
	if !ok {
		c.Log().Error().Str("topic", one.replica.Topic).Int32("partition", one.replica.Partition).
			Msg("replica keeps failing and is given up; fetches no longer wait for it")
		return
	}
	a.names[childName(one.replica.Topic, one.replica.Partition)] = one
	c.After(wait, rebuild{one})
}

// onRebuild spawns a repaired replica after its wait, or finishes a deletion that came meanwhile.
func (a *Actor) onRebuild(c *kit.Context, m rebuild) {
	name := childName(m.one.replica.Topic, m.one.replica.Partition)
	if a.names[name] == m.one {
		a.spawn(c, name, m.one)
	}
}

// onDeleted reports what could not be removed; the actor of the replica stops by itself.
func (a *Actor) onDeleted(c *kit.Context, m partition.Deleted) {
	if m.Err != nil {
		c.Log().Warn().Err(m.Err).Str("topic", m.Replica.Topic).Int32("partition", m.Replica.Partition).
			Msg("cannot remove the files of a deleted partition")
	}
}

// partitionRepairs paces the repair of a replica's actor.
var partitionRepairs = kit.Restarts{
	Limit: 5, Within: repairWindow, Min: repairLeast, Max: repairMost,
}

func childName(topic string, index int32) string { return fmt.Sprintf("partition-%s-%d", topic, index) }
