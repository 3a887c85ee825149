package restore

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// settling is the time after an outage within which a backup may still fail.
const settling = 3 * time.Second

// disturb causes faults and takes other steps until the cluster is lost, most often just when a backup begins.
func (s *site) disturb(random *rand.Rand, steps ...func(*rand.Rand) error) {
	b := s.bank
	steps = append(steps, s.restartNode)
	if len(s.Nodes) > 1 {
		steps = append(steps, s.restartNode, s.isolateNode, s.isolateNode, s.stallLink, s.stallLink)
		steps = append(steps, slices.Repeat([]func(*rand.Rand) error{s.moveLeader}, 6)...)
	}
	for s.ctx.Err() == nil {
		var backup <-chan struct{}
		b.locked(func() { backup = b.backup })
		select {
		case <-backup:
		case <-time.After(between(random, time.Second, 5*time.Second)):
		case <-s.ctx.Done():
		}
		latest := choose(random, 10*time.Millisecond, 100*time.Millisecond)
		if sleep(s.ctx, between(random, 0, latest)) && chance(random, 85) {
			if err := choose(random, steps...)(random); err != nil {
				b.logf("  that has failed: %v", err)
			}
		}
	}
}

// slowBucket gives compaction and uploads time to pass the cut of a backup.
func (s *site) slowBucket(random *rand.Rand) error {
	delay := between(random, 5*time.Millisecond, 300*time.Millisecond)
	s.bank.logf("slow down the bucket by %s", delay)
	s.bucketDelay.Store(int64(delay))
	sleep(s.ctx, between(random, 500*time.Millisecond, 3*time.Second))
	s.bucketDelay.Store(0)
	return nil
}

func (s *site) addPartition(random *rand.Rand) error {
	b, name := s.bank, choose(random, journalTopic, archiveTopic, ordersTopic)
	count := len(b.partitions(name)) + 1
	b.logf("give %s %d partitions", name, count)
	added, err := s.admin.UpdatePartitions(s.ctx, count, name)
	if err = cmp.Or(err, added.Error()); err == nil {
		b.count("partition added")
		b.locked(func() { b.layout[name] = int32(count) })
	}
	return err
}

func (s *site) addTopic(*rand.Rand) error {
	if len(s.bank.partitions(branchTopic)) > 0 {
		return nil
	}
	s.bank.count("topic added")
	return s.createTopic(branchTopic, 1)
}

func (s *site) restartNode(random *rand.Rand) error {
	n := choose(random, s.Nodes...)
	s.bank.logf("kill node %d", n.Config.NodeID)
	s.bank.count("node restarted")
	defer s.beginOutage()()
	must(n.Failure(), n.Kill())
	if sleep(s.ctx, between(random, 0, time.Second)) {
		must(n.Start())
		s.bank.logf("node %d is back", n.Config.NodeID)
	}
	return nil
}

// isolateNode leaves a node with its clients, and for a while with the belief that it leads.
func (s *site) isolateNode(random *rand.Rand) error {
	n, length := choose(random, s.Nodes...), between(random, 300*time.Millisecond, 3*time.Second)
	s.bank.logf("cut off node %d for %s", n.Config.NodeID, length)
	defer s.beginOutage()()
	n.Host().Cut()
	defer n.Host().Heal()
	sleep(s.ctx, length)
	return nil
}

func (s *site) beginOutage() (end func()) {
	s.settledAt.Store(math.MaxInt64)
	return func() { s.settledAt.Store(time.Now().Add(settling).UnixNano()) }
}

func (s *site) stallLink(random *rand.Rand) error {
	order := random.Perm(len(s.Nodes))
	s.stall(random, s.Nodes[order[0]], s.Nodes[order[1]])
	return nil
}

// stall delays everything between two nodes, for less time than makes either suspect the other. It returns at
// once.
func (s *site) stall(random *rand.Rand, from, to *testcluster.Node) {
	length := between(random, 50*time.Millisecond, 300*time.Millisecond)
	s.bank.logf("stall the link between %s and %s for %s", from.Hostname, to.Hostname, length)
	time.AfterFunc(length, from.Host().CutLink(to.Host()))
}

// moveLeader changes the preferred leaders of a topic, which may be one of the coordinators.
func (s *site) moveLeader(random *rand.Rand) error {
	name := choose(random, image.TransactionsTopic, image.TransactionsTopic, image.OffsetsTopic, accountsTopic,
		journalTopic, archiveTopic)
	s.bank.logf("move the leaders of %s", name)
	var assignment kadm.AlterPartitionAssignmentsReq
	var moved kadm.TopicsSet
	for index := range int32(2) {
		var replicas []int32
		for _, at := range random.Perm(len(s.Nodes)) {
			replicas = append(replicas, s.Nodes[at].Config.NodeID)
		}
		assignment.Assign(name, index, replicas)
		moved.Add(name, index)
	}
	assigned, err := s.admin.AlterPartitionAssignments(s.ctx, assignment)
	if err = cmp.Or(err, assigned.Error()); err != nil {
		return err
	}
	elected, err := s.admin.ElectLeaders(s.ctx, kadm.ElectPreferredReplica, moved)
	for _, result := range elected[name] {
		if result.Err == nil {
			s.bank.count("leader moved")
		}
	}
	return err
}
