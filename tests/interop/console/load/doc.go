// Package load has benchmarks that measure how record searches and open pages of the console affect a node
// and its clients, and how long the pages of a large node take.
//
// This package is not part of the supported API.
package load
