// Package users holds the SCRAM credentials and the delegation tokens of a cluster.
//
// The cluster never stores a password, only the keys that SCRAM derives from it (RFC 5802). They are enough
// to verify a client, but not to authenticate as one. SASL authentication itself is in actors/login.
//
// A user has one credential for each mechanism (KIP-554), with its own salt and iteration count.
// Credentials are redacted when they are printed. Any package above protocol may import this package.
//
// This package is not part of the supported API.
package users
