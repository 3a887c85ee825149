package rights

import (
	"cmp"
	"encoding/json"
	"io"
	"runtime/pprof"
	"runtime/trace"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

// httpRoute is what one route of the admin API needs.
type httpRoute struct {
	needs  string // empty: it is always public
	open   bool   // it is public without admin.require_login
	body   string
	status int // for a caller with the permission; 0 means 200
}

const describes, alters = "Describe Cluster", "Alter Cluster"

// httpRoutes has a line for each route. The node has no peers and no bucket, so it answers 409 when a change or a
// job has reached it.
var httpRoutes = map[string]httpRoute{
	"GET /{$}":                             {},
	"GET /admin/can-stop":                  {},
	"GET /healthz":                         {},
	"GET /readyz":                          {},
	"GET /admin/health":                    {},
	"GET /metrics":                         {},
	"GET /metrics/kafka":                   {needs: describes, open: true},
	"GET /admin/status":                    {needs: describes, open: true},
	"GET /admin/tree":                      {needs: describes, open: true},
	"GET /admin/config":                    {needs: "DescribeConfigs Cluster"},
	"GET /admin/settings":                  {needs: "DescribeConfigs Cluster"},
	"POST /admin/settings":                 {needs: alters, body: `{"key": "topics.partitions", "value": "2"}`},
	"GET /admin/settings/expiring":         {needs: alters},
	"GET /admin/clients":                   {needs: describes},
	"POST /admin/clients/kill":             {needs: alters, body: `{"user": "nobody"}`},
	"GET /admin/scrub":                     {needs: describes},
	"POST /admin/scrub":                    {needs: alters},
	"GET /admin/log":                       {needs: alters},
	"POST /admin/add-node":                 {needs: alters, status: 409, body: `{"node_id": 2, "kafka_addr": "b:1", "raft_addr": "b:2"}`},
	"POST /admin/remove-node":              {needs: alters, status: 409, body: `{"node_id": 2}`},
	"GET /admin/events":                    {needs: describes},
	"GET /admin/plan":                      {needs: describes, status: 409},
	"GET /admin/nodes/{id}":                {needs: describes, status: 409},
	"POST /admin/cancel-removal":           {needs: alters, status: 409, body: `{"node_id": 2}`},
	"POST /admin/maintenance":              {needs: alters, status: 409, body: `{"on": true}`},
	"POST /admin/acknowledge":              {needs: alters, body: `{"through": 1}`},
	"POST /admin/disks/give-up":            {needs: alters, status: 409, body: `{"dir": "/disk2"}`},
	"POST /admin/automatic-moves":          {needs: alters, status: 409, body: `{"on": true}`},
	"POST /admin/rebalance/keep-manual":    {needs: alters, status: 409},
	"POST /admin/rebalance":                {needs: alters, status: 409},
	"POST /admin/raise-copies":             {needs: alters, status: 409},
	"POST /admin/add-replicas":             {needs: alters, status: 409, body: `{"topics": ["orders"]}`},
	"POST /admin/preview/{action...}":      {needs: alters, body: `{"through": 1}`},
	"POST /admin/found":                    {needs: alters, status: 409, body: `{"without": [2]}`},
	"POST /admin/backup":                   {needs: alters, status: 409},
	"GET /admin/backups":                   {needs: alters, status: 409},
	"POST /admin/backups/verify":           {needs: alters, status: 409},
	"GET /admin/orphans":                   {needs: alters, status: 409},
	"POST /admin/orphans/remove":           {needs: alters, status: 409, body: `{"digest": "1"}`},
	"POST /admin/restore":                  {needs: alters, status: 409, body: `{"from": "/bucket"}`},
	"POST /admin/restore/topics":           {needs: alters, status: 409, body: `{"topics": ["orders"]}`},
	"GET /admin/jobs/{id}":                 {needs: alters, status: 409},
	"GET /admin/mirrors":                   {needs: describes},
	"POST /admin/mirrors":                  {needs: alters, status: 409, body: `{"name": "standby"}`},
	"POST /admin/mirrors/change":           {needs: alters, status: 409, body: `{"name": "standby", "action": "pause"}`},
	"POST /admin/mirrors/read":             {needs: alters, status: 409, body: `{"topic": "orders"}`},
	"GET /admin/faults":                    {needs: describes, open: true},
	"POST /admin/faults":                   {needs: alters, body: `{"path": "broker/none"}`},
	"GET /admin/faults/requests":           {needs: describes},
	"POST /admin/faults/requests":          {needs: alters, body: `{"action": "drop-request", "api": "Produce", "topic": "none"}`},
	"DELETE /admin/faults/requests":        {needs: alters},
	"DELETE /admin/faults/requests/{name}": {needs: alters, status: 404},
	"DELETE /admin/faults":                 {needs: alters},
	"POST /admin/clock":                    {needs: alters, body: `{"jump_ms": 0}`},
	"GET /debug/pprof/":                    {needs: alters, open: true},
	"GET /debug/pprof/cmdline":             {needs: alters, open: true},
	"GET /debug/pprof/symbol":              {needs: alters, open: true},
	"GET /debug/pprof/profile":             {needs: alters, open: true, status: 500}, // see occupyProfilers
	"GET /debug/pprof/trace":               {needs: alters, open: true, status: 500},
}

func TestEveryAdminRouteNeedsExactlyItsPermission(t *testing.T) {
	occupyProfilers(t)
	if got := len(admin.Table()); got < len(httpRoutes) {
		t.Errorf("got %d routes for %d lines", got, len(httpRoutes))
	}
	for _, required := range []bool{false, true} {
		onHTTPNode(t, func(c *config.Config) { c.Admin.RequireLogin = required }, func(n *node, _ *nodeLog) {
			n.permit(clientPrincipal, everything()) // ACLs for anonymous Kafka clients open no route
			for _, route := range admin.Table() {
				line, exists := httpRoutes[route.Pattern]
				if !exists {
					n.t.Errorf("%s has no line in routes_test.go: which permission does it need?", route.Pattern)
					continue
				}
				request := strings.NewReplacer("{$}", "", "{id}", "1", "{name}", "none", "{action...}", "acknowledge").Replace(route.Pattern)
				if line.needs == "" || line.open && !required {
					n.expect(distant, request, "", cmp.Or(line.status, 200))
					n.expect(proxied, request, "", cmp.Or(line.status, 200))
				} else {
					n.checkRoute(request, line, required)
					n.expect(local.as("ann", "wrong"), request, line.body, 401)
				}
				n.checkRoute(request+"?node=1", line, required)
			}
		})
	}
}

func TestTheConfigurationIsShownWithoutSecrets(t *testing.T) {
	const secret = "the-secret-of-delegation-tokens"
	onHTTPNode(t, func(c *config.Config) { c.Access.TokenSecret = secret }, func(n *node, _ *nodeLog) {
		text := n.expect(local, "GET /admin/config", "", 200)
		var shown admin.NodeConfig
		if err := json.Unmarshal([]byte(text), &shown); err != nil || strings.Contains(text, secret) {
			n.t.Fatalf("got %s, %v", text, err)
		}
		byKey := map[string]admin.Setting{}
		for _, one := range shown.Settings {
			byKey[one.Key] = one
		}
		set, unset := byKey["access.token_secret"], byKey["reconciler.repair_after"]
		if set.Value != "(set)" || !set.Changed || unset.Value != "15m" || unset.Default != "15m" || unset.Changed {
			n.t.Errorf("got %+v and %+v", set, unset)
		}
	})
}

func TestAChangedSettingIsAuditedWithItsValues(t *testing.T) {
	onHTTPNode(t, func(*config.Config) {}, func(n *node, log *nodeLog) {
		n.permit(ann, everything())
		n.expect(local, "POST /admin/settings", `{"key": "admin.require_login", "value": "true"}`, 409)
		n.expect(local, "POST /admin/settings", `{"key": "log.retention_time"}`, 400)
		log.expect(false, "SetSetting")
		n.expect(distant.as("ann", "ann"), "POST /admin/settings", `{"key": "log.retention_time", "value": "30d"}`, 200)
		log.expect(true, "SetSetting", ann, "SETTING:log.retention_time", "OLD:7d", "NEW:30d")
	})
}

func TestAScrubIsAudited(t *testing.T) {
	onHTTPNode(t, func(*config.Config) {}, func(n *node, log *nodeLog) {
		n.permit(ann, everything())
		n.expect(local, "POST /admin/scrub", `{"node_id": 2}`, 400)
		n.expect(distant.as("ann", "ann"), "POST /admin/scrub", "", 200)
		log.expect(true, "StartScrub", ann, "BROKER:1")
	})
}

func (n *node) checkRoute(request string, line httpRoute, loginRequired bool) {
	served, needed := cmp.Or(line.status, 200), needsOf(n.t, cmp.Or(line.needs, describes))[0]
	n.expect(distant, request, line.body, 401)
	n.expect(proxied, request, line.body, 401)
	if path, reads := strings.CutPrefix(request, "GET "); reads {
		n.expect(proxied, "HEAD "+path, "", 401)
	}
	if loginRequired {
		n.expect(local, request, line.body, 401)
	} else {
		n.expect(local, request, line.body, served)
	}
	n.permit(ann, everything(), needed...)
	n.expect(local.as("ann", "ann"), request, line.body, 403)
	n.permit(ann, needed)
	n.expect(distant.as("ann", "ann"), request, line.body, served)
	n.expect(proxied.as("ann", "ann"), request, line.body, served)
}

// occupyProfilers makes the routes for CPU profiles and traces answer 500 at once. The runtime's profilers
// cannot be started in virtual time.
func occupyProfilers(t *testing.T) {
	if pprof.StartCPUProfile(io.Discard) == nil {
		t.Cleanup(pprof.StopCPUProfile)
	}
	if trace.Start(io.Discard) == nil {
		t.Cleanup(trace.Stop)
	}
}

func TestFaultsOnRequestsAreAudited(t *testing.T) {
	onHTTPNode(t, func(*config.Config) {}, func(n *node, log *nodeLog) {
		n.permit(ann, everything())
		fault := `{"name": "slow", "action": "delay", "api": "Fetch", "delay_ms": 1}`
		n.expect(distant.as("ann", "ann"), "POST /admin/faults/requests", fault, 200)
		log.expect(true, "RequestFault", ann, "FAULT:slow")
		n.expect(distant.as("ann", "ann"), "DELETE /admin/faults/requests/slow", "", 200)
		log.expect(true, "RemoveRequestFault", ann, "FAULT:slow")
	})
}
