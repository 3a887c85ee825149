package join

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/tests/harness/authority"
	"github.com/chronik-go/chronik/tests/harness/oidcmock"
	"github.com/chronik-go/chronik/tests/harness/settingfiles"
)

type file = settingfiles.File

const (
	password     = "the-password-of-the-users"
	saslListener = "{ name = 'clients', bind = 'HOST:9093', sasl = ['SCRAM-SHA-256'] }"
)

var (
	withLogins    = file{"bind.kafka": "", "listeners": "[" + saslListener + "]"}
	withPlaintext = file{"bind.kafka": "HOST:9092"}
	withACLs      = file{
		"access.acls": "true", "access.super_users": "User:admin", "access.first_user": "admin:" + password,
	}
)

// reads gives the node a file with its addresses, its secrets and further lines, in which HOST stands for its
// name. All nodes but the first join that one.
func (n *node) reads(lines ...file) *node {
	n.w.Helper()
	own := withPlaintext.With(file{
		"node_id": fmt.Sprint(n.NodeID), "data_dir": "/data", "bind.raft": "HOST:5001", "bind.metrics": "HOST:10000",
		"peer_secret": "the-secret-of-the-nodes", "admin.api_key": apiKey,
		"storage.wal_file_bytes": "1MiB", "storage.checkpoint_bytes": "4MiB", "storage.reserve_bytes": "0",
		"log.retention_check_interval": "1s", "groups.retention_check_interval": "5s",
	})
	if n.NodeID != 1 {
		own["join"] = "node-1"
	}
	own = own.With(lines...)
	for key, value := range own {
		own[key] = strings.ReplaceAll(value, "HOST", n.Hostname)
	}
	*n.Config = own.Load(n.w)
	return n
}

// asPeers returns the lines with which count nodes bootstrap a cluster together.
func asPeers(count int) file {
	var entries []string
	for _, peer := range testcluster.Peers(count) {
		entries = append(entries, fmt.Sprintf("{ id = %d, kafka = %q, raft = %q }", peer.ID, peer.Kafka, peer.Raft))
	}
	return file{"join": "", "peers": "[" + strings.Join(entries, ", ") + "]"}
}

// next returns a stopped node with the next id.
func (w *world) next(lines ...file) *node { return w.node(int32(len(w.nodes)+1), "").reads(lines...) }

// serveFiles starts a further node for each file, and returns all nodes.
func (w *world) serveFiles(files ...file) []*node {
	w.Helper()
	for _, lines := range files {
		w.next(lines)
	}
	serve(w.nodes...)
	propagate()
	return w.nodes
}

// propagate lets a change reach all nodes, in virtual time. Polling would accept a value that is about to go.
func propagate() { time.Sleep(3 * time.Second) }

func (n *node) restartWith(lines ...file) {
	n.w.Helper()
	stop(n)
	serve(n.reads(lines...))
	propagate()
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// getLocally sends a request from the node's own machine, with the API key of its file.
func (n *node) getLocally(path string) (status int, body []byte) {
	n.w.Helper()
	transport := http.Transport{DisableKeepAlives: true}
	transport.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return n.Cluster.Network.Host("127.0.0.1").DialContext(ctx, network, n.Bind.Metrics)
	}
	request, err := http.NewRequestWithContext(n.w.Context(), http.MethodGet, "http://localhost:10000"+path, nil)
	n.w.must(err)
	request.Header.Set(admin.APIKeyHeader, n.Admin.APIKey)
	response, err := transport.RoundTrip(request)
	n.w.must(err)
	defer response.Body.Close()
	body, err = io.ReadAll(response.Body)
	n.w.must(err)
	return response.StatusCode, body
}

func (n *node) answers(path string, want int) {
	n.w.Helper()
	n.w.until(n.Hostname+path, func() error {
		if status, body := n.getLocally(path); status != want {
			return fmt.Errorf("got %d %.200s, want %d", status, body, want)
		}
		return nil
	})
}

func (n *node) reportsProblem(text string) {
	n.w.Helper()
	n.w.until(n.Hostname+" reports "+text, func() error {
		if status, err := n.status(); !strings.Contains(fmt.Sprint(status.Problems), text) {
			return fmt.Errorf("problems %q (%v)", status.Problems, err)
		}
		return nil
	})
}

func loginAs(user string) kgo.Opt {
	return kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha256Mechanism())
}

func (w *world) clientAt(address string, options ...kgo.Opt) *kgo.Client {
	return w.cluster.Client(w, append(options, kgo.SeedBrokers(address))...)
}

// createAt sends CreateTopics to exactly one listener, and expects an error of Kafka, or nil.
func (w *world) createAt(address, topic string, want error, options ...kgo.Opt) {
	w.Helper()
	client := w.clientAt(address, options...)
	defer client.Close()
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: 8, ReplicationFactor: -1}}
	response, err := request.RequestWith(w.Context(), client.SeedBrokers()[0])
	if err == nil {
		err = kerr.ErrorForCode(response.Topics[0].ErrorCode)
	}
	if !errors.Is(err, want) {
		w.Fatalf("creating %s at %s: got %v, want %v", topic, address, err, want)
	}
}

func (w *world) isClosed(address string) {
	w.Helper()
	if conn, err := w.cluster.Dial(w.Context(), "tcp", address); err == nil {
		conn.Close()
		w.Errorf("%s is open", address)
	}
}

// leads waits until the client knows a leader for each partition, and the node is among them or is not.
func (n *node) leads(client *kgo.Client, want bool) {
	n.w.Helper()
	n.w.until(fmt.Sprint(n.Hostname, " leads: ", want), func() error {
		response, err := kmsg.NewPtrMetadataRequest().RequestWith(n.w.Context(), client.SeedBrokers()[0])
		if err != nil {
			return err
		}
		var leaders []int32
		for _, topic := range response.Topics {
			for _, partition := range topic.Partitions {
				leaders = append(leaders, partition.Leader)
			}
		}
		if len(leaders) == 0 || slices.Contains(leaders, -1) || slices.Contains(leaders, n.NodeID) != want {
			return fmt.Errorf("the leaders are %v", leaders)
		}
		return nil
	})
}

// newIssuer returns the issuer of settingfiles.Issuer, and the path of its keys.
func (w *world) newIssuer() (provider *oidcmock.Provider, jwks string) {
	provider = oidcmock.New("issuer")
	response, err := provider.RoundTrip(httptest.NewRequest(http.MethodGet, "/keys", nil))
	w.must(err)
	defer response.Body.Close()
	keys, err := io.ReadAll(response.Body)
	w.must(err)
	return provider, authority.File(w, w.TempDir(), "keys.json", keys)
}

// writeOrders writes count records of an age to each partition of orders. The client partitions manually.
func writeOrders(client *kgo.Client, count int, age time.Duration) error {
	// Otherwise the records wait for the id at a mutex, which stops virtual time.
	if _, _, err := client.ProducerID(context.Background()); err != nil {
		return err
	}
	results, deadline := make(chan error, 8*count), time.After(20*time.Second)
	for i := range cap(results) {
		record := &kgo.Record{Topic: "orders", Partition: int32(i % 8), Timestamp: time.Now().Add(-age)}
		client.Produce(context.Background(), record, func(_ *kgo.Record, err error) { results <- err })
	}
	for range cap(results) {
		select {
		case err := <-results:
			if err != nil {
				return err
			}
		case <-deadline:
			return errors.New("a record was not acknowledged in time")
		}
	}
	return nil
}

func (w *world) producerAt(address string, options ...kgo.Opt) *kgo.Client {
	return w.clientAt(address,
		append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(250*time.Millisecond))...)
}

// hasOrders gives retention time to run, and then expects a number of records in orders.
func (w *world) hasOrders(client *kgo.Client, want int64) {
	w.Helper()
	propagate()
	w.until(fmt.Sprint("orders has ", want, " records"), func() error {
		starts, startErr := kadm.NewClient(client).ListStartOffsets(w.Context(), "orders")
		ends, endErr := kadm.NewClient(client).ListEndOffsets(w.Context(), "orders")
		var count int64
		for partition, end := range ends["orders"] {
			count += end.Offset - starts["orders"][partition].Offset
		}
		if err := errors.Join(startErr, endErr, starts.Error(), ends.Error()); err != nil || count != want {
			return fmt.Errorf("got %d (%v)", count, err)
		}
		return nil
	})
}
