package arch

import (
	"context"
	"fmt"
	"go/parser"
	"go/token"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestLiveTreeIsTheOneInTheDrawing starts a cluster of three nodes, gives it work of every sort, and compares
// the kinds of the actors that live in it, parent by parent, with the drawing in actors/doc.go.
func TestLiveTreeIsTheOneInTheDrawing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		drawn, seen := drawnTree(t), &kinds{paths: map[string]bool{}}
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
		defer cancel()
		startNodes(ctx, t, seen).work(ctx, t, func() bool { return seen.count() >= len(drawn) })
		alive := seen.all()
		for path := range drawn {
			if !alive[path] {
				t.Errorf("actors/doc.go draws %s, but no such actor was alive", path)
			}
		}
		for path := range alive {
			if !drawn[path] {
				t.Errorf("%s is alive, but actors/doc.go does not draw it", path)
			}
		}
	})
}

// kinds are the paths of kinds of actors that have handled a message, such as broker/raft/group/applier. Actors
// of requests live for microseconds, so they are noted when they act and not looked for.
type kinds struct {
	mu    sync.Mutex
	paths map[string]bool
}

func (k *kinds) note(who kit.Address, _ any) {
	parts := strings.Split(who.ID(), "/")
	for i, part := range parts {
		parts[i] = kindOf(part)
	}
	if parts[0] != "broker" {
		return // the question of a test is an actor of its own
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.paths[strings.Join(parts, "/")] = true
}

func (k *kinds) all() map[string]bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return maps.Clone(k.paths)
}

func (k *kinds) count() int {
	k.mu.Lock()
	defer k.mu.Unlock()
	return len(k.paths)
}

// drawnTree reads the drawing: the paths of kinds, such as broker/raft/group/applier.
func drawnTree(t *testing.T) map[string]bool {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "../../../actors/doc.go", nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	paths := map[string]bool{}
	var above []string
	for line := range strings.Lines(file.Doc.Text()) {
		depth, name, ok := drawnLine(strings.TrimPrefix(line, "\t"))
		if !ok {
			continue
		}
		above = append(above[:min(depth, len(above))], kindOf(name))
		paths[strings.Join(above, "/")] = true
	}
	if len(paths) < 5 {
		t.Fatalf("got %d actors out of the drawing, want a whole tree: %v", len(paths), paths)
	}
	return paths
}

// drawnLine reads one line of the drawing: three columns for each level, then the name.
func drawnLine(line string) (depth int, name string, ok bool) {
	runes := []rune(line)
	at := slices.IndexFunc(runes, func(r rune) bool { return r >= 'a' && r <= 'z' })
	if at < 0 || at%3 != 0 {
		return 0, "", false
	}
	for _, r := range runes[:at] {
		if !strings.ContainsRune("│├└─ ", r) {
			return 0, "", false
		}
	}
	branch := at >= 3 && (runes[at-3] == '├' || runes[at-3] == '└')
	name, _, _ = strings.Cut(string(runes[at:]), " ")
	return at / 3, name, branch || name == "broker"
}

func kindOf(name string) string {
	kind, _, _ := strings.Cut(name, "-")
	return kind
}

// cluster is what the nodes share. Each has a folder of the disk, and the bucket is another one.
type cluster struct{ *testcluster.Cluster }

// startNodes starts two nodes and adds a third one when they have a cluster, so it fetches what it has
// missed. Each node has a folder of the same disk, and the bucket is another one.
func startNodes(ctx context.Context, t *testing.T, seen *kinds) *cluster {
	t.Helper()
	disk := vfs.NewMem()
	configure := func(n *testcluster.Node) {
		n.Disk, n.Trace, n.Pages, n.Timeout = disk, seen.note, look, 30*time.Second
		n.SlowSync = -1 // only a slow disk gets an actor for its syncs
		s := &n.Config
		s.DataDir, s.Bind.Metrics, s.Registry.Bind = fmt.Sprint("/data-", s.NodeID), "127.0.0.1:0", "127.0.0.1:0"
		s.Groups.OffsetsPartitions, s.Transactions.StatePartitions = 4, 4
		s.Storage.Shards, s.DataDirs = s.NodeID, fmt.Sprint("/further-", s.NodeID)
		s.Storage.SortAfter, s.Storage.EraseAfter = time.Second, 10*time.Second // A sweep has WAL files kept.
		s.Remote.URL = "/bucket"                                                // for the actors that only a node with a bucket has
		s.ReplicationFactor, s.MinInsyncReplicas = 1, 1                         // there will be many topics
	}
	c := &cluster{testcluster.Start(t, 2, configure).StopAtEnd(t)}
	for _, n := range c.Nodes {
		embed(ctx, n.Running())
	}
	third := c.Add(testcluster.Settings(3, 3))
	configure(third)
	peer := third.Config.Peers[2]
	c.post(t, "/admin/add-node",
		fmt.Sprintf(`{"node_id": %d, "kafka_addr": %q, "raft_addr": %q}`, peer.ID, peer.Kafka, peer.Raft))
	if err := third.Start(); err != nil {
		t.Fatal(err)
	}
	embed(ctx, third.Running())
	c.mirror(ctx, t)
	return c
}

// mirror makes the cluster the standby of a single node that has one topic.
func (c *cluster) mirror(ctx context.Context, t *testing.T) {
	source := (&testcluster.Cluster{Network: c.Network}).StopAtEnd(t).Add(testcluster.Settings(9, 1))
	if err := source.Start(); err != nil {
		t.Fatal(err)
	}
	client := source.Cluster.Client(t, kgo.AllowAutoTopicCreation())
	defer client.Close()
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: "mirrored"}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	c.post(t, "/admin/mirrors", fmt.Sprintf(`{"name": "standby", "from": [%q]}`, source.Addr()))
}

// post sends a request to the HTTP listener of the first node.
func (c *cluster) post(t *testing.T, route, body string) {
	address := c.Nodes[0].Running().AdminAddr()
	transport := &http.Transport{DialContext: c.Network.Host("127.0.0.1").DialContext, DisableKeepAlives: true}
	client := &http.Client{Transport: transport, Timeout: time.Minute}
	answer, err := client.Post("http://"+address+route, "application/json", strings.NewReader(body))
	if err != nil {
		t.Error(err)
		return
	}
	if err := answer.Body.Close(); err != nil || answer.StatusCode != http.StatusOK {
		t.Errorf("%s: %s, %v", route, answer.Status, err)
	}
}

// work keeps the nodes busy with requests that have actors of their own, until enough says so.
func (c *cluster) work(ctx context.Context, t *testing.T, enough func() bool) {
	t.Helper()
	client, err := c.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.AllowAutoTopicCreation(),
		kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("readers"), kgo.FetchMaxWait(time.Second), kgo.ProducerLinger(0),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.DisableAutoCommit()) // a commit during a rebalance waits for a sync.Mutex, which stops virtual time
	if err != nil {
		t.Fatal(err)
	}
	polling := make(chan struct{})
	defer func() { client.Close(); <-polling }()
	go func() {
		defer close(polling)
		for ctx.Err() == nil {
			fetches := client.PollFetches(ctx)
			if fetches.IsClientClosed() || ctx.Err() != nil {
				return
			}
			if errs := fetches.Errors(); len(errs) > 0 {
				t.Errorf("poll: %v", errs)
			}
		}
	}()
	transact(ctx, t, client)
	worksForAGroup(ctx, t, client, "orders")
	large := make([]byte, 512<<10) // goes past the write-ahead log
	for i := 0; !enough() && ctx.Err() == nil; i++ {
		topic, value := "orders", []byte("one")
		switch i % 50 {
		case 1:
			topic = fmt.Sprintf("orders-%d", i)
		case 2:
			value = large
		case 3:
			c.move(t, i/50%2 == 0)
		}
		if err := client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: value}).FirstErr(); err != nil {
			t.Errorf("produce to %s: %v", topic, err)
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// move asks each node to put its replica of orders-0, if it has one, on one of its two disks.
func (c *cluster) move(t *testing.T, further bool) {
	for _, n := range c.Nodes {
		dir := kmsg.AlterReplicaLogDirsRequestDir{
			Dir: n.Config.DataDir, Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: "orders", Partitions: []int32{0}}},
		}
		if further {
			dir.Dir = n.Config.DataDirs
		}
		request := &kmsg.AlterReplicaLogDirsRequest{Version: 2, Dirs: []kmsg.AlterReplicaLogDirsRequestDir{dir}}
		if _, err := n.Request(request); err != nil {
			t.Errorf("move orders-0: %v", err)
		}
	}
}

// transact begins a transaction in a topic and aborts it, so that a broker has to tell another one, or itself.
func transact(ctx context.Context, t *testing.T, client *kgo.Client) {
	t.Helper()
	client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte("one")}) // makes the topic
	init := kmsg.NewPtrInitProducerIDRequest()
	init.TransactionalID, init.TransactionTimeoutMillis = kmsg.StringPtr("writers"), 60_000
	init.ProducerID, init.ProducerEpoch = -1, -1
	producer, err := init.RequestWith(ctx, client)
	if err != nil || producer.ErrorCode != 0 {
		t.Fatalf("got %+v, %v for a producer with a transactional id", producer, err)
	}
	add := kmsg.NewPtrAddPartitionsToTxnRequest()
	add.TransactionalID, add.ProducerID, add.ProducerEpoch = "writers", producer.ProducerID, producer.ProducerEpoch
	topic := kmsg.NewAddPartitionsToTxnRequestTopic()
	topic.Topic, topic.Partitions = "orders", []int32{0}
	add.Topics = append(add.Topics, topic)
	if added, err := add.RequestWith(ctx, client); err != nil || added.Topics[0].Partitions[0].ErrorCode != 0 {
		t.Fatalf("got %+v, %v for a partition of a transaction", added, err)
	}
	end := kmsg.NewPtrEndTxnRequest()
	end.TransactionalID, end.ProducerID, end.ProducerEpoch = "writers", producer.ProducerID, producer.ProducerEpoch
	if ended, err := end.RequestWith(ctx, client); err != nil || ended.ErrorCode != 0 {
		t.Fatalf("got %+v, %v for the end of a transaction", ended, err)
	}
}
