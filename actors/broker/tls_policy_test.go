package broker

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

// tlsPorts has the port of each table of TLS settings.
var tlsPorts = map[string]string{
	"listeners": "node1:9094", "admin.tls": "node1:10001", "registry.tls": "node1:8081", "peer_tls": "node1:5001",
}

func TestEveryTableOfTLSSettingsHasAPortInTheTests(t *testing.T) {
	for _, s := range config.Settings() {
		if table, is := strings.CutSuffix(s.Key, ".cert"); is && tlsPorts[table] == "" {
			t.Errorf("%s is missing", table)
		}
	}
}

// securedNode has TLS with client certificates on every port.
type securedNode struct {
	t       *testing.T
	dir     string
	ca      *authority.Authority
	network *memnet.Network
}

func startSecured(t *testing.T, minVersion string) *securedNode {
	n := &securedNode{t, t.TempDir(), authority.New(t, "Root"), memnet.New()}
	cert, key := n.ca.Issue(authority.Wish{Hosts: []string{"node1"}}).Write(t, n.dir, "node")
	ca, crl := authority.File(t, n.dir, "ca.pem", n.ca.PEM()), authority.File(t, n.dir, "crl.pem", n.ca.Revoke())
	running := embedded(t, memoryDisk(), n.network, "node1", func(o *Options) {
		c := &o.Config
		c.Bind.Metrics, c.Registry.Bind, c.Bind.Raft = tlsPorts["admin.tls"], tlsPorts["registry.tls"], tlsPorts["peer_tls"]
		c.Listeners = []config.Listener{{Name: "a", Bind: tlsPorts["listeners"], TLS: config.ListenerTLS{
			Cert: cert, Key: key, CA: ca, CRL: crl, Clients: "required", MinVersion: minVersion,
		}}}
		c.Admin.TLS = config.AdminTLS{Cert: cert, Key: key, CA: ca, CRL: crl, Clients: "required", MinVersion: minVersion}
		c.Registry.TLS, c.PeerTLS = config.RegistryTLS(c.Admin.TLS), config.PeerTLS{Cert: cert, Key: key, CA: ca, CRL: crl}
	})
	t.Cleanup(func() { stopNode(t, running) })
	return n
}

// connect returns nil if the port refuses the client.
func (n *securedNode) connect(table string, who authority.Pair, suites ...uint16) net.Conn {
	socket, err := n.network.DialContext(bounded(n.t), "tcp", tlsPorts[table])
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { _ = socket.Close() })
	settings := &tls.Config{ServerName: "node1", RootCAs: n.ca.Pool(), Certificates: []tls.Certificate{who.TLS(n.t)}}
	if len(suites) > 0 {
		settings.MaxVersion, settings.CipherSuites = tls.VersionTLS12, suites
	}
	if table == "peer_tls" {
		settings.NextProtos = []string{"h2"}
	}
	if conn := tls.Client(socket, settings); conn.Handshake() == nil && staysOpen(conn) {
		return conn
	}
	return nil
}

func staysOpen(conn net.Conn) bool {
	_ = conn.SetReadDeadline(time.Now().Add(time.Millisecond))
	_, err := conn.Read(make([]byte, 1))
	return errors.Is(err, os.ErrDeadlineExceeded)
}

func TestEveryPortHasOnlySafeSuitesAndItsLowestVersion(t *testing.T) {
	for _, minVersion := range []string{"", config.TLS13} {
		synctest.Test(t, func(t *testing.T) {
			n := startSecured(t, minVersion)
			ann := n.ca.Issue(authority.Wish{})
			for table := range tlsPorts {
				if n.connect(table, ann) == nil {
					t.Errorf("%s refuses TLS 1.3", table)
				}
				for _, suite := range slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()) {
					safe := strings.Contains(suite.Name, "_GCM_") || strings.Contains(suite.Name, "_CHACHA20_")
					want := safe && strings.Contains(suite.Name, "ECDHE_ECDSA") && minVersion == "" && table != "peer_tls"
					if got := n.connect(table, ann, suite.ID) != nil; got != want {
						t.Errorf("%s with min_version %q accepts %s: %v", table, minVersion, suite.Name, got)
					}
				}
			}
		})
	}
}

func TestEveryPortRefusesAndDisconnectsARevokedCertificate(t *testing.T) {
	for table := range tlsPorts {
		t.Run(table, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := startSecured(t, "")
				ann, bob := n.ca.Issue(authority.Wish{}), n.ca.Issue(authority.Wish{})
				revoked, other := n.connect(table, ann), n.connect(table, bob)
				authority.File(t, n.dir, "crl.pem", n.ca.Revoke(ann.Cert))
				time.Sleep(1100 * time.Millisecond) // The next client makes the node read the file.
				if n.connect(table, ann) != nil || n.connect(table, bob) == nil {
					t.Error("the wrong clients are refused")
				}
				if staysOpen(revoked) || !staysOpen(other) {
					t.Error("the wrong connections are closed")
				}
			})
		})
	}
}

// Only node 1 has the list, so it has to close the link that it has dialled, too.
func TestARevokedNodeLosesItsLinksInBothDirections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, ca, network := t.TempDir(), authority.New(t, "Root"), memnet.New()
		cas, crl := authority.File(t, dir, "ca.pem", ca.PEM()), authority.File(t, dir, "crl.pem", ca.Revoke())
		peers := []config.Peer{{ID: 1, Kafka: "node1", Raft: "node1"}, {ID: 2, Kafka: "node2", Raft: "node2"}}
		started, pairs := [2]chan *Running{make(chan *Running), make(chan *Running)}, [2]authority.Pair{}
		for i := range peers {
			host := fmt.Sprint("node", i+1)
			pairs[i] = ca.Issue(authority.Wish{Hosts: []string{host}})
			cert, key := pairs[i].Write(t, dir, host)
			go func() {
				started[i] <- embedded(t, memoryDisk(), network, host, func(o *Options) {
					o.Config.NodeID, o.Config.Peers, o.Config.Bind.Metrics = peers[i].ID, peers, "127.0.0.1:0"
					o.Config.PeerTLS = config.PeerTLS{Cert: cert, Key: key, CA: cas, CRL: [2]string{crl, ""}[i]}
				})
			}()
		}
		first, second := <-started[0], <-started[1]
		defer stopNode(t, first)
		defer stopNode(t, second)
		isLinked := func(running *Running) bool {
			return (&node{t: t, network: network, running: running}).status(bounded(t)).Links[0].State == admin.LinkUp
		}
		for _, step := range []struct {
			list []byte
			up   bool
		}{{ca.Revoke(), true}, {ca.Revoke(pairs[1].Cert), false}, {ca.Revoke(), true}} {
			authority.File(t, dir, "crl.pem", step.list)
			time.Sleep(15 * time.Second)
			if got := [2]bool{isLinked(first), isLinked(second)}; got != [2]bool{step.up, step.up} {
				t.Errorf("got the links %v, want both %v", got, step.up)
			}
		}
	})
}
