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
	// witnessToken marks the controller's replies to controller.AssignWitnesses.
	witnessToken = 1 << 62
)

// checkWitnesses is the timer message that checks for released and failed witnesses.
type checkWitnesses struct{}

// witnesses is the manager's state about the local witnesses. The witnesses themselves are listed in
// partition.Table, because they keep running when the manager restarts, though not when the Raft host does.
type witnesses struct {
	begun      map[wal.GroupID]struct{}        // witnesses that the Raft host was asked to start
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

func newWitnesses() witnesses {
	return witnesses{
		begun: map[wal.GroupID]struct{}{}, stopping: map[wal.GroupID]stoppingWitness{},
		failed: map[wal.GroupID]witnessFailure{},
	}
}

// needsStart reports whether a witness has to be started. A witness that an earlier manager listed in the
// table is started again, because it may have stopped since, together with the Raft host.
func (w *witnesses) needsStart(listed *partition.Witness, p image.Partition, wanted image.ReplicaID) bool {
	if listed == nil {
		return true
	}
	_, begun := w.begun[p.Group]
	return !begun && listed.Group == p.Group && listed.ID == wanted
}

// stopWitnessesOf stops the local witnesses of a deleted topic.
func (a *Actor) stopWitnessesOf(c *kit.Context, topic image.TopicID) {
	var all map[int32]*partition.Witness
	a.guard(func() { all = maps.Clone(a.options.Table.Witnesses(topic)) })
	for _, one := range kit.InOrder(all) {
		a.stopWitness(c, topic, one, true)
		delete(a.witnesses.failed, one.Group)
	}
}

// reconcileWitnesses starts and stops the local witnesses of some partitions to match the image.
func (a *Actor) reconcileWitnesses(c *kit.Context, topic *image.Topic, partitions ...image.Partition) {
	for _, p := range partitions {
		one := a.witness(topic.ID, p.Index)
		wanted, is := p.WitnessOn(a.options.NodeID)
		switch {
		case one == nil && !is, !a.registered():
		case one != nil && p.Group != one.Group:
			a.stopWitness(c, topic.ID, one, true)
			delete(a.witnesses.failed, one.Group)
		case one != nil && wanted != one.ID:
			a.stopWitness(c, topic.ID, one, true)
		case a.witnesses.needsStart(one, p, wanted) && a.names[childName(topic.Name, p.Index)] == nil:
			a.startWitness(c, topic, p, wanted)
		}
	}
}

// witnessStays reports whether a replica has to wait for a witness of its partition on this node to leave.
func (a *Actor) witnessStays(topic image.TopicID, p image.Partition) bool {
	one := a.witness(topic, p.Index)
	return one != nil && one.Group == p.Group
}

func (a *Actor) startWitness(c *kit.Context, topic *image.Topic, p image.Partition, id image.ReplicaID) {
	storage := a.place(topic, p, id)
	if !a.savePlaces(c) {
		return
	}
	one := &partition.Witness{Topic: topic.Name, Partition: p.Index, Group: p.Group, ID: id}
	a.guard(func() { a.options.Table.PutWitness(topic.ID, one) })
	a.witnesses.begun[p.Group] = struct{}{}
	spec := raftactor.Spec{
		Group: p.Group, Name: one.Name(), Replica: uint64(id), Term: p.FirstTerm(),
		Open: group.OpenWitness, Events: byName(c), Storage: partition.StorageOf(storage),
	}
	if id.Founder() {
		spec.Voters = raftIDs(p.Founders)
	}
	a.options.Raft.Tell(raftactor.Start{Spec: spec, ReplyTo: byName(c)})
}

// stopWitness stops a local witness, and with forget also removes it from the WAL. A witness has voted, so
// forget may be set only if the image no longer lists the witness. A restarted manager repeats the request,
// since it may have missed the reply.
func (a *Actor) stopWitness(c *kit.Context, topic image.TopicID, one *partition.Witness, forget bool) {
	if before, asked := a.witnesses.stopping[one.Group]; asked && (before.forget || !forget) {
		return
	}
	a.witnesses.stopping[one.Group] = stoppingWitness{topic, one.Partition, forget}
	a.timers.After(c, replyTimeout, stopOverdue{one.Group})
	a.options.Raft.Tell(raftactor.Stop{
		Group: one.Group, Storage: partition.StorageOf(a.shardOf(one.Group)), Remove: forget, ReplyTo: byName(c),
	})
}

// onWitnessStopped starts whatever waited for a witness to stop, and reports whether m was about a witness.
func (a *Actor) onWitnessStopped(c *kit.Context, m raftactor.Stopped) bool {
	ended, is := a.witnesses.stopping[m.Group]
	if !is {
		return false
	}
	topic := ended.topic
	delete(a.witnesses.stopping, m.Group)
	a.timers.Cancel(stopOverdue{m.Group})
	if m.Err != nil && !errors.Is(m.Err, raftactor.ErrDiskFailed) {
		c.Log().Warn().Err(m.Err).Uint64("group", uint64(m.Group)).Msg("cannot remove witness yet; retrying")
		return true
	}
	if one := a.witness(topic, ended.index); one != nil && one.Group == m.Group {
		a.dropWitness(topic, ended.index, one.Group)
	}
	if ended.forget {
		a.release(m.Group) // A replica that follows the witness gets a shard of its own.
	}
	if a.image != nil {
		a.followPartitions(c, topic, ended.index)
	}
	return true
}

func (a *Actor) dropWitness(topic image.TopicID, index int32, id wal.GroupID) {
	delete(a.witnesses.begun, id)
	a.guard(func() { a.options.Table.DropWitness(topic, index) })
}

// onWitnessStarted forgets a witness that could not be started; the next check starts it again. If its group
// runs already, it is described to find out what runs there.
func (a *Actor) onWitnessStarted(c *kit.Context, m raftactor.Started) {
	topic, one := a.witnessOf(m.Group)
	switch {
	case m.Err == nil || one == nil:
	case !errors.Is(m.Err, raftactor.ErrExists):
		c.Log().Warn().Err(m.Err).Uint64("group", uint64(m.Group)).Msg("cannot start witness")
		a.dropWitness(topic, one.Partition, one.Group)
	case !a.witnesses.describing:
		a.witnesses.describing = true
		a.options.Raft.Tell(raftactor.Describe{ReplyTo: c.Self()})
	}
}

// onWitnessesDescribed checks which replica actually runs in the group of each local witness. It may be a
// removed replica that a failed manager never deleted, which nothing else would stop. That replica is
// stopped but left in the WAL, where the witness recognizes it: the description may be stale, and the
// witness itself may be running by now. The description also reveals witnesses that failed permanently
// while no manager was running.
func (a *Actor) onWitnessesDescribed(c *kit.Context, m raftactor.Described) {
	a.witnesses.describing = false
	for _, status := range m.Groups {
		topic, one := a.witnessOf(status.Group)
		switch {
		case one == nil:
		case status.Replica != uint64(one.ID):
			a.stopWitness(c, topic, one, false)
		case status.State == raftactor.GivenUp:
			a.onWitnessOffline(c, raftactor.Offline{Group: status.Group, Err: status.Err})
		}
	}
}

// onWitnessOffline schedules the replacement of a witness that its restarts do not help.
func (a *Actor) onWitnessOffline(c *kit.Context, m raftactor.Offline) {
	_, one := a.witnessOf(m.Group)
	before := a.witnesses.failed[m.Group]
	if one == nil || m.Transient || before.replica == one.ID {
		return
	}
	c.Log().Error().Err(m.Err).Str("topic", one.Topic).Int32("partition", one.Partition).
		Msg("witness is offline")
	due := c.Now()
	if next := before.due.Add(replaceAfter); before.replica != 0 && next.After(due) {
		due = next
	}
	a.witnesses.failed[m.Group] = witnessFailure{one.ID, due}
	a.scheduleWitnessCheck(c) // if it is not due yet, a periodic check replaces it
}

// scheduleWitnessCheck starts the checkWitnesses timer, unless it is running.
func (a *Actor) scheduleWitnessCheck(c *kit.Context) {
	if a.options.Peers != nil && !a.timers.Runs(checkWitnesses{}) {
		a.timers.After(c, witnessCheckDelay, checkWitnesses{})
	}
}

// onCheckWitnesses reports the witnesses that groups have removed, and local witnesses that have failed.
func (a *Actor) onCheckWitnesses(c *kit.Context) {
	if a.image == nil || !controller.WitnessesAllowed(a.image) {
		return
	}
	for topic := range a.image.Topics() {
		a.reconcileWitnesses(c, topic, topic.Partitions...)
		request := controller.AssignWitnesses{ID: topic.ID, Avoid: controller.NoBroker}
		for _, p := range topic.Partitions {
			if left := a.leftWitnesses(p); len(left) > 0 {
				request.Left = append(request.Left, controller.LeftWitnesses{Partition: p.Index, Replicas: left})
			}
			failed, is := a.witnesses.failed[p.Group]
			if is && failed.replica == p.Witness && !c.Now().Before(failed.due) {
				request.Left = append(request.Left, controller.LeftWitnesses{
					Partition: p.Index, Replicas: []image.ReplicaID{failed.replica}, Failed: true,
				})
			}
		}
		if len(request.Left) > 0 {
			a.submit(c, request, assignTimeout, witnessToken)
		}
	}
}

// leftWitnesses returns the dismissed witnesses that the local leader has removed from its group.
func (a *Actor) leftWitnesses(p image.Partition) (left []image.ReplicaID) {
	if len(p.Dismissed) == 0 {
		return nil
	}
	_, local := a.assigned(p.Group)
	for _, one := range p.Dismissed {
		if local != nil && slices.Contains(local.released, one) {
			left = append(left, one)
		}
	}
	return left
}

// witnessOf returns the witness of a group on this node, nil if there is none.
func (a *Actor) witnessOf(id wal.GroupID) (image.TopicID, *partition.Witness) {
	if at := a.tracked[id]; at != nil {
		if one := a.witness(at.topic, at.index); one != nil && one.Group == id {
			return at.topic, one
		}
	}
	return image.TopicID{}, nil
}

// witnessCore returns the group of a witness on this node, zero if there is none.
func (a *Actor) witnessCore(id wal.GroupID) kit.Address {
	if _, one := a.witnessOf(id); one != nil {
		return a.options.Raft.Child("group-" + one.Name())
	}
	return kit.Address{}
}
