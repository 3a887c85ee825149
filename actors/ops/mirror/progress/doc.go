// Package progress is where the actors of a node publish how far its mirrors are, and what turns that into
// statuses, problems and metrics.
//
// The actors publish times, and readers compute ages from them. So an actor that hangs, or a source that says
// nothing, makes a mirror older, and never leaves it looking current.
//
// Any goroutine may use the package, and nothing in it waits. It is imported by the packages of
// actors/ops/mirror, and by actors/broker and its reports.
//
// This package is not part of the supported API.
package progress
