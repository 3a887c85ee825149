// Package logins tests authentication. It provides an OAuth token issuer, TLS certificates and a matching
// node configuration, and runs each Go client with every mechanism that the client supports.
//
// This package is not part of the supported API.
package logins
