package broker

import (
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/frontend/tunnel"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/link"
)

// portless is a node without Kafka listeners.
type portless struct {
	node
	dialer tunnel.Dialer
	routes http.RoundTripper
}

type emptyPages struct{ http.Handler }

func (emptyPages) Close() {}

func startPortless(t *testing.T, network *memnet.Network) []*portless {
	return startPortlessOf(t, network, portlessPeers[:3], portlessPeers[:3])
}

var portlessPeers = []config.Peer{
	{ID: 1, Raft: "a:5001"}, {ID: 2, Raft: "b:5001"}, {ID: 3, Raft: "c:5001"}, {ID: 4, Raft: "d:5001"},
}

// startPortlessOf starts some of the peers.
func startPortlessOf(t *testing.T, network *memnet.Network, peers, some []config.Peer) []*portless {
	var nodes []*portless
	var started sync.WaitGroup
	t.Cleanup(func() { time.Sleep(time.Minute) }) // gRPC closes connections on timers.
	for _, peer := range some {
		n, host := &portless{node: node{t: t, network: network}}, peer.Raft[:1]
		nodes = append(nodes, n)
		started.Go(func() {
			n.running = embedded(t, memoryDisk(), network, host, func(o *Options) {
				c := &o.Config
				c.NodeID, c.Peers, c.Bind.Kafka, c.Advertise.Kafka, c.Bind.Metrics = peer.ID, peers, config.Off, "", host+":80"
				c.Topics.Partitions, o.Network = 3, network.Host(host)
				o.Pages = func(h *console.Host) console.Pages {
					n.dialer = tunnel.Dialer{NodeID: h.NodeID, Listener: image.Embedded, Links: h.Links}
					n.routes = h.Routes(console.Person{Principal: console.Nobody, Address: "127.0.0.1:1"}, h.NodeID)
					return emptyPages{http.NotFoundHandler()}
				}
			})
			n.dialer.Actor = n.running.Broker().Child(nameTunnel)
			t.Cleanup(n.stop)
		})
	}
	started.Wait()
	return nodes
}

func (n *portless) connect(options ...kgo.Opt) *kgo.Client {
	client := n.newClient(append(options, kgo.SeedBrokers(tunnel.Address(n.dialer.NodeID)),
		kgo.Dialer(n.dialer.For("User:app")), kgo.AllowAutoTopicCreation(), kgo.UnknownTopicRetries(-1),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	n.t.Cleanup(client.Close)
	return client
}

func TestClusterWithoutKafkaPortsServesItsPrograms(t *testing.T) {
	for _, listener := range []string{image.Embedded, image.Inside} {
		synctest.Test(t, func(t *testing.T) {
			nodes, ctx := startPortless(t, memnet.New()), bounded(t)
			if listener == image.Inside { // Links without tunnels make the dialer relay its requests.
				nodes[0].dialer.Links = struct{ link.Links }{nodes[0].dialer.Links}
			}
			for _, acks := range []kgo.Acks{kgo.AllISRAcks(), kgo.NoAck()} {
				producer := nodes[0].connect(kgo.RequiredAcks(acks), kgo.DisableIdempotentWrite())
				for i := range int32(15) {
					if err := producer.ProduceSync(ctx, &kgo.Record{Topic: "orders", Partition: i % 3}).FirstErr(); err != nil {
						t.Fatal(err)
					}
				}
			}
			consumer := nodes[0].connect(kgo.ConsumeTopics("orders"))
			for got := 0; got < 30; got += consumer.PollFetches(ctx).NumRecords() {
				if ctx.Err() != nil {
					t.Fatalf("got %d records, want 30", got)
				}
			}
			if _, err := consumer.Broker(2).Request(ctx, kmsg.NewPtrMetadataRequest()); err != nil {
				t.Fatal(err)
			}
			page, err := (&http.Client{Transport: nodes[1].routes}).Get("http://localhost/admin/clients")
			if err != nil {
				t.Fatal(err)
			}
			defer page.Body.Close()
			clients, err := io.ReadAll(page.Body)
			for _, want := range []string{listener, "User:app", `"node-1:`} {
				if !strings.Contains(string(clients), want) {
					t.Errorf("got the clients %s, %v, want %s", clients, err, want)
				}
			}
			status, _ := json.Marshal(nodes[1].status(ctx))
			if strings.Contains(string(status), "node-") || strings.Contains(string(status), "password") {
				t.Errorf("got %s, want no Kafka address and no need for users", status)
			}
		})
	}
}

func TestANodeWithoutAKafkaAddressJoins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		first := startPortless(t, network)[0]
		body := strings.NewReader(`{"node_id": 4, "raft_addr": "d:5001"}`)
		client := &http.Client{Transport: first.routes}
		response, err := client.Post("http://localhost/admin/add-node", "application/json", body)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		if text, err := io.ReadAll(response.Body); err != nil || response.StatusCode != http.StatusOK {
			t.Fatalf("got %s, %v, want the node to be added", text, err)
		}
		added := startPortlessOf(t, network, portlessPeers, portlessPeers[3:])[0]
		time.Sleep(5 * time.Second)
		for to, from := range map[int]*portless{4: first, 1: added} {
			got, err := kmsg.NewPtrMetadataRequest().RequestWith(bounded(t), from.connect().Broker(to))
			if err != nil || len(got.Brokers) != 4 {
				t.Fatalf("node %d: got %+v, %v, want four brokers", to, got, err)
			}
		}
	})
}

func TestInsideConnectionsEndWithTheirNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		nodes := startPortless(t, network)
		dial := func(node int32) (net.Conn, error) {
			return nodes[0].dialer.For("User:app")(t.Context(), "tcp", tunnel.Address(node))
		}
		restartActor := func() {
			_ = nodes[1].running.System().StopAndWait(bounded(t), nodes[1].dialer.Actor)
		}
		for _, step := range []struct {
			node int32
			end  func()
		}{{2, restartActor}, {2, nodes[1].stop}, {3, network.Host("c").Cut}, {1, nodes[0].stop}} {
			time.Sleep(time.Second)
			socket, err := dial(step.node)
			if err != nil {
				t.Fatal(err)
			}
			step.end()
			_ = socket.SetDeadline(time.Now().Add(time.Second))
			if _, err := socket.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
				t.Errorf("node %d: got %v, want a reset", step.node, err)
			}
			begun := time.Now()
			for _, node := range []int32{step.node, 9} {
				if _, err := dial(node); err == nil || time.Since(begun) > 0 {
					t.Errorf("node %d: got %v after %v, want an error at once", node, err, time.Since(begun))
				}
			}
		}
	})
}

func TestControlledShutdownAnswersALongRequestInATunnel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := startPortless(t, memnet.New())
		create := &kmsg.CreateTopicsRequest{TimeoutMillis: 10_000, Topics: []kmsg.CreateTopicsRequestTopic{{
			Topic: "orders", NumPartitions: -1, ReplicationFactor: -1,
			ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{2}}},
		}}}
		client := nodes[0].connect()
		created, err := create.RequestWith(bounded(t), client)
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		fetch, partition := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
		fetch.MaxWaitMillis, fetch.MinBytes, partition.PartitionMaxBytes = 100_000, 1, 1000
		fetch.Topics = []kmsg.FetchRequestTopic{
			{TopicID: created.Topics[0].TopicID, Partitions: []kmsg.FetchRequestTopicPartition{partition}},
		}
		begun := time.Now()
		time.AfterFunc(time.Minute, nodes[1].stop)
		_, err = client.Broker(2).Request(bounded(t), fetch)
		if took := time.Since(begun); err != nil || took < time.Minute || took > 70*time.Second {
			t.Errorf("got %v after %v, want a response when the node stops", err, took)
		}
	})
}

func TestSingleNodeNeedsNoPort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := memoryDisk()
		for i, bind := range []string{config.Off, "a:9092", config.Off} {
			running := embedded(t, d, memnet.New(), "a", func(o *Options) { o.Config.Bind.Kafka = bind })
			if i == 0 {
				createTopic(t, running, "orders")
			}
			got := produceOne(t, running, "orders", "x")
			if got.Err != nil || got.BaseOffset != int64(i) || (running.Addr() == "") != (bind == config.Off) {
				t.Errorf("%s: got %+v at %q", bind, got, running.Addr())
			}
			stopNode(t, running)
		}
	})
}
