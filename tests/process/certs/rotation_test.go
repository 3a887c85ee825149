package certs

import (
	"context"
	"crypto/tls"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/authority"
	"github.com/chronik-go/chronik/tests/harness/node"
)

var (
	binary    string
	exchanges = flag.Int("exchanges", 8, "how often the certificate is exchanged; each takes about a second")
)

func TestMain(m *testing.M) { os.Exit(node.Main(&binary, m.Run)) }

// pause is how long each client of the load waits between its records or connections.
const pause = 25 * time.Millisecond

// witness sees the connections of clients.
type witness struct {
	mu     sync.Mutex
	seen   map[string]bool // serial numbers of the server's certificates
	errs   []error
	closed atomic.Int64
}

// OnBrokerConnect implements kgo.HookBrokerConnect: the client itself would only try again.
func (w *witness) OnBrokerConnect(_ kgo.BrokerMetadata, _ time.Duration, conn net.Conn, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil {
		w.errs = append(w.errs, fmt.Errorf("connect: %w", err))
		return
	}
	w.seen[conn.(*tls.Conn).ConnectionState().PeerCertificates[0].SerialNumber.String()] = true
}

func (w *witness) saw(serial string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.seen[serial]
}

// OnBrokerDisconnect implements kgo.HookBrokerDisconnect.
func (w *witness) OnBrokerDisconnect(kgo.BrokerMetadata, net.Conn) { w.closed.Add(1) }

// TestClientsDoNotNoticeThatCertificatesAreExchanged: a producer and a consumer keep their connections, and others
// come and go all the time, while certificate and key are written anew, one after the other. Each
// certificate stays until a new client has been shown it.
func TestClientsDoNotNoticeThatCertificatesAreExchanged(t *testing.T) {
	t.Parallel()
	dir, ca := t.TempDir(), authority.New(t, "Example")
	wish := authority.Wish{Hosts: []string{"127.0.0.1"}}
	cert, key := ca.Issue(wish).Write(t, dir, "server")
	address, config := start(t, dir, cert, key, authority.File(t, dir, "ca.pem", ca.PEM()))
	options := func(w *witness, more ...kgo.Opt) []kgo.Opt {
		return append(more, kgo.SeedBrokers(address), kgo.DialTLSConfig(&tls.Config{RootCAs: ca.Pool()}), kgo.WithHooks(w),
			kgo.DialTimeout(node.Deadline), kgo.RequestTimeoutOverhead(node.Deadline))
	}
	steady, passing := &witness{seen: map[string]bool{}}, &witness{seen: map[string]bool{}}
	lasting, err := kgo.NewClient(options(steady, kgo.DefaultProduceTopic("orders"), kgo.ConsumeTopics("orders"),
		kgo.AllowAutoTopicCreation(), kgo.UnknownTopicRetries(-1), kgo.MetadataMinAge(50*time.Millisecond),
		kgo.ConnIdleTimeout(15*time.Minute), // it closes connections that it does not use after 20 s
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))...)
	if err != nil {
		t.Fatal(err)
	}
	defer lasting.Close()
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	defer cancel()
	if err := lasting.ProduceSync(ctx, &kgo.Record{Value: []byte("first")}).FirstErr(); err != nil {
		t.Fatal(err)
	}

	var newClients sync.WaitGroup
	visiting, leave := context.WithCancel(ctx)
	defer newClients.Wait()
	defer leave()
	for range 3 {
		newClients.Go(func() {
			for ; visiting.Err() == nil; time.Sleep(pause) {
				if err := connectOnce(ctx, options(passing)); err != nil {
					t.Errorf("a new client: %v", err)
					return
				}
			}
		})
	}
	sent := 1
	for range *exchanges {
		next := ca.Issue(wish)
		next.Write(t, dir, "server")
		for serial := next.TLS(t).Leaf.SerialNumber.String(); !passing.saw(serial); time.Sleep(pause) {
			if err := lasting.ProduceSync(ctx, &kgo.Record{Value: make([]byte, 1024)}).FirstErr(); err != nil {
				t.Fatalf("record %d, while no client has seen certificate %s: %v", sent, serial, err)
			}
			sent++
		}
	}
	leave()
	newClients.Wait()
	for received := 0; received < sent; {
		fetches := lasting.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("%d of %d records are read: %v", received, sent, err)
		}
		received += fetches.NumRecords()
	}
	if closed := steady.closed.Load(); closed > 0 {
		t.Errorf("%d connections of the lasting client were closed", closed)
	}
	for _, err := range append(steady.errs, passing.errs...) {
		t.Error(err)
	}
	status, err := exec.CommandContext(ctx, binary, "cluster", "status", "--config", config, "--wait", node.Deadline.String()).CombinedOutput()
	if err != nil {
		t.Errorf("the command that asks the node: %v\n%s", err, status)
	}
	t.Logf("%d records, %d certificates seen", sent, len(passing.seen))
}

// connectOnce connects a new client once.
func connectOnce(ctx context.Context, options []kgo.Opt) error {
	client, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	defer client.Close()
	return client.Ping(ctx)
}

// start runs a node whose listeners all have TLS, and returns the address for clients and its configuration.
func start(t *testing.T, dir, cert, key, ca string) (address, config string) {
	t.Helper()
	var free [2]string
	for i := range free {
		var err error
		if free[i], err = node.FreeAddress(); err != nil {
			t.Fatal(err)
		}
	}
	config = authority.File(t, dir, "node.toml", fmt.Appendf(nil, `
		data_dir = %[1]q
		bind.metrics = %[5]q
		[[listeners]]
		name = "outside"
		bind = %[2]q
		tls = { cert = %[3]q, key = %[4]q }
		[admin]
		tls = { cert = %[3]q, key = %[4]q, ca = %[6]q }
	`, dir+"/data", free[0], cert, key, free[1], ca))
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	defer cancel()
	server, err := node.Start(ctx, node.Options{Binary: binary, Config: config, Address: free[0], HTTP: free[1]})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := server.Stop(node.Deadline); err != nil {
			t.Error(err)
		}
	})
	return free[0], config
}
