package replicamanager

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/wal"
)

// The manager runs the witnesses that the image puts on this node: Raft groups without a partition around
// them (see image/witness.go). A node has one replica of a group at a time, whatever kind it is:
//
//	the image wants         there is              what happens
//	a witness               nothing               it starts
//	a witness               a leaving replica     it starts when that one has gone
//	a replica with data     a dismissed witness   the replica waits until the group has let the witness go
//	nothing, or another     a witness             it is stopped, and the write-ahead log forgets it
//
// It reports to the controller the witnesses that have failed here, and those that a group which this node
// leads has removed. The reconciler assigns new ones.

const (
	// witnessCheckDelay batches changes before topics are checked for released witnesses.
	witnessCheckDelay = 100 * time.Millisecond
	// assignTimeout is how long the controller has to answer.
	assignTimeout = 5 * time.Second
	// replaceAfter is the least time between two replacements of a group's failed witness.
	replaceAfter = 10 * time.Minute
)

// checkWitnesses is the timer message that checks for released and failed witnesses.
type checkWitnesses struct{}

// witnesses starts and stops the local witnesses, as the table above says. They are listed in
// partition.Table, because they keep running when the manager restarts, though not when the Raft host does.
type witnesses struct {
	cluster   *clusterView
	index     *groupIndex
	places    *shardPlaces
	planner   *shardPlanner
	actors    *replicaActors
	nextCheck kit.Alarm // sends checkWitnesses

	begun      map[wal.GroupID]bool            // witnesses that the Raft host was asked to start
	stopping   map[wal.GroupID]stoppingWitness // witnesses that it was asked to stop
	failed     map[wal.GroupID]witnessFailure
	describing bool // a raftactor.Describe is pending
}

// stoppingWitness is a witness that is being stopped.
type stoppingWitness struct {
	topic  image.TopicID
	index  int32
	forget bool // also remove it from the WAL
}

// witnessFailure records the last local witness of a group that failed permanently. Its replacement may
// fail for the same reason, so the next replacement waits for replaceAfter.
type witnessFailure struct {
	replica image.ReplicaID
	due     time.Time // when the witness is to be replaced
}

// stopTopic stops the local witnesses of a deleted topic.
func (w *witnesses) stopTopic(c *kit.Context, topic image.TopicID) {
	var all map[int32]*partition.Witness
	c.Guard(func() { all = maps.Clone(w.index.table.Witnesses(topic)) })
	for _, witness := range kit.InOrder(all) {
		w.stop(c, topic, witness, true)
		delete(w.failed, witness.Group)
	}
}

// reconcile starts and stops the local witnesses of some partitions to match the image.
func (w *witnesses) reconcile(c *kit.Context, topic *image.Topic, partitions ...image.Partition) {
	for _, p := range partitions {
		witness := w.index.witness(topic.ID, p.Index)
		wanted, is := p.WitnessOn(w.cluster.self)
		switch {
		case witness == nil && !is, !w.cluster.registered():
		case witness != nil && p.Group != witness.Group:
			w.stop(c, topic.ID, witness, true)
			delete(w.failed, witness.Group)
		case witness != nil && wanted != witness.ID:
			w.stop(c, topic.ID, witness, true)
		case (witness == nil || !w.begun[p.Group]) && w.actors.names[childName(topic.Name, p.Index)] == nil:
			// One that an earlier manager has listed may have stopped since, together with the Raft host.
			w.start(c, topic, p, wanted)
		}
	}
}

func (w *witnesses) start(c *kit.Context, topic *image.Topic, p image.Partition, id image.ReplicaID) {
	storage := w.planner.place(topic, p, id)
	if !w.places.save(c) {
		return
	}
	witness := &partition.Witness{Topic: topic.Name, Partition: p.Index, Group: p.Group, ID: id}
	c.Guard(func() { w.index.table.PutWitness(topic.ID, witness) })
	w.begun[p.Group] = true
	spec := raftactor.Spec{
		Group: p.Group, Name: witness.Name(), Replica: uint64(id), Term: p.FirstTerm(),
		Open: group.OpenWitness, Events: byName(c), Storage: partition.StorageOf(storage),
	}
	if id.Founder() {
		spec.Voters = raftIDs(p.Founders)
	}
	w.index.raft.Tell(raftactor.Start{Spec: spec, ReplyTo: byName(c)})
}

// stop stops a local witness, and with forget also removes it from the WAL. A witness has voted, so
// forget may be set only if the image no longer lists the witness. A restarted manager repeats the request,
// since it may have missed the reply.
func (w *witnesses) stop(c *kit.Context, topic image.TopicID, witness *partition.Witness, forget bool) {
	if before, asked := w.stopping[witness.Group]; asked && (before.forget || !forget) {
		return
	}
	w.stopping[witness.Group] = stoppingWitness{topic, witness.Partition, forget}
	storage := partition.StorageOf(w.places.shardOf(witness.Group))
	w.index.raft.Tell(raftactor.Stop{Group: witness.Group, Storage: storage, Remove: forget, ReplyTo: byName(c)})
}

// onStopped handles the reply to stop, and reports whether the witness has gone.
func (w *witnesses) onStopped(c *kit.Context, m raftactor.Stopped, ended stoppingWitness) bool {
	topic := ended.topic
	delete(w.stopping, m.Group)
	if m.Err != nil && !errors.Is(m.Err, raftactor.ErrDiskFailed) {
		c.Log().Warn().Err(m.Err).Uint64("group", uint64(m.Group)).Msg("cannot remove witness yet; retrying")
		return false
	}
	if witness := w.index.witness(topic, ended.index); witness != nil && witness.Group == m.Group {
		w.drop(c, topic, ended.index, witness.Group)
	}
	if ended.forget {
		w.places.release(m.Group) // A replica that follows the witness gets a shard of its own.
	}
	return true
}

func (w *witnesses) drop(c *kit.Context, topic image.TopicID, index int32, id wal.GroupID) {
	delete(w.begun, id)
	c.Guard(func() { w.index.table.DropWitness(topic, index) })
}

// onStarted forgets a witness that could not be started; the next check starts it again. If its group
// runs already, it is described to find out what runs there.
func (w *witnesses) onStarted(c *kit.Context, m raftactor.Started) {
	topic, witness := w.index.witnessOf(m.Group)
	switch {
	case m.Err == nil || witness == nil:
	case !errors.Is(m.Err, raftactor.ErrExists):
		c.Log().Warn().Err(m.Err).Uint64("group", uint64(m.Group)).Msg("cannot start witness")
		w.drop(c, topic, witness.Partition, witness.Group)
	case !w.describing:
		w.describing = true
		w.index.raft.Tell(raftactor.Describe{ReplyTo: c.Self()})
	}
}

// onDescribed checks which replica actually runs in the group of each local witness. It may be a
// removed replica that a failed manager never deleted, which nothing else would stop. That replica is
// stopped but left in the WAL, where the witness recognizes it: the description may be stale, and the
// witness itself may be running by now. The description also reveals witnesses that failed permanently
// while no manager was running.
func (w *witnesses) onDescribed(c *kit.Context, m raftactor.Described) {
	w.describing = false
	for _, status := range m.Groups {
		topic, witness := w.index.witnessOf(status.Group)
		switch {
		case witness == nil:
		case status.Replica != uint64(witness.ID):
			w.stop(c, topic, witness, false)
		case status.State == raftactor.GivenUp:
			w.onOffline(c, raftactor.Offline{Group: status.Group, Err: status.Err})
		}
	}
}

// onOffline schedules the replacement of a witness that its restarts do not help.
func (w *witnesses) onOffline(c *kit.Context, m raftactor.Offline) {
	_, witness := w.index.witnessOf(m.Group)
	before := w.failed[m.Group]
	if witness == nil || m.Transient || before.replica == witness.ID {
		return
	}
	c.Log().Error().Err(m.Err).Str("topic", witness.Topic).Int32("partition", witness.Partition).
		Msg("witness is offline")
	due := c.Now()
	if next := before.due.Add(replaceAfter); before.replica != 0 && next.After(due) {
		due = next
	}
	w.failed[m.Group] = witnessFailure{witness.ID, due}
	w.scheduleCheck(c) // if it is not due yet, a periodic check replaces it
}

// scheduleCheck starts the checkWitnesses timer, unless it is running.
func (w *witnesses) scheduleCheck(c *kit.Context) {
	if w.cluster.peers != nil && !w.nextCheck.IsSet() {
		w.nextCheck.Set(c, witnessCheckDelay, checkWitnesses{})
	}
}

// check reports the witnesses that groups have removed, and local witnesses that have failed.
func (w *witnesses) check(c *kit.Context) {
	if w.cluster.image == nil {
		return
	}
	for topic := range w.cluster.image.Topics() {
		w.reconcile(c, topic, topic.Partitions...)
		request := controller.AssignWitnesses{ID: topic.ID}
		for _, p := range topic.Partitions {
			if left := w.left(p); len(left) > 0 {
				request.Left = append(request.Left, controller.LeftWitnesses{Partition: p.Index, Replicas: left})
			}
			failed, is := w.failed[p.Group]
			if is && failed.replica == p.Witness && !c.Now().Before(failed.due) {
				request.Left = append(request.Left, controller.LeftWitnesses{
					Partition: p.Index, Replicas: []image.ReplicaID{failed.replica}, Failed: true,
				})
			}
		}
		if len(request.Left) > 0 {
			w.cluster.submit(c, request, assignTimeout, witnessToken)
		}
	}
}

// left returns the dismissed witnesses that the local leader has removed from its group.
func (w *witnesses) left(p image.Partition) (left []image.ReplicaID) {
	for _, id := range p.Dismissed {
		if _, local := w.actors.assigned(p.Group); local != nil && slices.Contains(local.released, id) {
			left = append(left, id)
		}
	}
	return left
}
