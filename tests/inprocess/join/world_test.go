package join

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	patience = time.Minute // in virtual time
	apiKey   = "the-key-of-the-operators"
)

// world is a network with machines.
type world struct {
	*testing.T
	cluster *testcluster.Cluster
	nodes   []*node
}

func (w *world) logged(text string) int { return strings.Count(w.cluster.Log.String(), text) }

func inWorld(t *testing.T, test func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{T: t, cluster: testcluster.Start(t, 0)}
		defer func() {
			stop(w.nodes...)
			time.Sleep(patience)
		}()
		test(w)
	})
}

func (w *world) until(what string, check func() error) {
	w.Helper()
	for begun := time.Now(); ; time.Sleep(250 * time.Millisecond) {
		if err := check(); err == nil {
			return
		} else if time.Since(begun) > patience {
			w.Fatalf("%s: %v", what, err)
		}
	}
}

// node is a machine with a configuration and a disk.
type node struct {
	*testcluster.Node
	*config.Config // points to the settings of Node
	w              *world
}

// node returns the machine node-<id>, which joins the given addresses.
func (w *world) node(id int32, join string) *node {
	member := w.cluster.Add(testcluster.Settings(id, 1))
	n := &node{Node: member, Config: &member.Config, w: w}
	n.Join, n.DataDir, n.Bind.Metrics, n.Timeout = join, "/data", n.Hostname+":10000", 2*patience
	n.PeerSecret, n.Admin.APIKey = "the-secret-of-the-nodes", apiKey
	n.Storage.WALFileBytes, n.Storage.CheckpointBytes = 1<<20, 4<<20
	n.Groups.OffsetsPartitions = 1
	w.nodes = append(w.nodes, n)
	return n
}

// first returns node 1, which has a Raft port and no peers.
func (w *world) first() *node {
	n := w.node(1, "")
	n.Bind.Raft = ":5001"
	return n
}

// initialVoters starts the nodes 1 to 3, which list each other in [[peers]].
func (w *world) initialVoters() (one, two, three *node) {
	all := []*node{w.node(1, ""), w.node(2, ""), w.node(3, "")}
	for _, n := range all {
		for _, peer := range all {
			n.Peers = append(n.Peers, config.Peer{ID: peer.NodeID, Kafka: peer.Hostname, Raft: peer.Hostname})
		}
	}
	serve(all...)
	return all[0], all[1], all[2]
}

// grown starts node 1, and lets the nodes 2 and 3 join it.
func (w *world) grown() (one, two, three *node) {
	one, two, three = w.first(), w.node(2, "node-1"), w.node(3, "node-1")
	serve(one, two, three)
	one.sees(3)
	return one, two, three
}

func (n *node) start() *node {
	n.Launch()
	return n
}

// serve starts the nodes that are stopped, and waits until all serve.
func serve(nodes ...*node) {
	nodes[0].w.Helper()
	if err := testcluster.Each(nodes, (*node).Await); err != nil {
		nodes[0].w.Fatal(err)
	}
}

func stop(nodes ...*node) {
	for _, n := range nodes {
		_ = n.StopWithin(patience) // A node that was removed reports that again.
	}
}

func (n *node) wipe() *node {
	stop(n)
	n.Disk = vfs.NewMem()
	return n
}

// fails starts the node, and expects it to give up with an error that contains text.
func (n *node) fails(text string) {
	n.w.Helper()
	if err := n.Start(); err == nil || !strings.Contains(err.Error(), text) {
		n.w.Fatalf("%s: got %v, want %q", n.Hostname, err, text)
	}
	stop(n)
}

// RoundTrip sends an operator's request to the node's HTTP listener.
func (n *node) RoundTrip(request *http.Request) (*http.Response, error) {
	request.URL.Host = n.Bind.Metrics
	request.Header.Set(admin.APIKeyHeader, n.Admin.APIKey)
	return n.Cluster.HTTPClient().Transport.RoundTrip(request)
}

func (n *node) status() (admin.Status, error) { return nodeapi.Over(n, n.NodeID).Status(n.w.Context()) }

// showsSetting checks one value of GET /admin/config.
func (n *node) showsSetting(key, want string) {
	n.w.Helper()
	shown, err := nodeapi.Over(n, n.NodeID).Config(n.w.Context())
	values := map[string]string{}
	for _, one := range shown.Settings {
		values[one.Key] = one.Value
	}
	if values[key] != want {
		n.w.Errorf("%s shows %s as %q, %v, want %q", n.Hostname, key, values[key], err, want)
	}
}

// waits expects the status and the log to give text as the reason why the node does not serve.
func (n *node) waits(text string) {
	n.w.Helper()
	n.w.until(n.Hostname+" says "+text, func() error {
		s, err := n.status()
		if err == nil && (s.Ready || !strings.Contains(fmt.Sprint(s.Problems), text) || n.w.logged(text) == 0) {
			err = fmt.Errorf("ready %v, problems %q", s.Ready, s.Problems)
		}
		return err
	})
}

// sees waits until the node reports a healthy cluster of count nodes.
func (n *node) sees(count int) {
	n.w.Helper()
	n.w.until(fmt.Sprint(n.Hostname, " sees ", count), func() error {
		s, err := n.status()
		if err == nil && (len(s.Nodes) != count || len(s.Problems) > 0) {
			err = fmt.Errorf("nodes %+v, problems %q", s.Nodes, s.Problems)
		}
		return err
	})
}

func (n *node) change(name string, request any) {
	n.w.Helper()
	n.w.until(name, func() error {
		changed, err := nodeapi.Over(n, n.NodeID).Do(n.w.Context(), http.MethodPost, "/admin/"+name, request)
		if err == nil && changed.UnderWay {
			err = fmt.Errorf("under way: %s", changed.Message)
		}
		return err
	})
}

func (n *node) remove(others ...*node) {
	n.w.Helper()
	for _, other := range others {
		n.change("remove-node", admin.RemoveNode{ID: other.NodeID})
		stop(other)
	}
}

func (n *node) client() *kgo.Client { return n.Cluster.Client(n.w, kgo.SeedBrokers(n.Addr())) }
