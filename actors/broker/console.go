package broker

import (
	"net/http"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/console/history"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/exporter"
)

// consoleSpec returns the spec of the console actor. It runs even on nodes that serve no pages, because the
// consoles of other nodes forward requests to it.
func (a *Actor) consoleSpec(c *kit.Context) kit.Spec {
	options := console.Options{
		NodeID: a.options.Config.NodeID, Tunnel: c.Self().Child(nameTunnel), Shared: a.shared, Log: a.options.Log,
		Registry: a.security.consoleRegistry,
	}
	if a.keepsHistory() {
		options.History = c.Self().Child(nameHistory)
	}
	return console.Spec(options)
}

// openConsoleRegistry selects the schema registry for the pages and searches of the console.
func (a *Actor) openConsoleRegistry() (err error) {
	switch settings := &a.options.Config; {
	case settings.Admin.Registry.URL != "":
		a.security.consoleRegistry, err = console.OpenExternalRegistry(settings.Admin.Registry)
	case settings.Registry.IsOn():
		a.security.consoleRegistry.BuiltIn = a.registryTransport
	}
	return err
}

// keepsHistory reports whether a console may ask for this node's history. In a cluster, that can be the
// console of another node.
func (a *Actor) keepsHistory() bool {
	return a.options.Pages != nil && (a.options.Config.Admin.Console || a.cluster != nil)
}

func (a *Actor) historySpec(c *kit.Context) kit.Spec {
	return history.Spec(history.Options{
		Env: a.shared.Env, StartedAt: a.report.begun, Disk: a.storage.Space, Load: a.shared.Metrics.Load,
		Lags: exporter.NewPage(a.exported(c)).Lags, Coordinators: a.loaded[image.OffsetsTopic],
	})
}

// pagesOf returns the console's HTTP handler, or nil without a console. The handler is created once, so that
// sessions survive a restart of the HTTP listener.
func (a *Actor) pagesOf(c *kit.Context, routes http.Handler) http.Handler {
	settings := &a.options.Config
	if a.options.Pages == nil || !settings.Admin.Console {
		return nil
	}
	if a.pages != nil {
		return a.pages
	}
	host := &console.Host{
		NodeID: settings.NodeID, Open: !settings.HasLogins(), TLS: a.security.http != nil,
		Actor: c.Self().Child(nameConsole), Here: routes, Env: a.shared.Env, Log: a.options.Log,
		Logins: a.newAuthenticator([]string{login.Plain}), Tests: a.options.Faults != nil,
		OAuth: a.security.oauth, URL: settings.Admin.ConsoleURL,
	}
	if a.cluster != nil {
		host.Links = a.cluster.peers
	}
	*console.RegistryOf(host) = a.security.consoleRegistry
	a.pages = a.options.Pages(host)
	return a.pages
}
