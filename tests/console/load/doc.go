// Package load measures what a search in the console, and pages that are open, cost a node and its clients.
// It has only benchmarks.
package load
