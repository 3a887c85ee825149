package admin

import (
	"net/http"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/ops/admin/profiles"
)

// Exposure says when a route is served without credentials.
type Exposure uint8

// Exposures.
const (
	Protected       Exposure = iota // never
	PublicByDefault                 // unless Access.RequireLogin is set
	PublicMetrics                   // like PublicByDefault, and always with Access.PublicMetrics
	Public                          // always
)

// Permission says who may use a route.
type Permission struct {
	// Operation is what a caller needs on the cluster. A public route needs it only with the parameter node.
	Operation acl.Operation
	Exposure  Exposure
}

var (
	public          = Permission{acl.Describe, Public}
	scrape          = Permission{acl.Describe, PublicMetrics}
	inspect         = Permission{acl.Describe, PublicByDefault}
	profile         = Permission{acl.Alter, PublicByDefault}
	describeCluster = Permission{acl.Describe, Protected}
	describeConfigs = Permission{acl.DescribeConfigs, Protected}
	alterCluster    = Permission{acl.Alter, Protected}
)

// Route is one line of the route table.
type Route struct {
	Pattern string // method and path, in the syntax of http.ServeMux
	Permission
	Summary string // for the manual

	handler   func(Options) http.HandlerFunc
	decode    changeDecoder      // nil unless the route is one of the actions
	enabled   func(Options) bool // nil: always
	relay     bool
	bootstrap bool
}

// routeHandler answers a request. It must not change the options, which all requests share.
type routeHandler func(*Options, http.ResponseWriter, *http.Request)

func route(pattern string, needs Permission, handler routeHandler, summary string) Route {
	return stateful(pattern, needs, func(o Options) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) { handler(&o, w, r) }
	}, summary)
}

// stateful is route for a handler that is built once for each router, and keeps state between requests.
func stateful(pattern string, needs Permission, build func(Options) http.HandlerFunc, summary string) Route {
	return Route{Pattern: pattern, Permission: needs, Summary: summary, handler: build}
}

// when makes the route answer 404 on a node whose options fail the test.
func (r Route) when(enabled func(Options) bool) Route { r.enabled = enabled; return r }

// relayed lets the parameter node send a change to another node, with its body and its caller. Every GET is
// relayed without this mark.
func (r Route) relayed() Route { r.relay = true; return r }

// forBootstrap marks a route that operators need before the cluster is bootstrapped; see Access.FirstUser.
func (r Route) forBootstrap() Route { r.bootstrap = true; return r }

// Table returns all routes, including those that a node serves only with certain settings.
func Table() []Route { return slices.Clone(table) }

// table, with actions, is the only place where a handler gets a path, so none is served without a permission.
var table = slices.Concat([]Route{
	route("GET /{$}", public, index, "a list of routes; browsers get the console"),
	route("GET /healthz", public, healthz, "200 unless the node hangs and needs a restart"),
	stateful("GET /readyz", public, readyz, "200 when Kafka clients are served, else 503 and the reason"),
	route("GET /admin/health", public, adminHealth, "the same as JSON"),
	route("GET /admin/can-stop", public, canStop, "503 while another node is down, behind or about to stop"),
	stateful("GET /metrics", public, nodeMetrics, "metrics of the node, for Prometheus"),
	stateful("GET /metrics/kafka", scrape, kafkaMetrics, "topics, groups and lag, named as by kafka_exporter").
		when(func(o Options) bool { return o.Kafka != nil }),

	stateful("GET /admin/status", inspect, adminStatus, "`cluster status`").forBootstrap(),
	route("GET /admin/plan", describeCluster, describePlan, "`cluster plan`").
		when(func(o Options) bool { return o.Plan != nil }),
	route("GET /admin/events", describeCluster, listEvents, "`cluster events`").
		when(func(o Options) bool { return o.Events != nil }),
	route("GET /admin/nodes/{id}", describeCluster, describeNode, "progress of a removal or of maintenance").
		when(func(o Options) bool { return o.Node != nil }),
	stateful("GET /admin/tree", inspect, adminTree, "`tree`").
		when(func(o Options) bool { return o.Tree != nil }),
	route("GET /admin/config", describeConfigs, describeConfig, "the node's settings, without secrets").
		when(func(o Options) bool { return o.Config != nil }),
	route("GET /admin/clients", describeCluster, listClients, "`client list`").
		when(func(o Options) bool { return o.Clients != nil }),
	route("POST /admin/clients/kill", alterCluster, killClients, "`client kill`, on one node").
		when(func(o Options) bool { return o.Kill != nil }).relayed(),
	route("GET /admin/scrub", describeCluster, describeScrub, "progress and findings of the node's scrubber").
		when(hasScrub),
	route("POST /admin/scrub", alterCluster, startScrub, "`storage scrub`, on one node").
		when(hasScrub).relayed(),
	route("GET /admin/log", alterCluster, recentLog, "the last 512 KiB of the log, with the audit lines").
		when(func(o Options) bool { return o.Recent != nil }),

	// AlterConfigs is not enough for a change, because a caller could make itself a super user.
	route("GET /admin/settings", describeConfigs, describeSettings, "`config get`").when(hasSettings),
	route("POST /admin/settings", alterCluster, changeSetting, "`config set`, `config unset`").when(hasSettings),
	route("GET /admin/settings/expiring", alterCluster, countExpiring,
		"the node's records beyond a default retention of `ms` or `bytes`").when(hasSettings),
}, actions, []Route{
	route("POST "+previewPrefix+"{action...}", alterCluster, previewChange, "what a change above would do").
		when(hasChanges),

	// Jobs that only read need Alter too: they cause requests to the bucket, and all results share one route.
	route("POST /admin/backup", alterCluster, writeBackup, "`backup`, as a job").when(hasJobs),
	route("GET /admin/backups", alterCluster, listBackups, "`backup list`, as a job").when(hasJobs),
	route("POST /admin/backups/verify", alterCluster, verifyBackup, "`backup verify`, as a job").when(hasJobs),
	route("GET /admin/orphans", alterCluster, listOrphans, "`backup orphans`, as a job").when(hasJobs),
	route("POST /admin/orphans/remove", alterCluster, removeOrphans, "removes them, given the list's `digest`").
		when(hasJobs),
	route("POST /admin/restore", alterCluster, restore, "`restore`, as a job").when(hasJobs),
	route("POST /admin/restore/topics", alterCluster, restore, "`restore --topic`, as a job").when(hasJobs),
	route("GET /admin/jobs/{id}", alterCluster, describeJob, "progress and result of a job").when(hasJobs),

	// A test of a source, and a read from it, need Alter too: they use the node's credentials.
	route("GET /admin/mirrors", describeCluster, describeMirrors, "`mirror status`").when(hasMirrors),
	route("POST /admin/mirrors", alterCluster, addMirror, "`mirror add`, `mirror reverse`").when(hasMirrors),
	route("POST /admin/mirrors/change", alterCluster, changeMirror, "the other changes of `mirror`").
		when(hasMirrors),
	route("POST /admin/mirrors/read", alterCluster, readSource, "records of a source, for `mirror verify`").
		when(hasMirrors),

	route("GET /admin/faults", inspect, listFaults, "`fault list`, with `admin.faults`").when(hasFaults),
	route("POST /admin/faults", alterCluster, addFault, "`fault add`").when(hasFaults),
	route("DELETE /admin/faults", alterCluster, clearFaults, "`fault clear`").when(hasFaults),
	// The list asks other nodes, which no public route does for a caller without credentials.
	route("GET /admin/faults/requests", describeCluster, listRequestFaults, "`fault request list`"),
	route("POST /admin/faults/requests", alterCluster, addRequestFault, "`fault request add`").relayed(),
	route("DELETE /admin/faults/requests", alterCluster, removeRequestFaults, "`fault request clear`").relayed(),
	route("DELETE /admin/faults/requests/{name}", alterCluster, removeRequestFaults, "`fault request remove`").
		relayed(),
	route("POST /admin/clock", alterCluster, jumpClock, "`fault clock`").
		when(func(o Options) bool { return o.Clock != nil }),

	route("GET /debug/pprof/", profile, fixed(profiles.Named), "Go's profiles, with `admin.pprof`").
		when(hasPprof),
	route("GET /debug/pprof/cmdline", profile, fixed(commandLine), "the command line").when(hasPprof),
	route("GET /debug/pprof/profile", profile, fixed(profiles.CPU), "a CPU profile").when(hasPprof),
	route("GET /debug/pprof/symbol", profile, fixed(profiles.Symbols), "names of functions").when(hasPprof),
	route("GET /debug/pprof/trace", profile, fixed(profiles.Trace), "an execution trace").when(hasPprof),
})

func hasChanges(o Options) bool  { return o.Change != nil }
func hasSettings(o Options) bool { return o.Settings != nil }
func hasJobs(o Options) bool     { return o.Job != nil }
func hasFaults(o Options) bool   { return o.Faults != nil }
func hasPprof(o Options) bool    { return o.Pprof }

// fixed adapts a handler that needs no options.
func fixed(handler http.HandlerFunc) routeHandler {
	return func(_ *Options, w http.ResponseWriter, r *http.Request) { handler(w, r) }
}
