package broker

import (
	"net/http"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login"
)

// consoleSpec returns the spec of the console actor. It runs even on nodes that serve no pages, because the
// consoles of other nodes forward requests to it.
func (a *Actor) consoleSpec(c *kit.Context) kit.Spec {
	return console.Spec(console.Options{
		NodeID: a.options.Config.NodeID, Tunnel: c.Self().Child(nameTunnel), Shared: a.shared, Log: a.options.Log,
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
	a.pages = a.options.Pages(host)
	return a.pages
}
