package replicamanager

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// partOwner is an actor that runs one part of the manager. It has the data that most parts read, and only
// records its other messages.
type partOwner struct {
	t       *testing.T
	system  *kit.System
	clock   *kittest.Clock
	self    kit.Address
	sent    *kittest.Probe // stands for the metadata actor, the Raft host and groups, and the WALs
	cluster *clusterView
	index   *groupIndex
	actors  *replicaActors

	received, published []any
}

// healthyPeers are nodes that are all linked, and none of which shuts down.
type healthyPeers struct{ Peers }

func (healthyPeers) Alive(int32) bool   { return true }
func (healthyPeers) Leaving(int32) bool { return false }

// newPartOwner returns an owner with the image after some commands. Its index is empty.
func newPartOwner(t *testing.T, commands ...*metadatapb.Command) *partOwner {
	o := &partOwner{t: t}
	o.system, o.clock = kittest.NewInline(t)
	o.sent = kittest.NewProbe(o.system, "sent")
	o.self = o.system.Spawn("owner", kit.Spec{New: func() kit.Actor { return kit.Func(o.receive) }})
	view := new(health.View)
	o.cluster = &clusterView{
		self: self, metadata: o.sent.Address, peers: healthyPeers{}, image: imageOf(t, commands...),
		routes: health.Routes{Self: self, View: func() *health.View { return view }, Peers: healthyPeers{}},
	}
	o.index = &groupIndex{
		table: partition.NewTable(), leaders: partition.NewLeaders(), raft: o.sent.Address,
		followed: map[image.TopicID]*image.Topic{}, tracked: map[wal.GroupID]*trackedPartition{},
	}
	o.actors = &replicaActors{cluster: o.cluster, index: o.index, names: map[string]*hosted{}}
	o.do(func(c *kit.Context) {
		o.index.context = c
		c.OnPublished(func(event any) { o.published = append(o.published, event) })
	})
	return o
}

func (o *partOwner) receive(c *kit.Context) {
	if run, is := c.Message().(func(*kit.Context)); is {
		run(c)
	} else {
		o.received = append(o.received, c.Message())
	}
}

// do runs a function in a turn of the owner. A panic there would otherwise only be logged.
func (o *partOwner) do(run func(*kit.Context)) {
	o.t.Helper()
	returned := false
	o.self.Tell(func(c *kit.Context) {
		run(c)
		returned = true
	})
	if !returned {
		o.t.Fatal("the turn of the owner has failed")
	}
}

// only returns the messages of one type.
func only[T any](messages []any) (found []T) {
	for _, message := range messages {
		if m, is := message.(T); is {
			found = append(found, m)
		}
	}
	return found
}

// partition returns partition 0 of a topic.
func (o *partOwner) partition(name string) image.Partition {
	return o.cluster.image.Topic(name).Partitions[0]
}

// addReplicas puts the replicas of a topic into the table and the index.
func (o *partOwner) addReplicas(name string, options *partition.Options) []*partition.Replica {
	topic := o.cluster.image.Topic(name)
	local := &partition.Topic{Name: name, ID: topic.ID}
	for _, p := range topic.Partitions {
		replica := partition.NewReplica(name, topic.ID, p.Index, p.Group, new(partition.Config))
		id, _ := p.ReplicaOn(self)
		replica.ID, replica.Core = uint64(id), o.sent.Address
		options.PlaceOn(replica)
		local.Replicas = append(local.Replicas, replica)
		o.index.tracked[p.Group] = &trackedPartition{topic: topic.ID, index: p.Index}
	}
	o.index.table.Put(local)
	return local.Replicas
}

const leaderTerm = 5

// lead makes a replica the leader of voters that are all in sync. That needs the actor of the replica, since
// nothing else can set the leadership of a handle.
func (o *partOwner) lead(replica *partition.Replica, voters []image.ReplicaID) *hosted {
	name, local := childName(replica.Topic, replica.Partition), &hosted{replica: replica}
	o.do(func(c *kit.Context) {
		local.child = c.Spawn(name, partition.Spec(replica, &partition.Options{Log: zerolog.Nop()}))
	})
	p, _ := o.cluster.image.Topic(replica.Topic).Partition(replica.Partition)
	local.child.Tell(group.LeaderChanged{Leader: replica.ID, Term: leaderTerm, Ready: true})
	local.child.Tell(group.MembersChanged{
		Term: leaderTerm, Voters: raftIDs(voters), InSync: raftIDs(voters), Epoch: p.Epoch,
	})
	o.actors.names[name] = local
	return local
}

func TestIndexFindsOnlyWhatBelongsToATrackedGroup(t *testing.T) {
	o := newPartOwner(t, topicOf("a", topic(1), 1))
	x, replica := o.index, o.addReplicas("a", new(partition.Options))[0]
	const current, former = 20, 19
	witness := &partition.Witness{Topic: "b", Group: former}
	x.table.PutWitness(topic(2), witness)
	x.tracked[current] = &trackedPartition{topic: topic(2)}
	for _, id := range []wal.GroupID{current, former} {
		if _, got := x.witnessOf(id); got != nil || !x.witnessCore(id).IsZero() || x.local(id) != nil {
			t.Errorf("group %d: got the witness %v and the replica %v, want neither", id, got, x.local(id))
		}
	}
	witness.Group = current
	if id, got := x.witnessOf(current); id != topic(2) || got != witness || x.local(replica.Group) != replica {
		t.Errorf("got the witness %v and the replica %v, want those of the table", got, x.local(replica.Group))
	}
	if delete(x.tracked, replica.Group); x.local(replica.Group) != nil {
		t.Error("got the replica of a group that is not tracked")
	}
}

func TestIndexListsReplicasByTopicAndPartition(t *testing.T) {
	x := groupIndex{table: partition.NewTable()}
	a1, b0, b2 := new(partition.Replica), new(partition.Replica), new(partition.Replica)
	x.table.Put(&partition.Topic{Name: "b", ID: topic(1), Replicas: []*partition.Replica{b0, nil, b2}})
	x.table.Put(&partition.Topic{Name: "a", ID: topic(2), Replicas: []*partition.Replica{nil, a1}})
	if got, want := slices.Collect(x.eachReplica), []*partition.Replica{a1, b0, b2}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTrackerCountsExactlyThePartitionsWithoutAReadyLeader(t *testing.T) {
	o := newPartOwner(t, largeTopic(3, 2, 3))
	lt, a := leaderTracker{cluster: o.cluster, index: o.index}, o.cluster.image.Topic("a")
	learn := func(index int, l partition.Leadership) func(*kit.Context) {
		return func(c *kit.Context) { lt.learn(c, a.Partitions[index].Group, &l, l.Node) }
	}
	withdraw := func(node int32) func(*kit.Context) {
		return func(c *kit.Context) { lt.withdraw(c, a.Partitions[0].Group, node) }
	}
	track := func(c *kit.Context) { lt.trackTopic(c, a) }
	for _, step := range []struct {
		name    string
		run     func(*kit.Context)
		unready int
	}{
		{"a leader before its topic", learn(0, partition.Leadership{Node: 2, Epoch: 5, Ready: true}), 0},
		{"the topic", track, 2},
		{"the topic again", track, 2},
		{"a leader that is not ready", learn(1, partition.Leadership{Node: 2, Epoch: 5}), 2},
		{"that leader is ready", learn(1, partition.Leadership{Node: 2, Epoch: 5, Ready: true}), 1},
		{"an older epoch", learn(1, partition.Leadership{Node: 3, Epoch: 4}), 1},
		{"a follower withdraws", withdraw(3), 1},
		{"the leader withdraws", withdraw(2), 2},
		{"the deletion", func(c *kit.Context) { lt.untrackTopic(c, a.ID) }, 0},
	} {
		if o.do(step.run); lt.waiters.unready[a.ID] != step.unready {
			t.Fatalf("%s: got %d unready partitions, want %d", step.name, lt.waiters.unready[a.ID], step.unready)
		}
	}
	if led := o.index.ledBy(2); len(o.index.tracked)+len(o.index.followed)+len(led) > 0 {
		t.Errorf("got the groups %v and the leaderships %v of a deleted topic", o.index.tracked, led)
	}
}

func TestTrackerSweepsLeadersOfDeletedGroupsButNotOfFutureOnes(t *testing.T) {
	o := newPartOwner(t, topicOf("a", topic(1), 2), topicOf("b", topic(2), 2))
	existing, deleted, future := o.partition("a").Group, o.partition("b").Group, o.cluster.image.NextGroup()
	o.cluster.image, _ = o.cluster.image.Apply(remove(topic(2)))
	lt := leaderTracker{cluster: o.cluster, index: o.index}
	o.do(func(c *kit.Context) {
		lt.trackTopic(c, o.cluster.image.Topic("a"))
		for _, id := range []wal.GroupID{existing, deleted, future} {
			lt.learn(c, id, &partition.Leadership{Node: 2, Epoch: 5, Ready: true}, 2)
		}
		lt.sweep(c)
	})
	if got, want := o.index.ledBy(2), []wal.GroupID{existing, future}; !slices.Equal(got, want) {
		t.Errorf("got the leaders of %v, want those of %v", got, want)
	}
}

func TestBalancerQueuesAGroupOnceAndTransfersInBatches(t *testing.T) {
	o := newPartOwner(t, largeTopic(maxBalanceTransfers+1, 2, 1))
	for _, replica := range o.addReplicas("a", new(partition.Options)) {
		o.lead(replica, o.cluster.image.Topic("a").Partitions[replica.Partition].Replicas)
	}
	lb := leaderBalancer{cluster: o.cluster, index: o.index, actors: o.actors}
	o.do(lb.checkAll)
	o.do(lb.checkAll)
	for i, want := range []int{maxBalanceTransfers, 1, 0} {
		o.received = nil
		o.clock.Advance(transferInterval)
		for range only[transferQueued](o.received) {
			o.do(lb.onTransferQueued)
		}
		got := only[group.Transfer](o.sent.All())
		elsewhere := slices.ContainsFunc(got, func(m group.Transfer) bool { return brokerOf(m.To) != 2 })
		if len(got) != want || elsewhere {
			t.Fatalf("batch %d: got %d transfers, want %d; to a wrong node: %t", i, len(got), want, elsewhere)
		}
	}
	if len(only[transferQueued](o.received)) > 0 {
		t.Error("the timer runs although the queue is empty")
	}
}

func TestBalancerDropsATransferToAReplicaThatHasLeftTheISR(t *testing.T) {
	o := newPartOwner(t, topicOf("a", topic(1), 2, 1))
	voters := o.partition("a").Replicas
	local := o.lead(o.addReplicas("a", new(partition.Options))[0], voters)
	lb := leaderBalancer{cluster: o.cluster, index: o.index, actors: o.actors}
	if o.do(lb.checkAll); !local.queued {
		t.Fatal("the leadership is not queued for its preferred replica")
	}
	local.child.Tell(group.MembersChanged{
		Term: leaderTerm, Voters: raftIDs(voters), InSync: []uint64{local.replica.ID},
	})
	o.do(lb.onTransferQueued)
	if got := o.sent.All(); len(got) > 0 || local.queued || len(lb.queue) > 0 {
		t.Errorf("got %+v and the queue %v, want neither", got, lb.queue)
	}
}

func TestReassignmentHasOneReportUnderWayAndOnlyAConfirmedOneIsSubmitted(t *testing.T) {
	for _, refusal := range []error{nil, group.ErrNotLeader{}} {
		o := newPartOwner(t, topicOf("a", topic(1), 1, 2), reassign(topic(1), 1, 3))
		p := o.partition("a")
		local := o.lead(o.addReplicas("a", new(partition.Options))[0], p.Target())
		rs := reassignments{
			cluster: o.cluster, actors: o.actors, completing: map[wal.GroupID]removalReport{},
		}
		report := func(c *kit.Context) { rs.maybeComplete(c, p, local) }
		o.do(report)
		o.do(report)
		confirm := kittest.Expect[group.Propose](t, o.sent, time.Second)
		if confirm.Request != (group.Confirm{Term: leaderTerm}) {
			t.Fatalf("got %+v, want a confirmation of the term", confirm.Request)
		}
		o.sent.ExpectNone(t)
		o.do(func(c *kit.Context) { rs.onConfirmed(c, group.Proposed{Token: confirm.Token, Err: refusal}) })
		o.do(report)
		if refusal == nil {
			request := kittest.Expect[metadata.Submit](t, o.sent, time.Second).Request
			if m, _ := request.(controller.CompleteReassignment); !slices.Equal(m.Target, p.Target()) {
				t.Errorf("got %+v, want the completion with %v", request, p.Target())
			}
		} else if o.clock.Waiting() == 0 {
			t.Error("a report that was not confirmed is not repeated")
		}
		o.sent.ExpectNone(t)
	}
}

func TestLeaderMayChangeMembersOnlyWithTheImageOfItsBarrier(t *testing.T) {
	o := newPartOwner(t, topicOf("a", topic(1), 1, 2))
	before := o.partition("a").Replicas
	o.cluster.image, _ = o.cluster.image.Apply(reassign(topic(1), 1, 3))
	local, version := o.lead(o.addReplicas("a", new(partition.Options))[0], before), o.cluster.image.Version()
	rs := reassignments{
		cluster: o.cluster, actors: o.actors, nextBarrier: map[wal.GroupID]uint64{},
	}
	o.do(func(c *kit.Context) { rs.syncGroup(c, o.partition("a"), local) })
	if got := only[metadata.Submit](o.sent.All()); len(got) != 1 || got[0].Token != barrierToken {
		t.Fatalf("got %+v, want one read barrier", got)
	}
	for _, step := range []struct {
		reply metadata.Submitted
		term  uint64
	}{
		{metadata.Submitted{Err: errors.New("no controller")}, group.NoTerm},
		{metadata.Submitted{Version: version + 1}, group.NoTerm},
		{metadata.Submitted{Version: version}, leaderTerm},
	} {
		o.do(func(c *kit.Context) { rs.onReadBarrier(c, step.reply) })
		if got := local.replica.Want(); got.Term != step.term {
			t.Errorf("after %+v: got the target %+v, want it for term %d", step.reply, got, step.term)
		}
	}
}

func TestRetentionProposesForLeadersAndPublishesOnlyCommittedDeletions(t *testing.T) {
	o := newPartOwner(t, largeTopic(2, 1, 2))
	options := &partition.Options{FS: vfs.NewMem(), LogDir: "/", Log: zerolog.Nop()}
	replicas := o.addReplicas("a", options)
	for _, replica := range replicas {
		keepsNothing := partitionlog.Config{SegmentBytes: 1 << 20, RetentionMs: -1, RetentionBytes: 0}
		replica.Reconfigure(&partition.Config{Log: keepsNothing})
		machine, err := partition.OpenMachine(replica, options, nil, false)
		succeeds(t, err)
		t.Cleanup(machine.Close)
		b := batch.Build(batch.Options{}, batch.Record{Value: []byte("value")})
		b.Stamp(0, leaderTerm)
		succeeds(t, replica.Log().Append([]batch.Batch{b}))
	}
	o.lead(replicas[0], o.partition("a").Replicas)
	var r retention
	for committed, refusal := range []error{group.ErrNotLeader{}, nil} {
		o.do(func(c *kit.Context) { r.sweep(c, o.index, time.Hour) })
		got := only[group.Propose](o.sent.All())
		if len(got) != 1 || got[0].Request != (partition.DeleteRecords{Offset: 1}) ||
			got[0].Token != uint64(replicas[0].Group) {
			t.Fatalf("got %+v, want the deletion of the leader's record", got)
		}
		o.do(func(c *kit.Context) { r.onProposed(c, group.Proposed{Token: got[0].Token, Err: refusal}) })
		if len(o.published) != committed {
			t.Fatalf("got %+v after %d committed deletions", o.published, committed)
		}
	}
	if e, _ := o.published[0].(events.Event); e.Kind != events.RecordsExpired || e.Count != 1 {
		t.Errorf("got %+v, want one expired record", o.published[0])
	}
}
