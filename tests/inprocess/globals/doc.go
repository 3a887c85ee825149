// Package globals checks that Chronik leaves the process of its host alone. It compares the global state of a
// program without Chronik to that of a program that imports all supported packages: after the import, while a
// cluster with a group, workers and an event store runs, and after they have stopped.
//
// This package is not part of the supported API.
package globals
