// Package tlspolicy has the TLS versions and cipher suites of every server and client in the program. Each
// tls.Config begins as a result of New, which tests/repo/arch checks. Any package may import it.
//
// This package is not part of the supported API.
package tlspolicy
