// Package revocation checks that access ends on open connections, on all nodes of a cluster: when a password
// is changed or deleted, when a token expires, and when a new token has fewer groups. The tests use real
// clients and run in virtual time. Nothing imports this package.
//
// This package is not part of the supported API.
package revocation
