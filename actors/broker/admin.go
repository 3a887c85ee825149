package broker

import (
	"net"
	"net/http"
	"time"

	"github.com/chronik-go/chronik/actors/broker/internal/changes"
	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/console/history"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/eventlog"
	"github.com/chronik-go/chronik/actors/ops/exporter"
)

func (r *resources) adminSpec() kit.Spec {
	clock, _ := r.options.Clock.(*kit.SetClock) // nil: it cannot be set
	address := r.options.Config.Bind.Metrics
	if r.http != nil {
		address = r.http.String() // the port that scrapers know
	}
	options := admin.Options{
		Address:  address,
		APIKey:   r.options.Config.Admin.APIKey,
		Pprof:    r.options.Config.Admin.Pprof,
		Gatherer: r.options.registry,
		Kafka:    exporter.NewPage(r.exported()).Write,
		Ready:    r.report.Ready,
		Live:     r.health.Live,
		CanStop:  r.report.CanStop,
		Status:   r.report.Status,
		Cluster:  r.report.Cluster,
		Strays:   r.storage.strays,
		Clients:  r.report.Clients,
		Config:   r.report.Config,
		Kill:     r.report.Kill,
		Recent:   r.options.Recent,
		Change:   r.changer.Change,
		Check:    r.changer.Check,
		Plan:     r.changer.Plan,
		Events:   r.eventReader().Read,
		Node:     r.changer.Progress,
		Job:      changes.JobStarter(r.system, r.child(nameBackup), r.remote.hasBucket()),
		Audit:    changes.Auditor(r.shared.Env.Audit, r.system.Now),
		Tree:     func() ([]kit.Node, time.Time) { return r.system.Tree(), r.system.Now() },
		Access:   r.security.adminAccess,
		Listen:   r.options.listen(),
		TLS:      r.security.http,
		Faults:   r.options.Faults,
		Clock:    clock,
		Owner:    r.root,
		Log:      r.options.Log,
	}
	options.Settings, options.ChangeSetting = r.changer.Settings, r.changer.ChangeSetting
	options.Expiring, options.Mirrors = r.changer.Expiring, r.askMirrors
	if r.options.Config.Admin.Faults {
		options.RequestFaults = r.options.RequestFaults
	}
	options.Scrub, options.StartScrub = r.report.Scrub, r.storage.shards.Scrub
	if r.peers != nil {
		options.Link = r.peers.Link
	}
	options.BindHost, _, _ = net.SplitHostPort(r.options.Config.Bind.Metrics) // the configuration was validated
	options.Pages = r.pagesOf(admin.Routes(options))
	return admin.Spec(options)
}

// exported returns the sources of the topic and group metrics.
func (r *resources) exported() exporter.Options {
	return exporter.Options{
		NodeID: r.self, Version: admin.ReadBuild().Version, Image: r.current.Image,
		Replicas: r.table, Leaders: r.leaders, Alive: r.report.Serves, Groups: r.coordinators.metrics,
		Exporter: r.child(nameExporter), Now: r.system.Now, Links: r.routes(),
	}
}

// consoleSpec returns the spec of the console actor. It runs even on nodes that serve no pages, because the
// consoles of other nodes forward requests to it.
func (r *resources) consoleSpec() kit.Spec {
	options := console.Options{
		NodeID: r.self, Tunnel: r.child(nameTunnel), Shared: r.shared, Log: r.options.Log,
		Registry: r.security.consoleRegistry,
	}
	if r.keepsHistory() {
		options.History = r.child(nameHistory)
	}
	return console.Spec(options)
}

// keepsHistory reports whether a console may ask for this node's history. In a cluster, that can be the
// console of another node.
func (r *resources) keepsHistory() bool {
	return r.options.Pages != nil && (r.options.Config.Admin.Console || r.peers != nil)
}

func (r *resources) historySpec() kit.Spec {
	return history.Spec(history.Options{
		Env: r.shared.Env, Disks: r.storage.shards, Load: r.shared.Metrics.Load,
		Lags: exporter.NewPage(r.exported()).Lags, Coordinators: &r.coordinators.groups,
	})
}

// pagesOf returns the console's HTTP handler, or nil without a console. The handler is created once, so that
// sessions survive a restart of the HTTP listener.
func (r *resources) pagesOf(routes http.Handler) http.Handler {
	settings := &r.options.Config
	if r.options.Pages == nil || !settings.Admin.Console {
		return nil
	}
	if r.pages != nil {
		return r.pages
	}
	host := &console.Host{
		NodeID: settings.NodeID, Open: !settings.HasLogins(), TLS: r.security.http != nil,
		Actor: r.child(nameConsole), Here: routes, Env: r.shared.Env, Log: r.options.Log,
		Logins: r.security.newAuthenticator(login.AnyListener, []string{login.Plain}),
		OAuth:  r.security.oauth, URL: settings.Admin.ConsoleURL, Links: r.links(), Tests: r.options.Faults != nil,
		HasLogins:     func() bool { return r.policy.State().HasLogins() },
		ListenerUsers: r.security.listenerUsers.Names(), HasDirectory: r.security.directory != nil,
		Registry: r.security.consoleRegistry, EventReader: r.eventReader(),
	}
	r.pages = r.options.Pages(host)
	return r.pages
}

func (r *resources) eventReader() eventlog.Reader {
	return eventlog.Reader{Node: r.self, Local: r.child(nameEvents), Peers: r.peers}
}
