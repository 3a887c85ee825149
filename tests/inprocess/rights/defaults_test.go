package rights

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

// publicRoutes has the reason for each route that needs no credentials on a cluster with logins.
var publicRoutes = map[string]string{
	"GET /{$}":            "it only lists other routes",
	"GET /healthz":        "probes have no credentials",
	"GET /readyz":         "probes have no credentials",
	"GET /admin/health":   "a command checks the cluster's id there before it sends credentials",
	"GET /admin/can-stop": "the hook before a stop has no credentials",
	"GET /metrics":        "without credentials it has only the node's own series, which name no topic",
}

func defaultAccess(c *config.Config) {
	c.Admin.RequireLogin, c.Admin.RequireTLS = config.Default().Admin.RequireLogin, config.Default().Admin.RequireTLS
}

var routeParameters = strings.NewReplacer("{$}", "", "{id}", "1", "{name}", "none")

func TestWithLoginsEachRouteNeedsCredentialsByDefault(t *testing.T) {
	onHTTPNode(t, defaultAccess, func(n *node, _ *nodeLog) {
		for _, route := range admin.Table() {
			request := routeParameters.Replace(route.Pattern)
			if publicRoutes[route.Pattern] != "" {
				n.expect(local, request, "", 200)
				continue
			}
			n.expect(local, request, "", 401)
			n.expect(distant.as("ann", "ann"), request, "", 403) // The password has come over plain HTTP.
		}
	})
}

func TestOnLoopbackAForeignHostReadsOnlyThePublicRoutes(t *testing.T) {
	open := func(c *config.Config) {
		c.Access.ACLs, c.Access.TokenSecret, c.Listeners, c.Admin.Hosts = false, "", nil, "Proxy.example"
	}
	onHTTPNode(t, open, func(n *node, _ *nodeLog) {
		for _, route := range admin.Table() {
			if request := routeParameters.Replace(route.Pattern); publicRoutes[route.Pattern] == "" {
				if text := n.expect(local.with("Host", "evil.example:10001"), request, "", 403); strings.Contains(text, "node_id") {
					n.t.Errorf("%s: got %s", request, text)
				}
			}
		}
		for _, host := range []string{"proxy.example", "localhost:8000", "192.0.2.1"} {
			n.expect(local.with("Host", host), readStatus, "", 200)
		}
	})
}
