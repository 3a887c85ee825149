// Package profiles serves Go's profiles over HTTP, with the paths, parameters and responses that go tool
// pprof and go tool trace expect.
//
// net/http/pprof does the same, but its import adds the routes to http.DefaultServeMux. A program that embeds
// a node would then publish its stacks and its command line without any setting or permission.
//
// The package checks no permissions. Imported by actors/ops/admin.
//
// This package is not part of the supported API.
package profiles
