package broker

import (
	"errors"
	"fmt"
	"math"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/goleak"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/protocol"
)

// askNode asks the root one question.
func askNode[T any](t *testing.T, running *Running, question func(kit.Address) any) T {
	t.Helper()
	ctx := bounded(t)
	got, err := kit.Ask[T](ctx, running.System(), running.Broker(), question)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

func createTopic(t *testing.T, running *Running, name string) {
	t.Helper()
	request := kmsg.NewPtrCreateTopicsRequest()
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, 1, 1
	request.Topics, request.TimeoutMillis = append(request.Topics, topic), 10_000
	request.SetVersion(7)
	got := askNode[Responded](t, running, func(a kit.Address) any { return Request{Body: request, ReplyTo: a, Token: 9} })
	body, ok := got.Body.(*kmsg.CreateTopicsResponse)
	if got.Err != nil || got.Token != 9 || !ok || body.Topics[0].ErrorCode != 0 {
		t.Fatalf("got %+v, want the topic", got)
	}
}

func produceOne(t *testing.T, running *Running, topic, value string) Produced {
	t.Helper()
	return askNode[Produced](t, running, func(a kit.Address) any {
		record := Record{Key: []byte("k"), Value: []byte(value), Headers: []Header{{Key: "h", Value: []byte("v")}}}
		return Produce{Topic: topic, Records: []Record{record}, ReplyTo: a, Token: 3}
	})
}

func fetchFrom(t *testing.T, running *Running, fetch Fetch) Fetched {
	t.Helper()
	return askNode[Fetched](t, running, func(a kit.Address) any { fetch.ReplyTo = a; return fetch })
}

func TestRecordsWithoutASocket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := embedded(t, memoryDisk(), memnet.New(), "here", nil)
		defer stopNode(t, node)
		createTopic(t, node, "orders")
		for i, value := range []string{"one", "two", "three"} {
			if got := produceOne(t, node, "orders", value); got.Err != nil || got.BaseOffset != int64(i) || got.Token != 3 {
				t.Fatalf("got %+v, want offset %d", got, i)
			}
		}
		got := fetchFrom(t, node, Fetch{Topic: "orders", Offset: 1, Token: 5})
		if got.Err != nil || got.Token != 5 || len(got.Records) != 2 || got.Next != 3 || got.HighWatermark != 3 {
			t.Fatalf("got %+v, want two records", got)
		}
		first := got.Records[0]
		if first.Offset != 1 || string(first.Value) != "two" || string(first.Key) != "k" || first.Headers[0].Key != "h" ||
			time.Since(first.Timestamp) > 30*time.Second {
			t.Errorf("got %+v, want the record as it was produced", first)
		}
	})
}

func TestFetchThatEndsBeforeALargeBatchDoesNotWaitForMinBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := embedded(t, memoryDisk(), memnet.New(), "here", nil)
		defer stopNode(t, node)
		createTopic(t, node, "orders")
		for range 2 {
			produceOne(t, node, "orders", strings.Repeat("x", 60_000))
		}
		begun := time.Now()
		got := fetchFrom(t, node, Fetch{Topic: "orders", MinBytes: 100_000, MaxBytes: 100_000, Wait: time.Second})
		if waited := time.Since(begun); len(got.Records) != 1 || waited > 0 {
			t.Errorf("got %d records and %v after %v, want one at once", len(got.Records), got.Err, waited)
		}
	})
}

// TestWhatClientsAreRefusedIsRefusedHere: the checks of both ways are the same.
func TestWhatClientsAreRefusedIsRefusedHere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := embedded(t, memoryDisk(), memnet.New(), "here", nil)
		defer stopNode(t, node)
		createTopic(t, node, "orders")
		if got := produceOne(t, node, "nothing", "x"); protocol.CodeOf(got.Err) != protocol.UnknownTopicOrPartition {
			t.Errorf("got %v for a topic that is not there", got.Err)
		}
		if got := produceOne(t, node, "orders", strings.Repeat("x", 2<<20)); protocol.CodeOf(got.Err) != protocol.MessageTooLarge {
			t.Errorf("got %v for a record that is too large", got.Err)
		}
		empty := askNode[Produced](t, node, func(a kit.Address) any { return Produce{Topic: "orders", ReplyTo: a} })
		if empty.Err == nil {
			t.Error("got no records taken, want them refused")
		}
		for fetch, want := range map[*Fetch]protocol.Code{
			{Topic: "nothing"}:              protocol.UnknownTopicOrPartition,
			{Topic: "orders", Offset: 7}:    protocol.OffsetOutOfRange,
			{Topic: "orders", Partition: 3}: protocol.UnknownTopicOrPartition,
		} {
			if got := fetchFrom(t, node, *fetch); protocol.CodeOf(got.Err) != want {
				t.Errorf("%+v: got %v, want %v", fetch, got.Err, want)
			}
		}
		produce := kmsg.NewPtrProduceRequest()
		produce.SetVersion(9)
		got := askNode[Responded](t, node, func(a kit.Address) any { return Request{Body: produce, ReplyTo: a} })
		if got.Err == nil {
			t.Error("got a raw produce request taken, want it refused")
		}
	})
}

// TestMessagesThatMakeNoSenseAreRefused: each is answered, by an actor that goes on.
func TestMessagesThatMakeNoSenseAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := embedded(t, memoryDisk(), memnet.New(), "here", nil)
		defer stopNode(t, node)
		createTopic(t, node, "orders")
		future, groupless := kmsg.NewPtrMetadataRequest(), kmsg.NewPtrJoinGroupRequest()
		future.SetVersion(99)
		groupless.Group = strings.Repeat("g", 40_000) // a length that two bytes do not hold
		for name, body := range map[string]kmsg.Request{
			"nothing": nil, "a nil request": (*kmsg.MetadataRequest)(nil), "a version to come": future,
			"a long name": groupless, "an API that is not served": kmsg.NewPtrControlledShutdownRequest(),
		} {
			got := askNode[Responded](t, node, func(a kit.Address) any { return Request{Body: body, ReplyTo: a, Token: 7} })
			if got.Err == nil || errors.Is(got.Err, kit.ErrStopped) || got.Token != 7 {
				t.Errorf("%s: got %+v, want to hear what is wrong", name, got)
			}
		}
		record := []Record{{Value: []byte("v"), Timestamp: time.UnixMilli(-5)}}
		for name, m := range map[string]Produce{
			"no topic": {Records: record}, "a negative partition": {Topic: "orders", Partition: -1, Records: record},
			"no producer id": {Topic: "orders", Records: record, Producer: &Producer{ID: -1, TransactionalID: "payments"}},
		} {
			got := askNode[Produced](t, node, func(a kit.Address) any { m.ReplyTo = a; return m })
			if got.Err == nil || errors.Is(got.Err, kit.ErrStopped) {
				t.Errorf("%s: got %+v, want to hear what is wrong", name, got)
			}
		}
		got := fetchFrom(t, node, Fetch{Topic: "orders", Offset: -1, MaxBytes: -1, MinBytes: -1, Wait: math.MinInt64})
		if protocol.CodeOf(got.Err) != protocol.OffsetOutOfRange {
			t.Errorf("got %+v for a negative offset", got)
		}
		for _, nobody := range []any{
			Request{}, Produce{}, Fetch{}, Watch{}, Next{}, Unwatch{}, Subscribe{}, Unsubscribe{}, Await{},
		} {
			node.Broker().Tell(nobody)
		}
		if got := produceOne(t, node, "orders", "one"); got.Err != nil {
			t.Errorf("got %v from a node that was told nonsense", got.Err)
		}
		for _, part := range node.Tree()[0].Children {
			if part.Failures > 0 {
				t.Errorf("%s has failed: %s", part.Name, part.Failure)
			}
		}
	})
}

// TestWatchesAndSubscriptionsEndWithWhoAsked: on a partition at rest nothing else would end them.
func TestWatchesAndSubscriptionsEndWithWhoAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := embedded(t, memoryDisk(), memnet.New(), "here", nil)
		defer stopNode(t, node)
		createTopic(t, node, "orders")
		host := kit.NewSystem(kit.SystemConfig{})
		caller, other := kittest.NewProbe(host, "storage"), kittest.NewProbe(host, "other")
		for _, who := range []kit.Address{caller.Address, other.Address} {
			node.Broker().Tell(Subscribe{Who: who})
			for token := range uint64(3) {
				node.Broker().Tell(Watch{Topic: "orders", ReplyTo: who, Token: token})
			}
		}
		for _, want := range []int{6, 3, 0} {
			synctest.Wait()
			if got := watches(node); got != want {
				t.Errorf("got %d watches, want %d", got, want)
			}
			host.Stop(caller.Address)
			caller = other
		}
		host.Shutdown()
		if got := produceOne(t, node, "orders", "one"); got.Err != nil {
			t.Errorf("got %v from a node whose subscriber was called as a part of it", got.Err)
		}
	})
}

// watches counts the actors that read for somebody.
func watches(node *Running) (count int) {
	for _, part := range node.Tree()[0].Children {
		if part.Name == nameLocal {
			count = len(part.Children)
		}
	}
	return count
}

// TestWatchBeforeReadySaysWhatToDo: it cannot begin yet, and the node has not stopped.
func TestWatchBeforeReadySaysWhatToDo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		host := kit.NewSystem(kit.SystemConfig{})
		defer host.Shutdown()
		caller, release := kittest.NewProbe(host, "caller"), make(chan struct{})
		options := optionsFor(memoryDisk(), memnet.New(), "here")
		options.Trace = func(who kit.Address, message any) {
			if _, begins := message.(kit.Started); begins && who.Name() == nameStorage {
				<-release
			}
		}
		if err := options.configure(); err != nil {
			t.Fatal(err)
		}
		options.complete()
		system := kit.NewSystem(options.system())
		defer system.Shutdown()
		defer close(release)
		system.Spawn("broker", Spec(system, options, func(error) {})).Tell(Watch{Topic: "orders", ReplyTo: caller.Address})
		got := kittest.Expect[Arrived](t, caller, patience)
		if !errors.Is(got.Err, kit.ErrStopped) || !strings.Contains(got.Err.Error(), "starting") {
			t.Errorf("got %v, want that the node is starting", got.Err)
		}
	})
}

func TestWatchBringsRecordsAsTheyComeAndAsTheyAreTaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := embedded(t, memoryDisk(), memnet.New(), "here", nil)
		defer stopNode(t, node)
		createTopic(t, node, "orders")
		caller := kittest.NewProbe(node.System(), "caller")
		node.Broker().Tell(Watch{Topic: "orders", ReplyTo: caller.Address, Token: 4})
		produceOne(t, node, "orders", "one")
		first := kittest.Expect[Arrived](t, caller, patience)
		if first.Err != nil || first.Token != 4 || len(first.Records) != 1 || first.Next != 1 {
			t.Fatalf("got %+v, want one record", first)
		}
		produceOne(t, node, "orders", "two")
		produceOne(t, node, "orders", "three")
		synctest.Wait()
		caller.ExpectNone(t) // until it has dealt with the first
		node.Broker().Tell(Next{ReplyTo: caller.Address, Token: 4})
		second := kittest.Expect[Arrived](t, caller, patience)
		if second.Err != nil || len(second.Records) != 2 || second.Next != 3 {
			t.Fatalf("got %+v, want two records", second)
		}
		node.Broker().Tell(Unwatch{ReplyTo: caller.Address, Token: 4})
		node.Broker().Tell(Next{ReplyTo: caller.Address, Token: 4})
		produceOne(t, node, "orders", "four")
		synctest.Wait()
		caller.ExpectNone(t)
	})
}

// TestAWatchTakesThePlaceOfAnother without a word about that: its caller would take an error for the end of
// the new one, which has the same token.
func TestAWatchTakesThePlaceOfAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := embedded(t, memoryDisk(), memnet.New(), "here", nil)
		defer stopNode(t, node)
		createTopic(t, node, "orders")
		caller := kittest.NewProbe(node.System(), "caller")
		for range 2 {
			node.Broker().Tell(Watch{Topic: "orders", ReplyTo: caller.Address, Token: 4})
		}
		produceOne(t, node, "orders", "one")
		if got := kittest.Expect[Arrived](t, caller, patience); got.Err != nil || len(got.Records) != 1 {
			t.Errorf("got %+v, want one record", got)
		}
		node.Broker().Tell(Next{ReplyTo: caller.Address, Token: 4})
		node.Broker().Tell(Unwatch{ReplyTo: caller.Address, Token: 4})
		produceOne(t, node, "orders", "two")
		synctest.Wait()
		caller.ExpectNone(t)
	})
}

func TestSubscribersGetLifecycleEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := embedded(t, memoryDisk(), memnet.New(), "here", nil)
		host := kit.NewSystem(kit.SystemConfig{})
		defer host.Shutdown()
		probe := kittest.NewProbe(host, "probe")
		node.Broker().Tell(Subscribe{Who: probe.Address, Leaders: true})
		if ready := kittest.Expect[Ready](t, probe, patience); ready.Kafka.String() != "here:9092" {
			t.Errorf("got %+v", ready)
		}
		createTopic(t, node, "orders")
		for {
			led := kittest.Expect[LeaderChanged](t, probe, patience)
			if led.Topic != "orders" || led.Partition != 0 {
				t.Errorf("got %+v", led)
			}
			if led.Here {
				break
			}
		}
		stopNode(t, node)
		for {
			if stopped, is := kittest.Expect[any](t, probe, patience).(Stopped); is {
				if stopped.Err != nil {
					t.Errorf("got %v", stopped.Err)
				}
				break
			}
		}
		probe.ExpectNone(t)
	})
}

// TestStoppedEmbeddedNodeLeavesNothingBehind: no goroutine, no open file, no address, no metric, and a
// directory that the next node can have; after an orderly stop and after one without notice.
func TestStoppedEmbeddedNodeLeavesNothingBehind(t *testing.T) {
	d, network, host := realDisk(t), memnet.New(), prometheus.NewRegistry()
	for _, orderly := range []bool{true, false} {
		ignore, files := goleak.IgnoreCurrent(), openFiles(t)
		node := embedded(t, d, network, "here", func(o *Options) { o.Metrics = host })
		if !orderly {
			if n := produceOne(t, node, "orders", "one"); n.Err != nil {
				t.Errorf("got %v, want the topic of the life before", n.Err)
			}
		} else {
			createTopic(t, node, "orders")
		}
		client, err := kgo.NewClient(kgo.SeedBrokers("here:9092"), kgo.Dialer(network.DialContext),
			kgo.DefaultProduceTopic("orders"))
		if err != nil {
			t.Fatal(err)
		}
		if err := client.ProduceSync(bounded(t), kgo.StringRecord("two")).FirstErr(); err != nil {
			t.Error(err)
		}
		if !shown(t, host, "chronik_actors") {
			t.Error("the metrics of the node are not in the registry of the host")
		}
		client.Close()
		if orderly {
			stopNode(t, node)
		} else {
			if err := node.forceStop(bounded(t)); err != nil {
				t.Error(err)
			}
		}
		kittest.NoLeaks(t, ignore)
		if now := openFiles(t); now != files {
			t.Errorf("orderly %v: got %d open files, want %d as before", orderly, now, files)
		}
		if _, err := network.DialContext(t.Context(), "tcp", "here:9092"); err == nil {
			t.Error("got a connection to a node that has stopped")
		}
		if shown(t, host, "chronik_actors") {
			t.Error("the registry of the host shows the metrics of a node that has stopped")
		}
	}
}

// TestStoppedClusterLeavesNothingBehind: the links between the nodes are gone with them, whoever stops first.
func TestStoppedClusterLeavesNothingBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ignore, files, network := goleak.IgnoreCurrent(), openFiles(t), memnet.New()
		var peers []config.Peer
		for id := range int32(3) {
			host := fmt.Sprint("node-", id)
			peers = append(peers, config.Peer{ID: id, Kafka: host + ":9092", Raft: host + ":5001"})
		}
		ctx := bounded(t)
		nodes := make([]*Running, len(peers))
		var all sync.WaitGroup
		for i, peer := range peers {
			settings := config.Default()
			settings.NodeID, settings.Peers, settings.DataDir = peer.ID, peers, t.TempDir()
			settings.Bind.Metrics = peer.Raft[:len(peer.Raft)-1] + "2"
			settings.Storage.ReserveBytes, settings.Storage.WALFileBytes = 0, 4<<20
			all.Go(func() {
				var err error
				if nodes[i], err = Start(ctx, Options{Config: settings, Network: network}); err != nil {
					t.Errorf("start node %d: %v", peer.ID, err)
				}
			})
		}
		all.Wait()
		if t.Failed() {
			return
		}
		createTopic(t, nodes[0], "orders")
		for _, node := range nodes {
			stopNode(t, node)
		}
		kittest.NoLeaks(t, ignore)
		if now := openFiles(t); now != files {
			t.Errorf("got %d open files, want %d as before", now, files)
		}
		for _, peer := range peers {
			for _, address := range []string{peer.Kafka, peer.Raft} {
				if _, err := network.DialContext(ctx, "tcp", address); err == nil {
					t.Errorf("got a connection to %s, whose node has stopped", address)
				}
			}
		}
	})
}

// TestNodesInMemoryListenWherePeersLook, whether each has the whole network or a host of it.
func TestNodesInMemoryListenWherePeersLook(t *testing.T) {
	peer := config.Peer{ID: 1, Kafka: "node-1:9092", Raft: "node-1:5001"}
	for _, network := range []Network{memnet.New(), memnet.New().Host("node-1")} {
		options := Options{Config: config.Default(), Network: network}
		options.Config.NodeID, options.Config.Peers = peer.ID, []config.Peer{peer}
		if err := options.configure(); err != nil {
			t.Fatal(err)
		}
		if bind := options.Config.Bind; bind.Kafka != peer.Kafka || bind.Raft != peer.Raft {
			t.Errorf("%T: got %s and %s, want those of %+v", network, bind.Kafka, bind.Raft, peer)
		}
	}
}

// TestNodesShareTheRegistryOfTheirHost: it shows the metrics of the process already, and those of each node
// beside them.
func TestNodesShareTheRegistryOfTheirHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		host, network := prometheus.NewRegistry(), memnet.New()
		host.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
		for id := range int32(2) {
			node := embedded(t, memoryDisk(), network, fmt.Sprint("here-", id), func(o *Options) {
				o.Config.NodeID, o.Metrics = id, host
			})
			defer stopNode(t, node)
		}
		families, err := host.Gather()
		if err != nil {
			t.Fatal(err)
		}
		for _, family := range families {
			if family.GetName() == "chronik_connections" && len(family.GetMetric()) == 2 {
				return
			}
		}
		t.Error("the registry of the host does not show the connections of both nodes")
	})
}

func TestNodeThatCannotWorkIsRefused(t *testing.T) {
	settings := config.Default()
	settings.ReplicationFactor = 3
	_, err := Start(t.Context(), Options{Config: settings})
	if problems := new(config.Error); !errors.As(err, &problems) {
		t.Errorf("got %v, want what is wrong with the configuration", err)
	}
}

func shown(t *testing.T, registry *prometheus.Registry, name string) bool {
	t.Helper()
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() == name {
			return true
		}
	}
	return false
}

// openFiles counts the file descriptors of the process; 0 where there is no /proc.
func openFiles(t *testing.T) int {
	t.Helper()
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return 0
	}
	return len(entries)
}

// TestEmbeddedNodesAreSmall measures what each further node in a process costs. The package comment states it. Time is
// that of a bubble, so that rest is when nothing is left to do and not when some time is over.
func TestEmbeddedNodesAreSmall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const nodes, mostBytes, mostGoroutines = 4, 1 << 20, 4
		network := memnet.New()
		warm := embedded(t, realDisk(t), network, "warm", nil)
		defer stopNode(t, warm)
		bytes, goroutines := footprint()
		for i := range nodes {
			defer stopNode(t, embedded(t, realDisk(t), network, fmt.Sprint("here-", i), nil))
		}
		moreBytes, moreGoroutines := footprint()
		eachBytes, each := (moreBytes-bytes)/nodes, (moreGoroutines-goroutines)/nodes
		t.Logf("%d KiB and %d goroutines per embedded node", eachBytes>>10, each)
		if eachBytes > mostBytes || each > mostGoroutines {
			t.Errorf("got %d bytes and %d goroutines per node, want at most %d and %d", eachBytes, each, mostBytes,
				mostGoroutines)
		}
	})
}

// footprint returns the memory of heap and stacks at rest, in bytes, and the goroutines. Workers of actors
// end a few hundred milliseconds of the bubble after they have been of use.
func footprint() (bytes, goroutines int) {
	time.Sleep(time.Second) // of the bubble
	synctest.Wait()
	var m runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc + m.StackInuse), runtime.NumGoroutine()
}
