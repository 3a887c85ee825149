package broker

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/broker/internal/report"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
)

// The tests of this file run the parts that act when a node starts or stops, each without an Actor.

// spawnRecipient starts a child of the owner, and returns the list to which it adds its messages of type M.
func spawnRecipient[M any](o *partOwner, name string) *[]M {
	got := new([]M)
	o.do(func(c *kit.Context) {
		c.Spawn(name, kit.Spec{New: func() kit.Actor {
			return kit.Func(func(c *kit.Context) {
				if m, is := c.Message().(M); is {
					*got = append(*got, m)
				}
			})
		}})
	})
	return got
}

// viewAfter returns the view of node 1 in a new cluster that has applied the commands.
func viewAfter(t *testing.T, commands ...*metadatapb.Command) *clusterView {
	t.Helper()
	view := newClusterView(1)
	machine, err := metadata.OpenMachine(metadata.MachineConfig{Current: view.current}, nil)
	if err != nil {
		t.Fatal(err)
	}
	form := &metadatapb.Command_FormCluster{FormCluster: &metadatapb.FormCluster{ClusterId: "c"}}
	for at, command := range slices.Insert(commands, 0, &metadatapb.Command{Kind: form}) {
		entry := applier.Entry{Index: uint64(at + 1), Data: metadatapb.EncodeCommand(command)}
		events, err := machine.Apply([]applier.Entry{entry})
		if err != nil {
			t.Fatal(err)
		}
		if rejected, is := events[0].(image.Rejected); is {
			t.Fatal(rejected.Err)
		}
	}
	return &view
}

// registrationOf returns the command that registers a broker which reads metadata up to a format.
func registrationOf(id, format int32) *metadatapb.Command {
	directory := [16]byte{byte(id)}
	broker := &metadatapb.RegisterBroker{
		Id: id, Directory: directory[:],
		Features: []*metadatapb.FeatureRange{{Name: features.Format, Min: 1, Max: format}},
	}
	return &metadatapb.Command{Kind: &metadatapb.Command_RegisterBroker{RegisterBroker: broker}}
}

// lifecycleChange returns the command that sets the state of broker 1, and raises the metadata format.
func lifecycleChange(l image.Lifecycle) *metadatapb.Command {
	node := &metadatapb.NodeChange{Id: 1, State: image.LifecycleProto(l)}
	change := &metadatapb.AlterPlacement{Nodes: []*metadatapb.NodeChange{node}}
	return &metadatapb.Command{
		Format: image.PlacementFormat, Kind: &metadatapb.Command_AlterPlacement{AlterPlacement: change},
	}
}

func TestStartupAwaitsTheLeadersOfAllTopicsForALimitedTime(t *testing.T) {
	o, id := newPartOwner(t), image.TopicID{7}
	asked := spawnRecipient[replicamanager.AwaitLeaders](o, namePartitions)
	create := &metadatapb.Command_CreateTopic{CreateTopic: &metadatapb.CreateTopic{
		Name: "orders", Id: id[:],
		Partitions: []*metadatapb.Assignment{{Brokers: []int32{1}}, {Brokers: []int32{1}}},
	}}
	i := viewAfter(t, registrationOf(1, 1), &metadatapb.Command{Kind: create}).current.Image()
	var s startup
	deadlines := 0
	o.receive = func(c *kit.Context) {
		if _, is := c.Message().(electionOver); is {
			deadlines++
		}
	}
	o.do(func(c *kit.Context) { s.awaitLeaders(c, i) })
	last := i.Topic("orders").Partitions[1].Group
	if got := *asked; len(got) != 1 || !slices.Equal(got[0].Topics, []image.TopicID{id}) ||
		got[0].Last != last || got[0].ReplyTo.ID() != o.self.ID() {
		t.Errorf("got %+v, want one request for the topic, up to group %d", got, last)
	}
	if o.clock.Advance(electionTime - time.Millisecond); deadlines != 0 {
		t.Error("the wait ends before electionTime")
	}
	if o.clock.Advance(time.Millisecond); deadlines != 1 {
		t.Errorf("got %d ends of the wait after electionTime, want 1", deadlines)
	}
}

// recoveryOf returns a dataRecovery with an empty data directory.
func recoveryOf(t *testing.T, view *clusterView) (*dataRecovery, *datadir.Dir) {
	t.Helper()
	dir, err := datadir.Open(vfs.NewMem(), "data", 1)
	if err != nil {
		t.Fatal(err)
	}
	reporter := &report.Reporter{Sources: report.Sources{Current: view.current}}
	return &dataRecovery{view: view, report: reporter, storage: &nodeStorage{home: &shard.Shard{Dir: dir}}}, dir
}

func TestAReportOfLossStaysInTheDirectoryUntilTheMetadataHasStoredIt(t *testing.T) {
	for _, test := range []struct {
		name         string
		answer       error
		submits      int
		kept, served bool
	}{
		{name: "stored", submits: 1, served: true},
		{name: "refused", answer: errors.New("no controller"), submits: 1, kept: true},
	} {
		o, served := newPartOwner(t), false
		submits := spawnRecipient[metadata.Submit](o, nameMetadata)
		r, dir := recoveryOf(t, viewAfter(t, registrationOf(1, image.SalvageFormat)))
		if err := dir.NoteLoss("records are lost"); err != nil {
			t.Fatal(err)
		}
		reportLosses := func(c *kit.Context) { served = r.reportLosses(c) }
		if o.do(reportLosses); len(dir.Losses()) != 1 || len(*submits) != test.submits {
			t.Errorf("%s: got the reports %q and %d requests before an answer", test.name, dir.Losses(), len(*submits))
		}
		for _, submit := range *submits {
			submit.ReplyTo.Tell(metadata.Submitted{Err: test.answer})
		}
		if o.do(reportLosses); served != test.served || (len(dir.Losses()) > 0) != test.kept {
			t.Errorf("%s: got %t with the reports %q", test.name, served, dir.Losses())
		}
	}
}

func TestAnOlderCopyIsFatalAndALossOnlyIfItHasServed(t *testing.T) {
	o, older := newPartOwner(t), &datadir.RefusedError{Dir: "data", Reason: "is an older copy"}
	r, dir := recoveryOf(t, viewAfter(t))
	refuse := func(cause error, isServing bool) (fatal error) {
		o.do(func(c *kit.Context) { fatal = r.onPeerRefused(c, link.Refused{Node: 2, Err: cause}, isServing) })
		return fatal
	}
	if err := refuse(errors.New("another cluster"), true); err != nil || len(dir.Losses()) > 0 {
		t.Errorf("a fault of the peer: got %v and the reports %q", err, dir.Losses())
	}
	if err := refuse(older, false); !errors.Is(err, older) || len(dir.Losses()) > 0 {
		t.Errorf("before serving: got %v and the reports %q", err, dir.Losses())
	}
	for _, isServing := range []bool{true, false} { // The refusal of the next start repeats the report.
		err := refuse(older, isServing)
		if got := dir.Losses(); !errors.Is(err, older) || len(got) != 1 || !strings.Contains(err.Error(), got[0]) {
			t.Errorf("after serving: got %v and the reports %q", err, got)
		}
	}
}

func TestMaintenanceBeginsOnlyWithPeers(t *testing.T) {
	self, peer := registrationOf(1, image.PlacementFormat), registrationOf(2, image.PlacementFormat)
	o := newPartOwner(t)
	submits := spawnRecipient[metadata.Submit](o, nameMetadata)
	begin := func(commands ...*metadatapb.Command) (follows bool) {
		m := restartMaintenance{view: viewAfter(t, commands...)}
		o.do(func(c *kit.Context) { follows = m.begin(c, time.Minute) })
		return follows
	}
	if begin(self) || len(*submits) > 0 {
		t.Errorf("got the requests %+v without peers", *submits)
	}
	if !begin(self, peer) || len(*submits) != 1 {
		t.Fatalf("got %+v, want one request", *submits)
	}
	submit, want := (*submits)[0], controller.SetMaintenance{Broker: 1, On: true, ForRestart: true}
	if submit.Request != want || submit.Timeout != maintenanceTime {
		t.Errorf("got %+v, want %+v within %v", submit, want, maintenanceTime)
	}
	var begun maintenanceBegun
	o.receive = func(c *kit.Context) { begun, _ = c.Message().(maintenanceBegun) }
	refusal := errors.New("no controller")
	if submit.ReplyTo.Tell(metadata.Submitted{Err: refusal}); !errors.Is(begun.err, refusal) {
		t.Errorf("got %v, want the answer of the controller", begun.err)
	}
}

func TestOnlyTheMaintenanceForARestartEndsWhenItIsOverdue(t *testing.T) {
	for _, forRestart := range []bool{false, true} {
		o, settings := newPartOwner(t), config.Default()
		submits := spawnRecipient[metadata.Submit](o, nameMetadata)
		state := image.Lifecycle{State: image.Maintenance, ForRestart: forRestart}
		view := viewAfter(t, registrationOf(1, image.PlacementFormat), lifecycleChange(state))
		view.policy = policy.NewView(settings, true, view.current)
		m := restartMaintenance{view: view, report: &report.Reporter{Begun: o.clock.Now()}}
		o.clock.Advance(settings.Reconciler.RepairAfter)
		o.do(m.maybeEnd)
		end := controller.SetMaintenance{Broker: 1, ForRestart: true}
		if got := *submits; forRestart && (len(got) != 1 || got[0].Request != end) || !forRestart && len(got) > 0 {
			t.Errorf("%+v: got the requests %+v", state, got)
		}
	}
}

func TestTheProducerDrainsAfterTheMembersOrTheirDeadline(t *testing.T) {
	for _, memberStops := range []bool{true, false} {
		o, ends := newPartOwner(t), 0
		var a clientActors
		var member kit.Address
		o.receive = func(c *kit.Context) {
			switch m := c.Message().(type) {
			case kit.Terminated:
				a.onTerminated(c, m.Who)
			case kafkaclient.Continuation:
				m(c)
			}
		}
		o.do(func(c *kit.Context) {
			a.producer, member = c.Spawn(nameProducer, o.childSpec()), c.Spawn("member", o.childSpec())
			a.addMember(c, member)
			a.drain(c, time.Minute, func(*kit.Context) { ends++ })
		})
		o.expect("member broker.Stop", "member kit.Started", "producer kit.Started")
		if memberStops {
			o.do(func(c *kit.Context) { c.Stop(member) })
			o.expect("member kit.Stopped", "producer kafkaclient.Drain")
		} else {
			o.clock.Advance(time.Minute)
			o.expect("producer kafkaclient.Drain")
		}
		if ends > 0 {
			t.Error("the drain ends before the producer has answered")
		}
		o.do(func(c *kit.Context) { a.onFlushed(c, kafkaclient.Drained{}) })
		if ends != 1 || (a.err == nil) != memberStops {
			t.Errorf("the member stops: %t; got %d ends of the drain, with %v", memberStops, ends, a.err)
		}
	}
}
