// Package rest serves the REST API of Confluent Schema Registry. routes.go lists the routes, and
// docs/reference/schema-api.md describes them.
//
// A request is authenticated, routed, and authorized for the subject in its path before its body is read. It
// is answered from a synced catalog, so a client reads its own write on any node. The exception is a schema
// that the local catalog has by ID: an ID never changes its meaning, so consumers get their schemas even
// while the topic has no leader.
//
// The package owns no listener and no state. The rules of the registry are in the package catalog. The
// registry's actor, its listener and its access control import it. This package is not part of the supported
// API.
package rest
