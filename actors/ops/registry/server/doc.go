// Package server is the HTTP listener of the schema registry.
//
//	actor     registryhttp
//	parent    broker
//	children  none
//	owns      the listening socket and its server goroutine
//	on panic  stopped; the broker builds a new one on the same port
//	loses     HTTP requests in flight; a write among them may still be committed
//	mailbox   one by one
//	blocks    never; requests wait for the registry on the goroutines of the HTTP server
//	receives  listener.Drain; the private messages of admin.Listener
//	sends     Bound to Options.Owner; listener.Drained
//
// The package has no routes and does not authenticate: actors/registry/rest and actors/ops/registry/access do
// that. It is imported by actors/broker.
//
// This package is not part of the supported API.
package server
