package broker

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

func TestAnExpiredListenerAndARefusedRenewalAreInTheStatus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, ca, hosts := t.TempDir(), authority.New(t, "Root"), []string{"127.0.0.1"}
		listener := func(name string, wish authority.Wish) config.Listener {
			cert, key := ca.Issue(wish).Write(t, dir, name)
			return config.Listener{Name: name, Bind: "127.0.0.1:0", TLS: config.ListenerTLS{Cert: cert, Key: key}}
		}
		n := startNodeOn(t, memoryDisk(), memnet.New(), func(o *Options) {
			o.Config.Listeners = []config.Listener{
				listener("good", authority.Wish{Hosts: hosts}),
				listener("unnamed", authority.Wish{}),
				listener("old", authority.Wish{Hosts: hosts, End: time.Now().Add(-time.Minute)}),
			}
		})
		defer n.stop()
		expect := func(want string) {
			t.Helper()
			if got := n.status(bounded(t)); !got.Ready || len(got.Problems) != 1 || !strings.Contains(got.Problems[0], want) {
				t.Errorf("got %q, want a node that serves and reports %q", got.Problems, want)
			}
		}
		expect("has expired")
		if got := n.status(bounded(t)).Warnings; len(got) != 1 || !strings.Contains(got[0], "does not name") {
			t.Errorf("got the warnings %q, want one about a missing name", got)
		}
		listener("old", authority.Wish{Hosts: hosts})
		listener("good", authority.Wish{Hosts: []string{"elsewhere"}})
		time.Sleep(11 * time.Second)
		expect("good: changed certificate files are refused")
	})
}

// Each node has a certificate of its own, and lists only its predecessor. So node 3 does not know the leader of the
// metadata, and node 1 knows the others only from the metadata.
func TestNodesWithTheirOwnCertificatesJoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, ca, network := t.TempDir(), authority.New(t, "Root"), memnet.New()
		cas := authority.File(t, dir, "ca.pem", ca.PEM())
		client := &http.Client{Transport: &http.Transport{DialContext: network.DialContext, DisableKeepAlives: true}}
		var peers []config.Peer
		for id := int32(1); id <= 3; id++ {
			host := fmt.Sprint("node", id)
			peers = append(peers, config.Peer{ID: id, Kafka: host + ":9092", Raft: host + ":5001"})
			if id > 1 {
				body := fmt.Sprintf(`{"node_id": %d, "kafka_addr": "%s:9092", "raft_addr": "%[2]s:5001"}`, id, host)
				request, _ := http.NewRequestWithContext(bounded(t), http.MethodPost, "http://node1:10001/admin/add-node", strings.NewReader(body))
				request.Header.Set(admin.APIKeyHeader, "the key")
				response, err := client.Do(request)
				if err != nil || response.Body.Close() != nil || response.StatusCode != http.StatusOK {
					t.Fatalf("got %v and %v", response, err)
				}
			}
			cert, key := ca.Issue(authority.Wish{Hosts: []string{host}}).Write(t, dir, host)
			defer stopNode(t, embedded(t, memoryDisk(), network, host, func(o *Options) {
				o.Config.NodeID, o.Config.Peers = id, peers[max(0, id-2):]
				o.Config.Bind.Metrics, o.Config.Admin.APIKey = host+":10001", "the key"
				o.Config.PeerTLS = config.PeerTLS{Cert: cert, Key: key, CA: cas}
			}))
		}
	})
}
