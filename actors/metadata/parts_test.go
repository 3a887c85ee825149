package metadata

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
)

// The tests of this file run each part without an Actor.

// outbox keeps the messages that are sent to its address.
type outbox []any

func (o *outbox) address() kit.Address {
	return kit.AddressFor("outbox", func(message any) { *o = append(*o, message) })
}

// take returns the messages since its last call.
func (o *outbox) take() (messages []any) {
	messages, *o = *o, nil
	return messages
}

// fixedLinks are the links of node 1. Each node runs on the directory that imageOf registers for it.
type fixedLinks struct {
	up   map[int32]bool
	sent outbox
}

func (l *fixedLinks) Alive(node int32) bool  { return l.up[node] }
func (l *fixedLinks) Link(int32) kit.Address { return l.sent.address() }
func (l *fixedLinks) Nodes() []int32         { return slices.Sorted(maps.Keys(l.up)) }
func (l *fixedLinks) view() peerLinks        { return peerLinks{Peers: l, self: 1} }

func (l *fixedLinks) Hello(node int32) (link.Hello, bool) {
	return link.Hello{Node: node, Directory: image.TopicID{byte(node)}.String()}, l.up[node]
}

// imageOf returns the image of a cluster with these brokers.
func imageOf(brokers ...int32) *image.Image {
	i, _ := image.New().Apply(&metadatapb.Command{
		Kind: &metadatapb.Command_FormCluster{FormCluster: &metadatapb.FormCluster{ClusterId: "c"}},
	})
	for _, id := range brokers {
		directory := [16]byte{byte(id)}
		broker := &metadatapb.RegisterBroker{Id: id, Directory: directory[:], Raft: "node:" + nodeList([]int32{id})}
		i, _ = i.Apply(&metadatapb.Command{Kind: &metadatapb.Command_RegisterBroker{RegisterBroker: broker}})
	}
	return i
}

// firstTurn is an actor that runs a function when it starts.
type firstTurn func(*kit.Context)

func (run firstTurn) Receive(c *kit.Context) {
	if _, is := c.Message().(kit.Started); is {
		run(c)
	}
}

// inTurn gives a test a kit.Context.
func inTurn(t *testing.T, run func(*kit.Context)) {
	system, _ := kittest.NewInline(t)
	finished := false
	system.Spawn("part", kit.Spec{New: func() kit.Actor {
		return firstTurn(func(c *kit.Context) { run(c); finished = true })
	}})
	if !finished {
		t.Fatal("the turn has not finished")
	}
}

func emptyDirectory(t *testing.T) dataDirectory {
	dir, err := datadir.Open(vfs.NewMem(), "data", 1)
	if err != nil {
		t.Fatal(err)
	}
	return dataDirectory{Identity: dir, id: image.TopicID{1}, node: 1, hasPeers: true}
}

func TestSubscribersAreToldOnceAndOnlyWhileTheyLive(t *testing.T) {
	var s subscribers
	system, _ := kittest.NewInline(t)
	reconciler := kittest.NewProbe(system, "reconciler")
	if m := (Subscribe{Who: reconciler.Address, Reconciler: true}); !s.add(m) || s.add(m) {
		t.Error("a subscriber is new exactly once")
	}
	for range 2 {
		s.tell(ImageChanged{})
		s.tellReconciler(ControllerChanged{})
		s.remove(reconciler.Address)
	}
	if got := reconciler.All(); len(got) != 2 {
		t.Errorf("got %v, want one image and one ControllerChanged", got)
	}
}

func TestOneBlockOfProducerIDsIsAskedForAtATime(t *testing.T) {
	var caller outbox
	ids, m := producerIDs{waiting: kit.NewStash(2)}, AllocateProducerID{ReplyTo: caller.address()}
	if !ids.ask(m) || ids.ask(m) || ids.ask(m) || !ids.stock(7, 1) {
		t.Error("want a block for the first request, and another if the block is too small")
	}
	ids.refuse()
	refused := ProducerIDAllocated{Err: errNoProducerIDs}
	if got := caller.take(); !slices.Equal(got, []any{refused, ProducerIDAllocated{ID: 7}, refused}) {
		t.Errorf("got %v", got)
	}
	if !ids.ask(m) {
		t.Error("a request after a failure asks for no block")
	}
}

func TestAVersionWaitEndsWithTheLastLinkedPeer(t *testing.T) {
	inTurn(t, func(c *kit.Context) {
		var caller outbox
		links := &fixedLinks{up: map[int32]bool{2: true, 3: true, 4: false}}
		w := versionWaits{links: links.view(), open: map[uint64]*versionWait{}}
		w.begin(c, AwaitPeers{ReplyTo: caller.address()}, imageOf(1, 2, 3, 4), 9)
		if w.maybeCountPeer(link.Returned{Token: 9}); len(links.sent) != 2 || len(caller) > 0 {
			t.Errorf("got the calls %v and the early answers %v", links.sent, caller)
		}
		w.maybeCountPeer(link.Returned{Token: 9})
		if w.end(9); len(caller) != 1 {
			t.Errorf("got %v, want one answer", caller)
		}
	})
}

func TestAVersionCallWaitsForItsVersionOrTwoTicks(t *testing.T) {
	var caller outbox
	var calls versionCalls
	for _, version := range []uint64{2, 3} {
		body, _ := versionMethod.Request.Encode(version) // It cannot fail.
		calls.accept(link.Incoming{Body: body, ReplyTo: caller.address()}, 1)
	}
	calls.expire()
	calls.answer(2)
	calls.expire()
	if len(caller) != 2 || caller[0].(link.Answer).Err != nil || caller[1].(link.Answer).Err == nil {
		t.Errorf("got %v, want an answer and a refusal", caller)
	}
}

func TestTheDataDirectoryKnowsTheInitialVoters(t *testing.T) {
	alone, joiner := emptyDirectory(t), emptyDirectory(t)
	if err := alone.bootstrapAlone(); err != nil || !slices.Equal(alone.voters(), []uint64{alone.replica()}) {
		t.Errorf("a node that began alone has the voters %v: %v", alone.voters(), err)
	}
	if err := joiner.SetIncarnation(2); err != nil || joiner.voters() != nil {
		t.Errorf("a node that has joined has the voters %v: %v", joiner.voters(), err)
	}
	other := image.TopicID{9}.String()
	if joiner.checkReplaced(other, 2) != nil || joiner.checkReplaced(other, 3) == nil {
		t.Error("only a later incarnation replaces a directory")
	}
}

func TestTheStatusIsBroadcastOnlyWhenItChanges(t *testing.T) {
	data := emptyDirectory(t)
	inTurn(t, func(c *kit.Context) {
		links := &fixedLinks{up: map[int32]bool{2: true, 3: true}}
		e := newStatusExchange(&Options{Configured: three}, links.view(), data)
		for _, i := range []*image.Image{image.New(), imageOf(1)} {
			e.broadcast(c, i)
			e.broadcast(c, i)
			if got := links.sent.take(); len(got) != 2 {
				t.Errorf("got %d notices in the state %v, want one for each peer", len(got), e.told.state)
			}
		}
	})
}

// fixedDiscoverer records the addresses that are asked and the writes.
type fixedDiscoverer struct {
	asked  []string
	stores int
}

func (d *fixedDiscoverer) Ask(_ *kit.Context, _ *kit.BackgroundTasks, address string, _ bool) {
	d.asked = append(d.asked, address)
}

func (d *fixedDiscoverer) Store(datadir.Addresses) error {
	d.stores++
	return nil
}

func TestAddressesAreSentOnceAndStoredOnlyByAMember(t *testing.T) {
	inTurn(t, func(c *kit.Context) {
		var host outbox
		disk, links := &fixedDiscoverer{}, &fixedLinks{}
		options := &Options{NodeID: 1, Raft: host.address(), Current: NewCurrent(), Discoverer: disk}
		p := peerAddresses{options: options, links: links.view()}
		for stores, phase := range []logPhase{undecided, running} {
			p.sync(c, logState{phase: phase, image: imageOf(1, 2)})
			p.sync(c, logState{phase: phase, image: imageOf(1, 2)})
			if len(host) != 1 || disk.stores != stores {
				t.Errorf("phase %d: got %v and %d writes", phase, host, disk.stores)
			}
		}
	})
}

func TestTheSearchAsksOneAddressAtATime(t *testing.T) {
	inTurn(t, func(c *kit.Context) {
		discoverer, log := &fixedDiscoverer{}, logState{image: image.New()}
		options := &Options{Join: []string{"a", "b"}, Current: NewCurrent(), Discoverer: discoverer}
		s := search{
			options: options, addresses: &peerAddresses{}, reasons: map[string]string{},
		}
		response := discovery.Response{Outcome: discovery.Wait, Reason: "busy"}
		s.discover(c, log)
		s.discover(c, log)
		if s.accept(c, log, Discovered{Address: "b"}) || len(discoverer.asked) != 1 {
			t.Errorf("asked %v before the first response", discoverer.asked)
		}
		for _, address := range options.Join {
			s.accept(c, log, Discovered{Address: address, Response: response})
		}
		if !slices.Equal(discoverer.asked, options.Join) || !s.timer.IsSet() ||
			!strings.Contains(s.joinWaitReason(), "b: busy") {
			t.Errorf("asked %v, and waits because of %q", discoverer.asked, s.joinWaitReason())
		}
	})
}

func TestABrokerIsDemotedOnlyWhileTheOthersHaveAQuorum(t *testing.T) {
	var core outbox
	links, log := &fixedLinks{up: map[int32]bool{3: true}}, logState{phase: running, image: imageOf(three...)}
	l := logMembers{links: links.view(), core: core.address(), removals: removals{7: 3}}
	isVoter := func() bool { return slices.Contains(l.wanted.Voters, uint64(log.image.Broker(3).Replica())) }
	if l.sync(log); !isVoter() {
		t.Error("broker 3 is demoted while broker 2 is away")
	}
	links.up[2] = true
	l.sync(log)
	if l.sync(log); isVoter() || len(core) != 2 {
		t.Errorf("got %v, want a second target without the vote of broker 3", core)
	}
}

func TestTheVotersArePolledUntilAllArePromoted(t *testing.T) {
	inTurn(t, func(c *kit.Context) {
		var core outbox
		current := NewCurrent()
		current.publish(imageOf(three...))
		p := voterPoll{links: (&fixedLinks{}).view(), core: core.address(), current: current}
		if p.start(c); len(core.take()) != 1 || !p.timer.IsSet() {
			t.Error("there is no poll although no voter is known")
		}
		var described group.ReplicaDescribed
		described.State.Memberships = []group.Membership{{Voters: members(current.Image(), nil).Voters}}
		p.onReplicaState(c, described)
		if p.reset(c); len(core) > 0 || p.timer.IsSet() {
			t.Errorf("got %v after all promotions", core)
		}
	})
}
