// Package load has benchmarks that measure how record searches and open pages of the console affect a node
// and its clients.
//
// This package is not part of the supported API.
package load
