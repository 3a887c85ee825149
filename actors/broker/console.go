package broker

import (
	"net/http"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login"
)

// consoleSpec is there on all nodes, with pages or without: people come from the pages of others.
func (a *Actor) consoleSpec() kit.Spec {
	return console.Spec(console.Options{NodeID: a.options.Config.NodeID, Shared: a.shared, Log: a.options.Log})
}

// pagesOf returns the pages of the console, nil if there are none. They are made once: sessions outlive an
// HTTP listener that is rebuilt.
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
		Logins: a.logins([]string{login.Plain}), Tests: a.options.Faults != nil,
		OAuth: a.security.oauth, URL: settings.Admin.ConsoleURL,
	}
	if a.cluster != nil {
		host.Links = a.cluster.peers
	}
	a.pages = a.options.Pages(host)
	return a.pages
}
