package rights

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/console/pages"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

const registryAddress, raftAddress = "localhost:8081", "node-1:5001"

// listeners has each setting that names an address to listen on. It has either the address and the check that
// the listener needs credentials, or the reason why a cluster with logins has no such listener.
var listeners = map[string]struct {
	address string
	check   func(*node)
	reason  string
}{
	"listeners.bind": {address: closed, check: (*node).checkKafkaAPIs},
	"bind.metrics":   {address: httpAddress, check: (*node).checkHTTPRoutes},
	"registry.bind":  {address: registryAddress, check: (*node).checkRegistryRoutes},
	"bind.raft":      {address: raftAddress, check: (*node).checkRaftPort},
	"bind.kafka":     {reason: "it is off on a node with [[listeners]], unless the file names it"},
	"bind.wal":       {reason: "it is ignored"},
}

// publicAPIs has the reason for each Kafka API that is answered before a login.
var publicAPIs = map[kmsg.Key]string{
	kmsg.ApiVersions:      "a client learns there how to log in",
	kmsg.SASLHandshake:    "it begins the login",
	kmsg.SASLAuthenticate: "it is the login",
}

// publicRoutes has the reason for each route of the HTTP listener that needs no credentials. The routes of the
// console's login are in publicConsoleRoutes.
var publicRoutes = map[string]string{
	"GET /{$}":            "it only lists other routes",
	"GET /healthz":        "probes have no credentials",
	"GET /readyz":         "probes have no credentials",
	"GET /admin/health":   "a command checks the cluster's id there before it sends credentials",
	"GET /admin/can-stop": "the hook before a stop has no credentials",
	"GET /metrics":        "without credentials it has only the node's own series, which name no topic",
}

func TestEveryListenerHasALine(t *testing.T) {
	got := slices.Sorted(slices.Values(bindKeys(reflect.TypeFor[config.Config](), "")))
	if want := slices.Sorted(maps.Keys(listeners)); !slices.Equal(got, want) {
		t.Errorf("the settings have the addresses %q, but the table listeners has %q", got, want)
	}
}

// bindKeys returns the keys of a table that have the word bind, also those in its lists.
func bindKeys(table reflect.Type, prefix string) (keys []string) {
	for field := range table.Fields() {
		name, kind := field.Tag.Get("toml"), field.Type
		if kind.Kind() == reflect.Slice {
			kind = kind.Elem()
		}
		if name != "" && kind.Kind() == reflect.Struct {
			keys = append(keys, bindKeys(kind, prefix+name+".")...)
		} else if name != "" && (name == "bind" || prefix == "bind.") {
			keys = append(keys, prefix+name)
		}
	}
	return keys
}

// recordingNetwork notes the addresses on which a node listens.
type recordingNetwork struct {
	broker.Network
	addresses sync.Map
}

func (r *recordingNetwork) Listen(ctx context.Context, network, address string) (net.Listener, error) {
	r.addresses.Store(address, true)
	return r.Network.Listen(ctx, network, address)
}

// withEveryListener has logins, and leaves all that guards the listeners at its default.
func withEveryListener(c *config.Config) {
	withTokens(c)
	c.Bind = config.Bind{Metrics: httpAddress, Raft: raftAddress}
	c.Registry.Bind, c.PeerSecret, c.Admin.Pprof, c.Admin.Faults = registryAddress, "the-secret-of-the-nodes", true, true
}

func TestWithLoginsEachListenerAndRouteNeedsCredentials(t *testing.T) {
	for _, acls := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			network := new(recordingNetwork)
			n := startWith(t, configure(withEveryListener), func(n *testcluster.Node) {
				network.Network, n.Network = n.Network, network
				n.Pages, n.Config.Access.ACLs = pages.New, acls
			})
			_ = n.member("ann").conn.Close() // Only the user is needed.
			for key, one := range listeners {
				if _, listens := network.addresses.LoadAndDelete(one.address); listens != (one.reason == "") {
					t.Fatalf("%s: got the listener %v, with the reason %q", key, listens, one.reason)
				}
			}
			for address := range network.addresses.Range {
				t.Errorf("the node listens on %s, which has no check in the table listeners", address)
			}
			for _, key := range slices.Sorted(maps.Keys(listeners)) {
				if check := listeners[key].check; check != nil {
					check(n)
				}
			}
		})
	}
}

// checkKafkaAPIs sends each version of each API as the first request, and again in the middle of a login.
func (n *node) checkKafkaAPIs() {
	for key := range kmsg.Key(kmsg.MaxKey + 1) {
		request := key.Request()
		if request == nil || publicAPIs[key] != "" {
			continue
		}
		for version := range request.MaxVersion() + 1 {
			for _, hasBegun := range []bool{false, true} {
				client := &node{t: n.t, conn: must(n.Cluster.Dial(n.t.Context(), "tcp", closed))}
				if hasBegun {
					client.ask(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: config.Plain})
				}
				request.SetVersion(version)
				must(client.conn.Write(formatter.AppendRequest(nil, request, 1)))
				// A request that is served in silence, as Produce with acks=0 is, leaves the connection open.
				_ = client.conn.SetReadDeadline(time.Now().Add(10 * time.Second)) // It is in memory.
				if answer, err := io.ReadAll(client.conn); len(answer) > 0 || os.IsTimeout(err) {
					n.t.Errorf("%s %d: got %d bytes and %v, want a closed connection", key.Name(), version, len(answer), err)
				}
				_ = client.conn.Close() // The node has closed it.
			}
		}
	}
}

var routeParameter = regexp.MustCompile(`\{[^$}]+\}`)

// requestOf returns a request that matches a pattern.
func requestOf(pattern string) string {
	return routeParameter.ReplaceAllString(strings.ReplaceAll(pattern, "{$}", ""), "1")
}

// checkHTTPRoutes covers the admin API, the metrics, pprof and the console, which share a listener.
func (n *node) checkHTTPRoutes() {
	for _, route := range admin.Table() {
		if request := requestOf(route.Pattern); publicRoutes[route.Pattern] != "" {
			n.expect(local, request, "", http.StatusOK)
		} else {
			n.expect(local, request, "", http.StatusUnauthorized)
			n.expect(distant, request, "", http.StatusForbidden)
			n.expect(distant.as("ann", "ann"), request, "", http.StatusForbidden) // The password has come over plain HTTP.
		}
	}
	for _, route := range registeredConsoleRoutes(n.t) {
		if _, isPublic := publicConsoleRoutes[route]; isPublic {
			continue
		}
		words := append(strings.Fields(requestOf(route)), "")
		response, _ := n.send(local.browser(), words[0]+" "+words[1], "do="+words[2])
		if to := response.Header.Get("Location"); response.StatusCode != http.StatusSeeOther || !strings.HasPrefix(to, "/login") {
			n.t.Errorf("%s: got %s to %q, want the login page", route, response.Status, to)
		}
	}
}

// registryRoutes reads the routes from the source. Each has its method at index 1, and its path at 2.
func (n *node) registryRoutes() [][]string {
	source := string(must(os.ReadFile("../../../actors/registry/rest/routes.go")))
	routes := regexp.MustCompile(`newRoute\("([A-Z]+) (/[^"]*)"`).FindAllStringSubmatch(source, -1)
	if calls := strings.Count(source, "newRoute(") - 1; len(routes) == 0 || len(routes) != calls {
		n.t.Fatalf("got the patterns of %d among %d routes of the registry", len(routes), calls)
	}
	return routes
}

func (n *node) checkRegistryRoutes() {
	client := n.Cluster.HTTPClient()
	defer client.CloseIdleConnections()
	for _, route := range n.registryRoutes() {
		request := must(http.NewRequestWithContext(n.t.Context(), route[1], "http://"+registryAddress+requestOf(route[2]), nil))
		response := must(client.Do(request))
		if _ = response.Body.Close(); response.StatusCode != http.StatusUnauthorized {
			n.t.Errorf("%s %s of the registry: got %s, want 401", route[1], route[2], response.Status)
		}
	}
}

// checkRaftPort has a node join without the secret, and then with it.
func (n *node) checkRaftPort() {
	for i, secret := range []string{"none", n.Config.PeerSecret} {
		id := int32(nodeID + 1 + i)
		settings := testcluster.Settings(id, 1)
		withTokens(&settings)
		settings.Listeners[0].Bind = fmt.Sprintf("node-%d:9093", id)
		settings.Bind = config.Bind{Metrics: config.Off, Raft: fmt.Sprintf("node-%d:5001", id)}
		settings.Join, settings.PeerSecret = raftAddress, secret
		if err := n.Cluster.Add(settings).Start(); (err == nil) != (secret != "none") {
			n.t.Errorf("a node with the secret %q has joined with the error %v", secret, err)
		}
	}
}
