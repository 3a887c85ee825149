// Package shares tests share groups on clusters of real server processes, with real clients.
//
// Share consumers accept, release, reject and renew records at random, let acquisition locks expire, and die
// with acquired records. Meanwhile partition leaders are killed or cut off, or actors crash. Everything that
// the consumers observe is recorded, and package history checks it for anomalies.
//
// The tests run side by side and cause 16 faults each. With CHRONIK_SOAK=30m each goes on for at least that
// long.
//
// It has only tests.
//
// This package is not part of the supported API.
package shares
