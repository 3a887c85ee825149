package rights

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

func TestOnLoopbackAForeignHostReadsOnlyThePublicRoutes(t *testing.T) {
	open := func(c *config.Config) {
		c.Access.ACLs, c.Access.TokenSecret, c.Listeners, c.Admin.Hosts = false, "", nil, "Proxy.example"
	}
	onHTTPNode(t, open, func(n *node, _ *nodeLog) {
		for _, route := range admin.Table() {
			if request := requestOf(route.Pattern); publicRoutes[route.Pattern] == "" {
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
