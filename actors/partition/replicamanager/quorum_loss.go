package replicamanager

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/wal"
)

// quorumCheck is one quorum-loss check. It collects the replica states of some partitions and decides
// whether they need unclean recovery (see unclean_recovery.go), whether their replicas on a failed disk can
// be given up, or whether a broker's disk is safe to replace. It sends nothing.
//
//	state       waits for                                  ends when
//	collecting  the nodes that host the replicas           each has responded or timed out → decided
//	decided     the controller, if it was sent a request   it has responded or timed out → removed
type quorumCheck struct {
	// request is a ForceRemove, a GiveUpDisk or a metadata.CheckDiskReplacement. It is nil if this node has
	// started the check because partitions have no leader.
	request     kit.Request
	keepsGroups bool // no operator has sent the GiveUpDisk, and nobody waits for the reply
	number      uint64
	version     uint64 // the image version when the check began
	partitions  []checkedPartition
	states      map[wal.GroupID][]group.ReplicaState

	pendingNodes  int // requests to nodes that have not reported their replica states; 0 once decided
	pendingTopics int // topics whose reconfiguration the controller has not answered

	changes []controller.ForceReconfigure // what the decision asks of the controller, one for each topic
	answer  ForceRemoved
	needed  []BlockedPartition // see DiskGivenUp
	noRoom  []BlockedPartition // likewise
	// needOperator lists the partitions that recover only if an operator accepts data loss. Their For field
	// names the brokers that the operator can force-remove to do so.
	needOperator []BlockedPartition
}

// checkedPartition is a partition under a quorum-loss check, as it was when the check began.
type checkedPartition struct {
	topic     image.TopicID
	partition image.Partition
	stalled   image.ReplicaID // see controller.QuorumCheck
}

// addStates records the response of a node, and reports whether it was the last one.
func (i *quorumCheck) addStates(all []groupState) bool {
	for _, reported := range all {
		i.states[reported.group] = append(i.states[reported.group], reported.replicaState)
	}
	i.pendingNodes--
	return i.pendingNodes == 0
}

// groupsByBroker returns whom to ask about which checked groups: each broker with a replica or witness.
func (i *quorumCheck) groupsByBroker() map[int32][]wal.GroupID {
	groups := map[int32][]wal.GroupID{}
	for _, checked := range i.partitions {
		brokers := image.BrokersOf(slices.Concat(checked.partition.Replicas, checked.partition.Witnesses()))
		for _, broker := range slices.Compact(slices.Sorted(slices.Values(brokers))) {
			groups[broker] = append(groups[broker], checked.partition.Group)
		}
	}
	if m, is := i.request.(metadata.CheckDiskReplacement); is {
		delete(groups, m.Broker) // Its new disk is empty.
	}
	return groups
}

// decide turns the collected replica states into changes. current is the newest image; partitions whose group
// has changed since the check began are skipped. For a ForceRemove, answer.Silent has to be set before.
func (i *quorumCheck) decide(current *image.Image, alive func(int32) bool) {
	forceRemoved, gone := controller.NoBroker, false
	if m, is := i.request.(ForceRemove); is {
		forceRemoved, gone = m.Broker, i.answer.Silent >= m.Silence && i.answer.Silent > 0
	}
	for _, checked := range i.partitions {
		topic := current.TopicByID(checked.topic)
		p, found := topic.Partition(checked.partition.Index)
		if !found || p.Group != checked.partition.Group {
			continue
		}
		check := controller.QuorumCheck{
			Image: current, Partition: p, States: i.states[p.Group], Alive: alive,
			ForceRemoved: forceRemoved, Gone: gone, Stalled: checked.stalled,
		}
		s := check.PlanRecovery()
		if len(s.Waits) > 0 {
			i.answer.Waiting = append(i.answer.Waiting,
				BlockedPartition{Topic: topic.Name, Partition: p.Index, For: s.Waits})
		}
		isSalvaged := slices.ContainsFunc(check.States, func(s group.ReplicaState) bool { return s.Abstains })
		if s.NeedsOperator && (!isSalvaged || len(check.States) < len(p.Replicas)) { // Otherwise no disk is new.
			i.needOperator = append(i.needOperator,
				BlockedPartition{Topic: topic.Name, Partition: p.Index, For: p.Brokers()})
		}
		if s.NewGroup || len(s.Lost) > 0 || s.GivenUp != 0 {
			i.addChange(checked.topic, s.Reconfiguration)
		}
	}
}

// addChange adds a change to the last request, or to a new one if that is for another topic.
func (i *quorumCheck) addChange(topic image.TopicID, change controller.Reconfiguration) {
	if n := len(i.changes); n == 0 || i.changes[n-1].ID != topic {
		i.changes = append(i.changes, controller.ForceReconfigure{ID: topic, Version: i.version})
	}
	last := &i.changes[len(i.changes)-1]
	last.Partitions = append(last.Partitions, change)
}

// diskCheckResult decides whether the other brokers have all acknowledged records that were on the disk
// being replaced. current is the newest image.
func (i *quorumCheck) diskCheckResult(
	m metadata.CheckDiskReplacement, current *image.Image, alive func(int32) bool,
) metadata.DiskReplacementChecked {
	answer := metadata.DiskReplacementChecked{Token: m.Token, Version: i.version}
	for _, checked := range i.partitions {
		topic := current.TopicByID(checked.topic)
		p, found := topic.Partition(checked.partition.Index)
		if !found {
			continue
		}
		check := controller.QuorumCheck{Image: current, Partition: p, States: i.states[p.Group], Alive: alive}
		replaceable, waits := check.CanReplaceDisk(m.Broker)
		name := directoryName(topic.Name, p.Index)
		switch {
		case replaceable:
		case len(waits) == 0:
			answer.Needed = append(answer.Needed, name)
		default:
			answer.Unsure = append(answer.Unsure, name)
			answer.Waits = append(answer.Waits, waits...)
		}
	}
	slices.Sort(answer.Waits)
	answer.Waits = slices.Compact(answer.Waits)
	return answer
}

// heldBy returns the partitions that a broker has a replica of, and those of which it has only the witness.
func heldBy(current *image.Image, broker int32) (held, witnessed []checkedPartition) {
	for topic := range current.Topics() {
		for _, p := range topic.Partitions {
			if _, is := p.ReplicaOn(broker); is {
				held = append(held, checkedPartition{topic: topic.ID, partition: p})
			} else if _, is := p.WitnessOn(broker); is {
				witnessed = append(witnessed, checkedPartition{topic: topic.ID, partition: p})
			}
		}
	}
	return held, witnessed
}

// hasInitialVoters reports whether a partition has the replicas that it was created with, and never had
// others.
func hasInitialVoters(p image.Partition) bool {
	return p.NextAddition <= 1 && slices.Equal(p.Founders, p.Voters())
}
