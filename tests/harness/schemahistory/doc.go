// Package schemahistory generates requests for concurrent clients of the schema registry, and checks the
// responses against each other:
//
//   - An id never has two schemas, even after a permanent delete.
//   - A schema has one id and one version, and a version of a subject has one schema.
//   - Every node knows a registration or a delete as soon as any node has acknowledged it.
//   - No valid request is refused. It may fail, and then it may or may not take effect.
//
// A client reads only what has been acknowledged, and deletes only its own subjects. So each request has one
// correct outcome, and the checks need no clock.
//
// The package injects no faults. It is imported by tests/seeded/sim, tests/seeded/chaos and
// tests/process/cluster.
//
// This package is not part of the supported API.
package schemahistory
