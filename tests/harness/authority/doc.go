// Package authority is a certificate authority for tests. New creates a CA, Authority.Issue signs server and
// client certificates, including invalid ones, and Authority.Pool returns the roots for a tls.Config.
//
// Keys and serial numbers are random; nothing else is. Only tests may import it.
//
// This package is not part of the supported API.
package authority
