package broker

import (
	"errors"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/ops/eventlog"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
)

func TestNoEndpointIsRegisteredBeforeAdmissionAndAllPorts(t *testing.T) {
	ls := kafkaListeners{all: []*kafkaListener{
		{settings: config.Listener{Name: "a", Advertise: "host:0"}}, {settings: config.Listener{Name: "b", Advertise: "proxy:7"}},
	}}
	bind := func(name string, wantRebound bool) {
		rebound, err := ls.noteBound(listener.Bound{Name: name, Addr: &net.TCPAddr{Port: 9092}})
		if err != nil || rebound != wantRebound {
			t.Errorf("%s: got %t and %v, want %t", name, rebound, err, wantRebound)
		}
	}
	ls.admitted = true
	if bind("a", false); ls.endpoints() != nil {
		t.Error("got endpoints with an unbound listener")
	}
	bind("b", false)
	bind("a", true)
	if got := ls.endpoints(); len(got) != 2 || got[0].Port != 9092 || got[1].Port != 7 {
		t.Errorf("got %v, want the bound port and the advertised one", got)
	}
	if ls.admitted = false; ls.endpoints() != nil {
		t.Error("got endpoints before the admission")
	}
}

func TestOnlyChangesOfLinksAndTheFirstStopAreRecorded(t *testing.T) {
	n := nodeEvents{recorder: &events.Recorder{Node: 1, Now: time.Now, Wake: func() {}}, process: new(eventlog.Process)}
	n.onLinkUp(link.Up{Node: 2})
	n.onLinkDown(link.Down{Node: 2, Err: errors.New("reset")}, false, false)
	n.onLinkDown(link.Down{Node: 3}, true, false)
	n.onLinkUp(link.Up{Node: 3})
	n.onLinkUp(link.Up{Node: 2})
	n.recordEnd(nil)
	n.recordEnd(nil)
	n.onLinkDown(link.Down{Node: 4}, false, false)
	var got []events.Kind
	for _, event := range n.recorder.Pending() {
		got = append(got, event.Kind)
	}
	if want := []events.Kind{events.LinkDown, events.LinkUp, events.NodeStops}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestStorageUnlocksOnceAndTheLatestDirectoryLast(t *testing.T) {
	var d nodeStorage
	var got []int
	for number := range 2 {
		d.deferUnlock(func() { got = append(got, number) })
	}
	d.unlock()
	if d.unlock(); !slices.Equal(got, []int{0, 1}) {
		t.Errorf("got %v, want [0 1]", got)
	}
}

func TestTheSettingOfConnectionsFitsTheBudget(t *testing.T) {
	var b budgets
	options := Options{Config: config.Default()}
	options.Config.Limits.Connections = 1<<31 - 1
	b.boundDescriptors(new(zerolog.Nop()), &options, 4)
	if got := int(options.Config.Limits.Connections); got > b.sockets || b.segments < 1 || b.segments > maxOpenFiles {
		t.Errorf("got %d connections with %+v", got, b)
	}
}

func TestAViewWithoutMetadataKnowsNoLeaderAndWaitsForNothing(t *testing.T) {
	view := newClusterView(1)
	if node, found, exists := view.leaderOf("orders", 0); node != partition.NoLeader || found || exists {
		t.Errorf("got %d, %t and %t", node, found, exists)
	}
	if !view.allInSync() || view.awaitsPromotion() {
		t.Error("a node without partitions and voters waits for them")
	}
}

func TestHTTPTakesLoginsOnlyIfAListenerDoes(t *testing.T) {
	for _, mechanisms := range [][]string{nil, {config.ScramSHA256}} {
		options, view := Options{Config: config.Default(), registry: prometheus.NewRegistry()}, newClusterView(1)
		options.Config.Listeners = []config.Listener{{Name: "outside", Bind: "127.0.0.1:9094", SASL: mechanisms}}
		if _, err := options.Config.Complete(); err != nil {
			t.Fatal(err)
		}
		view.policy = policy.NewView(options.Config, true, view.current)
		s := newSecurity(&options, &view, time.Now, new(budgets))
		if got := s.httpLogins()(view.policy.State()); (got != nil) != (mechanisms != nil) {
			t.Errorf("with %v: got %v", mechanisms, got)
		}
	}
}

func TestCoordinatorsArePromptedUntilBothKindsHaveLoadedTheirLogs(t *testing.T) {
	o, table := newPartOwner(t), partition.NewTable()
	groups := spawnRecipient[coordinatorkit.Look](o, nameGroups)
	transactions := spawnRecipient[coordinatorkit.Look](o, nameTransactions)
	cs := coordinators{env: &request.Env{
		Replicas: table, Groups: o.self.Child(nameGroups), Transactions: o.self.Child(nameTransactions),
	}}
	check := func(when string, want bool, prompts int) {
		t.Helper()
		if got := cs.checkLoaded(); got != want || len(*groups) != prompts || len(*transactions) != prompts {
			t.Errorf("%s: got %t after %d and %d prompts, want %t after %d", when, got, len(*groups),
				len(*transactions), want, prompts)
		}
	}
	lead := func(topic string, id image.TopicID) { // Only the actor of a replica publishes its leadership.
		replica := partition.NewReplica(topic, id, 0, 1, new(partition.Config))
		table.Put(&partition.Topic{Name: topic, ID: id, Replicas: []*partition.Replica{replica}})
		options := &partition.Options{Raft: kit.AddressFor("raft", func(any) {})}
		o.do(func(c *kit.Context) {
			c.Spawn(replica.Name(), partition.Spec(replica, options)).
				Tell(group.LeaderChanged{Leader: uint64(image.NewReplicaID(1, 1)), Term: 3, Ready: true})
		})
	}
	check("without the topics", true, 0)
	lead(image.OffsetsTopic, image.TopicID{1})
	check("while groups load", false, 1)
	cs.groups.Note(0, 3)
	check("with the groups", true, 1)
	lead(image.TransactionsTopic, image.TopicID{2})
	check("while transactions load", false, 2)
	cs.transactions.Note(0, 3)
	check("with both", true, 2)
}

func TestANodeWithoutABucketDeletesOnlyItsCachedRemoteSegments(t *testing.T) {
	fs := vfs.NewMem()
	dir, err := datadir.Open(fs, "data", 1)
	if err != nil {
		t.Fatal(err)
	}
	cache := dir.Path(cacheDir)
	if err := errors.Join(vfs.MkdirAllSync(fs, cache), vfs.WriteFileSync(fs, cache+"/notes.txt", nil),
		vfs.WriteFileSync(fs, cache+"/part-1-00000000000000000000.log", nil)); err != nil {
		t.Fatal(err)
	}
	r := remote{options: &Options{FS: fs}}
	if err := r.open(&nodeStorage{home: &shard.Shard{Dir: dir}}, kit.Address{}); err != nil || r.hasBucket() {
		t.Errorf("got %v, and a bucket: %t", err, r.hasBucket())
	}
	if names, err := fs.List(cache); err != nil || !slices.Equal(names, []string{"notes.txt"}) {
		t.Errorf("got %q and %v, want only the foreign file", names, err)
	}
}
