// Package overlay is a file system that reads another one and keeps all changes in memory. So code that
// truncates and renames files while it opens them can examine a directory that must not change.
//
// It is for one goroutine and for small writes. Only the offline commands import it.
//
// This package is not part of the supported API.
package overlay
